// What a feature uses to reach the other nodes of its cluster.

import type { Clock } from '../../../lib/kernel/clock.ts';
import type { Observer } from '../../../lib/kernel/observer.ts';
import type { Random } from '../../../lib/kernel/random.ts';
import type { AddressBook } from '../../prophet/client/address-book.ts';
import type { ProphetService } from '../../prophet/client/prophet-calls.ts';
import type { LocalStore } from '../store/local-store.ts';
import type { Transport } from '../transport/transport.ts';

/** Has no engine: features must read through the store, whose engine makes a read error fatal. */
export interface Cluster {
  readonly clock: Clock;
  /** Real randomness, because ids and secrets must never repeat. */
  readonly random: Random;
  readonly observer: Observer;
  readonly transport: Transport;
  readonly nodeName: string;
  readonly clusterId: string;
  readonly addressBook: AddressBook;
  readonly prophet: ProphetService;
  /** Undefined until this node has a registered store. */
  readonly localStore: () => LocalStore | undefined;
}
