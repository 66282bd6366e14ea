// Who this node is, on its disk and for its peers. What peers are told is durable before.
//
// A process takes its next number every minute, so that a copy of the directory that was made while
// it ran, such as a snapshot of its machine, is told from it (ADR 0008). It takes it here and
// nowhere else: the store registers at Prophet under the new one with its next heartbeat
// (prophet-link.ts), and the members of Prophet are told of it (introductions.ts).

import { type Clock, every, sleep, type Timer } from '../../kernel/clock.ts';
import type { StoreId } from '../../kernel/ids.ts';
import { nextStart, type Start } from '../../kernel/incarnation.ts';
import { type ClusterFacts, mergeFacts } from '../../kernel/membership.ts';
import type { Random } from '../../kernel/random.ts';
import type { WriteOperation } from '../storage/engine.ts';
import { identKey, probeKey } from '../storage/keys.ts';
import type { Transport } from '../transport/transport.ts';
import { encodeIdent, type Ident } from './ident.ts';

export interface OwnIdentityOptions {
  readonly ident: Ident;
  readonly clock: Clock;
  readonly random: Random;
  readonly transport: Pick<Transport, 'identify'>;
  /** Resolves once durable; what is given first is written first. */
  readonly write: (operations: readonly WriteOperation[]) => Promise<void>;
  /** How often the process takes its next number, in place of the usual time. */
  readonly renewEveryMs?: number | undefined;
}

const RENEW_EVERY_MS = 60_000;
const WITHDRAWAL_MS_MAX = 1_000;

export class OwnIdentity {
  readonly #options: OwnIdentityOptions;
  /** Durable: what others may know. */
  #ident: Ident;
  /** What was given to the disk last: the same, or newer. */
  #latest: Ident;
  #written: Promise<void> = Promise.resolve();
  #timer: Timer | undefined;

  constructor(options: OwnIdentityOptions) {
    this.#options = options;
    this.#ident = options.ident;
    this.#latest = options.ident;
  }

  get storeId(): StoreId {
    return this.#ident.storeId;
  }

  /** The number of this process at this moment, and those before it. */
  get start(): Start {
    return this.#ident;
  }

  get nonce(): Uint8Array {
    return this.#ident.nonce;
  }

  /** As they are on disk. */
  get facts(): ClusterFacts {
    return this.#ident.facts;
  }

  /** Resolves when these facts, or newer ones, are durable and announced. */
  learn(heard: ClusterFacts): Promise<void> {
    if (mergeFacts(this.facts, heard) === this.facts) return Promise.resolve();
    const facts = mergeFacts(this.#latest.facts, heard);
    if (facts !== this.#latest.facts) this.#written = this.#change({ ...this.#latest, facts });
    return this.#written;
  }

  announce(): void {
    const firstIncarnation = this.#options.ident.incarnation;
    this.#options.transport.identify({ ...this.#ident, firstIncarnation });
  }

  /** Prophet has given the store its id. */
  async become(storeId: StoreId): Promise<void> {
    await this.#change({ ...this.#latest, storeId });
  }

  /** From now on the process takes its next number every so often, until `close`. */
  startRenewing(): void {
    const { clock, renewEveryMs = RENEW_EVERY_MS } = this.#options;
    this.#timer = every(clock, renewEveryMs, () => {
      // A disk that hangs has not taken the last one yet.
      if (this.#latest !== this.#ident) return;
      // The store ends the process when a write fails, and refuses it when the node stops.
      this.renew().catch(() => {});
    });
  }

  close(): void {
    this.#timer?.cancel();
  }

  /** The same process goes on under the next number. Resolves when peers are told. */
  async renew(): Promise<void> {
    await this.#change({ ...this.#latest, ...nextStart(this.#latest, this.#options.random) });
  }

  /**
   * The start was refused. Were it remembered, a copy would after some more of them no longer know
   * what it is a copy of. Resolves also when the disk does not answer.
   */
  async withdraw(): Promise<void> {
    const { ident, clock } = this.#options;
    this.close();
    this.#latest = { ...this.#latest, earlier: ident.earlier, isVoid: true };
    await Promise.race([this.write().catch(() => {}), sleep(clock, WITHDRAWAL_MS_MAX)]);
  }

  /** Proves that the disk takes writes. In the log: a checkpoint would hold up all shards. */
  probeDisk(): Promise<void> {
    return this.#options.write([{ type: 'delete', key: probeKey(), inLog: true }]);
  }

  write(): Promise<void> {
    return this.#options.write([
      { type: 'put', key: identKey(), value: encodeIdent(this.#latest) },
    ]);
  }

  async #change(ident: Ident): Promise<void> {
    this.#latest = ident;
    await this.write();
    this.#ident = ident;
    this.announce();
  }
}
