// Wraps a transport to lose, duplicate and delay individual outgoing Raft messages. Streams keep
// their order and lose nothing unless they break, but Raft must tolerate more, because the
// `Transport` interface allows lost, late and duplicated messages.

import { EMPTY, type KeyRange, view } from '../../../src/lib/kernel/bytes.ts';
import { type Clock, sleep } from '../../../src/lib/kernel/clock.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { PROPHET_SHARD } from '../../../src/lib/kernel/ids.ts';
import { between, chance, type Random } from '../../../src/lib/kernel/random.ts';
import type { Envelope, Transport } from '../../../src/node/core/transport/transport.ts';
import { decodeShardCommand } from '../../../src/node/features/kv/state/shard-command.ts';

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
  /**
   * Sends some commands of transactions again after their response, like an earlier attempt that
   * a retry has overtaken. Off by default.
   */
  readonly repeatsTransactionCalls?: boolean;
  /** Delays some resolves, so that the locks of acknowledged batches remain. Off by default. */
  readonly delaysResolves?: boolean;
  /** Turns some responses of shards into late timeouts. Off by default. */
  readonly losesResponses?: boolean;
  /** Selects shards that lose all their Raft messages. */
  readonly isShardCut?: ((shard: KeyRange) => boolean) | undefined;
  /** A call is sent once the returned promise resolves. */
  readonly delayOf?: ((call: ShardCall) => Promise<void> | undefined) | undefined;
}

export interface ShardCall {
  readonly from: string;
  /** The type of the command, or else the name of the operation. */
  readonly type: string | undefined;
  /** The start of the range that the call collects. */
  readonly key: string | undefined;
}

const CALLS_PER_DELAYED = { backup: 4, resolve: 2 };
const CALL_DELAY_MS_MAX = 200;
const TRANSACTION_CALLS_PER_REPEATED = 4;
const REPEAT_DELAY_MS_MAX = 100;
const CALLS_PER_LOST = 4;
const LOSS_MS_MAX = 900;

export interface LossyOptions {
  readonly name: string;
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
  const repeatLater = (call: () => Promise<unknown>): void => {
    if (!chance(random, 1, TRANSACTION_CALLS_PER_REPEATED)) return;
    // Nobody waits for the response to the duplicate.
    clock.after(between(random, 1, REPEAT_DELAY_MS_MAX), () => void call().catch(() => {}));
  };
  const loseSome = async <Response>(response: Response): Promise<Response> => {
    if (!chance(random, 1, CALLS_PER_LOST)) return response;
    await sleep(clock, between(random, 1, LOSS_MS_MAX));
    throw new MatrixError('TIMEOUT', 'The response was lost');
  };
  return {
    start: (handlers) => inner.start(handlers),
    call: (address, request, callOptions) => {
      const call = (): ReturnType<Transport['call']> => inner.call(address, request, callOptions);
      const delay = options.lossiness().delayOf?.(shardCallOf(options.name, request));
      if (delay !== undefined) return delay.then(call);
      const { repeatsTransactionCalls, delaysBackupCalls, delaysResolves } = options.lossiness();
      if (repeatsTransactionCalls === true && commandTypeOf(request) !== undefined) {
        return call().then((response) => {
          repeatLater(call);
          return response;
        });
      }
      if (options.lossiness().losesResponses && request.request?.case === 'shard')
        return call().then(loseSome);
      const isDelayed =
        request.request?.case === 'backup'
          ? delaysBackupCalls && chance(random, 1, CALLS_PER_DELAYED.backup)
          : delaysResolves &&
            commandTypeOf(request) === 'resolve' &&
            chance(random, 1, CALLS_PER_DELAYED.resolve);
      if (isDelayed !== true) return call();
      return sleep(clock, between(random, 1, CALL_DELAY_MS_MAX)).then(call);
    },
    sendSnapshot: (address, snapshotOptions) => inner.sendSnapshot(address, snapshotOptions),
    identify: (identity) => inner.identify(identity),
    learn: (stores) => inner.learn(stores),
    hasMetStore: () => inner.hasMetStore(),
    close: () => inner.close(),
    send: (address, envelope) => {
      const { lostPerMille, repeatedPerMille, isShardCut } = options.lossiness();
      if (envelope.shardId !== PROPHET_SHARD && isShardCut?.(envelope.shard) === true) return;
      if (chance(random, lostPerMille, 1000)) return;
      sendOnce(address, envelope);
      if (chance(random, repeatedPerMille, 1000)) sendOnce(address, envelope);
    },
  };
}

function shardCallOf(from: string, call: Parameters<Transport['call']>[1]): ShardCall {
  const operation = call.request?.case === 'shard' ? call.request.value.operation : undefined;
  const key = operation?.case === 'collect' ? operation.value.scan?.start : undefined;
  return { from, type: commandTypeOf(call) ?? operation?.case, key: key && view(key).toString() };
}

/** Undefined unless the call carries a command of a transaction, a batch or a lease. */
function commandTypeOf({ request }: Parameters<Transport['call']>[1]): string | undefined {
  const operation = request?.case === 'shard' ? request.value.operation : undefined;
  if (operation?.case !== 'transact') return undefined;
  return decodeShardCommand(operation.value.command ?? EMPTY).type;
}
