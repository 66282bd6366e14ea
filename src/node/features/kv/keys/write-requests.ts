// Proposes writes and all other routed commands on the shard's leader. They wait here, outside the
// log. ADR 0078 lists all waits in their order, and explains why they cannot deadlock.

import { bytesOf, describeKey } from '../../../../lib/api/kv/batches.ts';
import type {
  BatchEntry,
  BatchResult,
  CountResult,
  WriteResult,
} from '../../../../lib/api/kv/kv-types.ts';
import {
  checkedBatchResult,
  checkedWriteResult,
  reusedStamp,
} from '../../../../lib/api/kv/reused-stamps.ts';
import { EMPTY, rangeContains, toMapKey } from '../../../../lib/kernel/bytes.ts';
import { invalid, MatrixError } from '../../../../lib/kernel/errors.ts';
import type { ShardId } from '../../../../lib/kernel/ids.ts';
import type { Series } from '../../../../lib/kernel/observer.ts';
import { promised } from '../../../../lib/kernel/promised.ts';
import type { QueuedCall } from '../../../../lib/retry/deadline-queue.ts';
import type { SerialQueues } from '../../../../lib/retry/serial-queues.ts';
import type { LogLimits } from '../../../core/shard/log-compaction.ts';
import type { ShardMeta } from '../../../core/shard/model/shard-meta.ts';
import type { Waiter } from '../../../core/shard/proposals.ts';
import { type Address, pointRange, settleInTurn } from '../../../core/store/shard-access.ts';
import type { StoreContext } from '../../../core/store/store-context.ts';
import { closedError, type KvReplica, type KvShards, withTime } from '../kv-shards.ts';
import type { BatchCommand, WriteCommand } from '../state/commands.ts';
import type { DeleteKeysCommand } from '../state/delete-keys.ts';
import type { MaintenanceStep } from '../state/resizing/maintenance-commands.ts';
import { type CommandResult, decodeResult, encodeResult } from '../state/results.ts';
import {
  ageOf,
  claimsOf,
  encodeShardCommand,
  entriesOf,
  needsTime,
  routingKeyOf,
  type ShardCommand,
} from '../state/shard-command.ts';
import type { Age, Transaction } from '../state/transactions/transaction.ts';
import type { LockingCommand } from '../state/transactions/transaction-commands.ts';
import { touchPadding } from '../state/updates/updates.ts';
import { type LockAdmission, tooManyTransactions } from '../transactions/lock-admission.ts';
import type { LockWaits } from '../transactions/lock-waits.ts';
import type { WriteAdmission } from './write-admission.ts';
import { costOf, writeTurns } from './write-turns.ts';

export interface ShardWrite<Command = WriteCommand> extends Omit<QueuedCall, 'deadline'> {
  readonly shardId: ShardId;
  readonly command: Command;
  /** The request's priority against transactions. It is assigned at the first wait. */
  readonly age?: Age;
  /** Holds delay the command until `HOLD_MS` after this time. Defaults to its first such wait. */
  readonly heldSince?: number;
}

/** The readers that delay writes (`reads/holds.ts`). */
export interface WriteHolds {
  /** Undefined if the write may proceed. Otherwise it resolves with the request to try next. */
  delay(write: ShardWrite<ShardCommand>): Promise<ShardWrite<ShardCommand>> | undefined;
  onProposed(write: ShardWrite<ShardCommand>): void;
}

export interface WriteRequestsOptions
  extends Pick<StoreContext, 'host' | 'clock' | 'observer' | 'enqueue' | 'flushed'> {
  readonly limits: Pick<LogLimits, 'messageBytesMax'>;
  readonly admission: WriteAdmission;
  readonly holds: WriteHolds;
  readonly lockWaits: LockWaits;
  readonly lockAdmission: LockAdmission;
  readonly shards: KvShards;
  /** The result of a command that the leader rejects without proposing it. */
  denialOf(replica: KvReplica, command: ShardCommand): CommandResult | undefined;
}

/** One pass of a request through the checks. It starts again after each wait. */
interface Attempt<Result> {
  readonly request: ShardWrite<ShardCommand>;
  readonly address: Address;
  readonly deadline: number;
  /** The command's cost in the shard's queue (`write-turns.ts`). Undefined if it is not queued. */
  readonly cost: number | undefined;
  /** An earlier attempt has reserved the keys, until the request ends. */
  readonly hasReserved: boolean;
  /** Returns undefined for a result that is a rejection. */
  read(result: CommandResult, replica: KvReplica): Result | undefined;
}

