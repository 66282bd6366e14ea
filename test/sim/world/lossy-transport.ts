// Wraps a transport to lose, duplicate and delay individual outgoing Raft messages. Streams keep
// their order and lose nothing unless they break, but Raft must tolerate more, because the
// `Transport` interface allows lost, late and duplicated messages.

import { type Clock, sleep } from '../../../src/kernel/clock.ts';
import { between, chance, type Random } from '../../../src/kernel/random.ts';
import type { Envelope, Transport } from '../../../src/node/transport/transport.ts';

export interface Lossiness {
  readonly lostPerMille: number;
  readonly repeatedPerMille: number;
  /** Later messages overtake the delayed ones. */
  readonly delayedPerMille: number;
  readonly delayMsMax: number;
  /**
   * Delays some peer calls of cluster snapshots, so that the stores reach each phase at different
   * times while clients keep writing. Off by default.
   */
  readonly delaysBackupCalls?: boolean;
}

const BACKUP_CALLS_PER_DELAYED = 4;
const BACKUP_DELAY_MS_MAX = 200;

export interface LossyOptions {
  readonly clock: Clock;
  readonly random: Random;
  /** Called for each message, so that a run can heal. */
  readonly lossiness: () => Lossiness;
}

export function lossyTransport(inner: Transport, options: LossyOptions): Transport {
  const { clock, random } = options;
  const sendOnce = (address: string, envelope: Envelope): void => {
    const { delayedPerMille, delayMsMax } = options.lossiness();
    if (chance(random, delayedPerMille, 1000)) {
      clock.after(between(random, 1, Math.max(1, delayMsMax)), () => inner.send(address, envelope));
      return;
    }
    inner.send(address, envelope);
  };
  return {
    start: (handlers) => inner.start(handlers),
    call: (address, request, callOptions) => {
      const call = (): ReturnType<Transport['call']> => inner.call(address, request, callOptions);
      const mayDelay = request.request?.case === 'backup' && options.lossiness().delaysBackupCalls;
      if (mayDelay !== true || !chance(random, 1, BACKUP_CALLS_PER_DELAYED)) return call();
      return sleep(clock, between(random, 1, BACKUP_DELAY_MS_MAX)).then(call);
    },
    sendSnapshot: (address, snapshotOptions) => inner.sendSnapshot(address, snapshotOptions),
    identify: (identity) => inner.identify(identity),
    learn: (stores) => inner.learn(stores),
    close: () => inner.close(),
    send: (address, envelope) => {
      const { lostPerMille, repeatedPerMille } = options.lossiness();
      if (chance(random, lostPerMille, 1000)) return;
      sendOnce(address, envelope);
      if (chance(random, repeatedPerMille, 1000)) sendOnce(address, envelope);
    },
  };
}