/** What to propose, or the result if the leader already knows it. */
type Proposal =
  | { readonly bytes: Uint8Array; readonly isUrgent: boolean; readonly callId?: string }
  | { readonly result: Uint8Array };

type ProposalResult = 'applied' | 'refused' | 'unknown';

/** A command is large if at most this many fit in a message: 1 KiB or more. */
const LARGE_PER_MESSAGE = 1024;
/** The results that the caller of `transact` interprets. All others become errors. */
const TRANSACTION_RESULTS: ReadonlySet<CommandResult['type']> = new Set([
  'batch-written',
  'keys-apart',
  'prepared',
  'prepared-before',
  'committed',
  'aborted',
  'outcome',
  'resolved',
  'forgotten',
  'done',
  'expired',
  'lease',
  'lease-not-found',
  'lease-ended',
  'lease-full',
  'lease-forbidden',
]);

export class WriteRequests {
  readonly #options: WriteRequestsOptions;
  readonly #turns: SerialQueues<KvReplica>;
  readonly #proposals: Readonly<Record<ProposalResult, Series>>;

  constructor(options: WriteRequestsOptions) {
    this.#options = options;
    this.#turns = writeTurns(options.clock);
    const series = (result: string): Series =>
      options.observer.metrics.series('matrixkv_shard_proposals_total', { result });
    this.#proposals = {
      applied: series('applied'),
      refused: series('refused'),
      unknown: series('unknown'),
    };
  }

  write(request: ShardWrite, deadline: number): Promise<WriteResult> {
    return this.#execute(request, deadline, (result) =>
      result.type === 'written' ? checkedWriteResult(request.command, result) : undefined,
    );
  }

  writeBatch(request: ShardWrite<BatchCommand>, deadline: number): Promise<BatchResult> {
    return this.#execute(request, deadline, (result, { meta }) => {
      const { writes } = request.command;
      if (result.type === 'keys-apart') throw keysApart(writes, meta);
      if (result.type !== 'batch-written') return undefined;
      return checkedBatchResult({ writes, ranges: [] }, result);
    });
  }

  deleteKeys(request: ShardWrite<DeleteKeysCommand>, deadline: number): Promise<CountResult> {
    return this.#execute(request, deadline, (result) => {
      if (result.type !== 'deleted') return undefined;
      return { count: result.keys, ...(result.next.length > 0 && { next: result.next }) };
    });
  }

  transact(request: ShardWrite<ShardCommand>, deadline: number): Promise<CommandResult> {
    return this.#execute(request, deadline, (result) =>
      TRANSACTION_RESULTS.has(result.type) ? result : undefined,
    );
  }

  /** Fails if the shard no longer has this generation. */
  async maintain(meta: ShardMeta, step: MaintenanceStep, deadline: number): Promise<void> {
    const command = { ...step, generation: meta.epoch.generation, key: meta.start };
    await this.transact({ shardId: meta.id, command }, deadline);
  }

  #execute<Result>(
    request: ShardWrite<ShardCommand>,
    deadline: number,
    read: Attempt<Result>['read'],
  ): Promise<Result> {
    const { shardId, command } = request;
    const range = pointRange(routingKeyOf(command));
    const address = { shardId, generation: command.generation, range };
    const cost = costOf(command);
    return this.#attempt({ request, address, deadline, cost, hasReserved: false, read });
  }

  #attempt<Result>(attempt: Attempt<Result>): Promise<Result> {
    return promised(() => {
      const replica = this.#options.shards.leaderAt(attempt.address);
      return (
        this.#postpone(replica, attempt) ??
        this.#waitForTurn(replica, attempt) ??
        this.#submit(replica, attempt)
      );
    });
  }

  /** Waits and retries if a lock, hold or full lock table blocks the command. Else undefined. */
  #postpone<Result>(replica: KvReplica, attempt: Attempt<Result>): Promise<Result> | undefined {
    const { holds, lockAdmission } = this.#options;
    const { request, deadline } = attempt;
    const { shardId, command } = request;
    const wait = this.#obstacle(replica, attempt);
    if (wait !== undefined) return this.#retryAfter(wait, attempt);
    const held = holds.delay(request);
    if (held !== undefined)
      return held.then((next) => this.#attempt({ ...attempt, request: next }));
    if (!isLocking(command) || lockAdmission.hasRoom(replica, command)) return undefined;
    const retry = (): Promise<Result> => this.#attempt(attempt);
    return lockAdmission.wait({ shardId, command }, { deadline, retry });
  }

  #retryAfter<Result>(wait: Promise<void>, attempt: Attempt<Result>): Promise<Result> {
    if (attempt.hasReserved) return wait.then(() => this.#attempt(attempt));
    const { lockWaits } = this.#options;
    const { command, age } = attempt.request;
    const reservation = lockWaits.reserve(claimsOf(command), ageOf(command) ?? age);
    const request = { ...attempt.request, age: reservation.age };
    return wait
      .then(() => this.#attempt({ ...attempt, request, hasReserved: true }))
      .finally(() => lockWaits.release(reservation));
  }

  /** Undefined if the command may start now. */
  #waitForTurn<Result>(replica: KvReplica, attempt: Attempt<Result>): Promise<Result> | undefined {
    const { request, address, deadline, cost } = attempt;
    if (cost === undefined) return undefined;
    const turns = this.#turns.of(replica);
    const call = { deadline, signal: request.signal, isContinued: request.isContinued };
    if (turns.mayStart(call, cost)) return undefined;
    return turns.wait(call, cost).then(() => {
      try {
        const leader = this.#options.shards.leaderAt(address);
        return this.#postpone(leader, attempt) ?? this.#submit(leader, attempt);
      } finally {
        // Only a proposal holds a turn. A command that meets a lock must not keep one.
        turns.withdraw(cost);
      }
    });
  }

  #submit<Result>(replica: KvReplica, attempt: Attempt<Result>): Promise<Result> {
    const { admission, lockAdmission, holds, enqueue } = this.#options;
    const { request, deadline, cost } = attempt;
    const { shardId, command } = request;
    const padded = this.#padTouch(replica, command);
    if (command.type === 'grant') admission.checkNewData(replica, command.key.length);
    else admission.check(replica, entriesOf(padded));
    const proposal = this.#proposalOf(replica, padded);
    const releaseLocks = isLocking(command) ? lockAdmission.take(shardId, command) : undefined;
    const turns = cost === undefined ? undefined : this.#turns.of(replica);
    turns?.acquire(cost);
    const end = (result: ProposalResult): void => {
      releaseLocks?.();
      turns?.release(cost);
      this.#proposals[result].record(1);
    };
    return new Promise((resolve, reject) => {
      const waiter: Waiter<Uint8Array> = {
        deadline,
        resolve: (bytes) => {
          end('applied');
          settleInTurn({ resolve, reject }, () => this.#respond(replica, attempt, bytes));
        },
        reject: (error) => {
          end(error.outcome === 'unknown' ? 'unknown' : 'refused');
          reject(error);
        },
      };
      if ('result' in proposal) waiter.resolve(proposal.result);
      else replica.propose(proposal.bytes, waiter, proposal.isUrgent, proposal.callId);
      holds.onProposed(request);
      enqueue(replica);
    });
  }

  #respond<Result>(
    replica: KvReplica,
    attempt: Attempt<Result>,
    bytes: Uint8Array,
  ): Result | Promise<Result> {
    const result = decodeResult(bytes);
    // An entry ahead of this one took the lock. The retry must start outside the turn.
    if (result.type === 'locked' || result.type === 'value-grown')
      return this.#retryAfter(Promise.resolve(), attempt);
    const response = attempt.read(result, replica);
    if (response !== undefined) return response;
    throw this.#rejection(result, attempt.address);
  }

  #padTouch(replica: KvReplica, command: ShardCommand): ShardCommand {
    if (command.type !== 'batch' || command.writes[0]?.type !== 'touch') return command;
    const { shards, flushed } = this.#options;
    const [touch] = command.writes;
    const bytes = shards.checked(replica.shardId, () =>
      replica.machine.valueBytesOf(touch.key, flushed),
    );
    return {
      ...command,
      writes: command.writes.with(0, { ...touch, padding: touchPadding(bytes) }),
    };
  }

  /** What the command must wait for before it is worth proposing. */
  #obstacle(replica: KvReplica, attempt: Attempt<unknown>): Promise<void> | undefined {
    const { shards, lockWaits } = this.#options;
    const { request, address, deadline } = attempt;
    const { command } = request;
    if (!replica.hasAppliedOwnTerm && needsTime(command)) {
      return shards.whenReadable(address, { deadline, wantsEngine: true }, () => {});
    }
    // Reject a repeated merge, which would add its keys to a log that cannot be compacted yet.
    if (command.type === 'merge' && replica.pendingMerge !== undefined)
      throw new MatrixError('OVERLOADED', `Shard ${replica.shardId} waits to apply a merge`);
    // A merge must not wait for a restore, because the restore would wait for the frozen source.
    if (command.type === 'merge') return undefined;
    // Confirm with a read, because a new leader may not have applied the end of the restore.
    if (shards.isClosed(replica)) return shards.whenOpen(address, { deadline }, () => {});
    const entries = claimsOf(command);
    const transaction = transactionOf(command);
    const takesLocks = isLocking(command);
    const locks = replica.machine.transactions.conflictsOf(entries, transaction);
    if (locks === undefined && !takesLocks) return undefined;
    const bytes = bytesOf(entriesOf(command));
    const write = { entries, age: ageOf(command) ?? request.age, takesLocks, deadline, bytes };
    return lockWaits.waitToWrite(replica.shardId, locks ?? [], write);
  }

  /**
   * Deduplicates attempts of a large write before the log, so that retries do not add to overload.
   * Commits are exempt, because those of different transactions can share the client's stamp.
   */
  #proposalOf(replica: KvReplica, command: ShardCommand): Proposal {
    const denial = this.#options.denialOf(replica, command);
    if (denial !== undefined) return { result: encodeResult(denial) };
    const encoded = encodeShardCommand(command);
    const bytes = needsTime(command) ? withTime(replica, encoded) : encoded;
    const isSmall = bytes.length * LARGE_PER_MESSAGE < this.#options.limits.messageBytesMax;
    if (isSmall || !('session' in command) || command.type === 'commit')
      return { bytes, isUrgent: command.type === 'freeze' || command.type === 'merge' };
    const { session, generation } = command;
    const result = replica.machine.resultOf(session);
    if (result !== undefined) return { result };
    const callId = `${generation}/${session.sequence}/${toMapKey(session.clientId)}`;
    return { bytes, isUrgent: false, callId };
  }

  /** Converts a rejection by the state machine into an error. */
  #rejection(result: CommandResult, address: Address): MatrixError {
    switch (result.type) {
      case 'epoch-not-match': {
        const shards = this.#options.host.overlapping(address.range);
        const text = `Shard ${address.shardId} changed while the write was in flight`;
        return new MatrixError('EPOCH_NOT_MATCH', text, { hint: { shards } });
      }
      case 'session-expired': {
        const text = 'The session has expired on this shard';
        return new MatrixError('SESSION_EXPIRED', text, { hint: { sessionFloor: result.floor } });
      }
      case 'restoring':
        return closedError('loading');
      case 'session-full':
        return new MatrixError('OVERLOADED', 'The session has too many unacknowledged writes');
      case 'transactions-full':
        return tooManyTransactions(address.shardId);
      case 'stale-duplicate': {
        const text =
          'The write duplicates a call whose response the client has already acknowledged';
        return invalid(text);
      }
      // These come from the session, so the stamp was already used for another kind of command.
      case 'written':
      case 'batch-written':
      case 'deleted':
      case 'lease-not-found':
        return reusedStamp();
      default: {
        const text = 'The shard does not support the command';
        return new MatrixError('UNSUPPORTED', text, { outcome: 'not-applied' });
      }
    }
  }
}

function isLocking(command: ShardCommand): command is LockingCommand {
  const { type } = command;
  return type === 'prepare' || type === 'lock-ranges';
}

function transactionOf(command: ShardCommand): Transaction | undefined {
  return 'transaction' in command ? command.transaction : undefined;
}

/** The error for a `BATCH` across shards. Its sender repeats it as a transaction. */
function keysApart(writes: readonly BatchEntry[], meta: ShardMeta): MatrixError {
  const keyOf = (isInRange: boolean): string => {
    const found = writes.find(({ key }) => rangeContains(meta, key) === isInRange);
    return describeKey(found?.key ?? EMPTY);
  };
  const text =
    `All keys of a batch must be in one shard: ${keyOf(true)} is in shard ${meta.id}, ` +
    `${keyOf(false)} is not`;
  return invalid(text);
}
