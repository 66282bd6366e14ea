// Executes key requests on the shard's leader. The address is checked twice, before queueing and
// again at execution, because a split or a leader change may happen in between.

import { describeKey } from '../../../kernel/batches.ts';
import { claimPage, claimValue } from '../../../kernel/budget.ts';
import {
  compareBytes,
  EMPTY,
  earlierEnd,
  equalBytes,
  intersectRanges,
  type KeyRange,
  keyAfter,
  rangeContains,
  rangesOverlap,
  toMapKey,
} from '../../../kernel/bytes.ts';
import { MatrixError } from '../../../kernel/errors.ts';
import { NO_ID, type ShardId } from '../../../kernel/ids.ts';
import type {
  BatchResult,
  CountResult,
  GetResult,
  KeyWrite,
  ScanItem,
  ScanRequest,
  ScanResult,
  WriteResult,
} from '../../../kernel/kv-types.ts';
import type { Series } from '../../../kernel/observer.ts';
import {
  type BatchCommand,
  encodeCommand,
  type WriteCommand,
  writesOf,
} from '../../shard/kv/commands.ts';
import { decodeValue, type StoredValue } from '../../shard/kv/record.ts';
import { type CommandResult, decodeResult } from '../../shard/kv/results.ts';
import type { UnflushedValue } from '../../shard/kv/unflushed-values.ts';
import type { LogLimits } from '../../shard/log-compaction.ts';
import type { ShardMeta } from '../../shard/model/shard-meta.ts';
import type { Waiter } from '../../shard/proposals.ts';
import type { Replica } from '../../shard/replica.ts';
import { CorruptRecordError } from '../../storage/checksum.ts';
import type { EngineSnapshot, WriteOperation } from '../../storage/engine.ts';
import { dataKey, dataRange } from '../../storage/keys.ts';
import type {
  RestoreOutcome,
  ShardCount,
  ShardGet,
  ShardRestore,
  ShardScan,
  ShardSplit,
  ShardWrite,
  SplitOutcome,
} from '../local-store.ts';
import type { SplitAttempt, Splitter } from '../splits/splitter.ts';
import type { StoreContext } from '../store-context.ts';
import type { TurnLoop } from '../turn-loop.ts';
import { ItemPages } from './item-pages.ts';
import { countKeys } from './key-count.ts';
import { closedError, RestoreRequests } from './restore-requests.ts';
import type { WriteAdmission } from './write-admission.ts';

export interface RequestsOptions
  extends Pick<
    StoreContext,
    'host' | 'engine' | 'clock' | 'observer' | 'enqueue' | 'recordCorrupted'
  > {
  readonly loop: Pick<TurnLoop, 'read'>;
  readonly limits: Pick<LogLimits, 'messageBytesMax'>;
  readonly admission: WriteAdmission;
  readonly splitter: Pick<Splitter, 'splitAt'>;
  readonly awaitsRestore: boolean;
}

interface Address {
  readonly shardId: ShardId;
  readonly generation: number;
  /** The requested keys. A rejection lists the local shards that overlap them. */
  readonly range: KeyRange;
  /** True for a reverse scan. */
  readonly isReverse?: boolean;
  /** Set if the restore of this backup reads, and not a client. */
  readonly backupId?: string | undefined;
}

/** A command is large if at most this many fit in a message: 1 KiB or more. */
const LARGE_PER_MESSAGE = 1024;

export class Requests {
  readonly #options: RequestsOptions;
  readonly #pages: ItemPages;
  readonly #restores: RestoreRequests;
  readonly #proposals: Readonly<Record<'applied' | 'refused' | 'unknown', Series>>;

  constructor(options: RequestsOptions) {
    this.#options = options;
    this.#pages = new ItemPages(options.engine);
    this.#restores = new RestoreRequests(options);
    const series = (result: string): Series =>
      options.observer.metrics.series('matrixkv_shard_proposals_total', { result });
    this.#proposals = {
      applied: series('applied'),
      refused: series('refused'),
      unknown: series('unknown'),
    };
  }

  /** Reports completed writes. Must be called before any reader can see them. */
  written(operations: readonly WriteOperation[]): void {
    this.#pages.written(operations);
  }

  write(request: ShardWrite, deadline: number): Promise<WriteResult> {
    return this.#execute(request, deadline, (result) => {
      if (result.type !== 'written') return undefined;
      return { applied: result.applied, existed: result.existed, version: result.version };
    });
  }

  writeBatch(request: ShardWrite<BatchCommand>, deadline: number): Promise<BatchResult> {
    return this.#execute(request, deadline, (result) => {
      if (result.type !== 'batch-written') return undefined;
      return { applied: result.applied, results: result.results };
    });
  }

  async split({ shardId, generation, key }: ShardSplit, deadline: number): Promise<SplitOutcome> {
    const replica = this.#leaderAt({ shardId, generation, range: pointRange(key) });
    if (equalBytes(key, replica.meta.start)) return { shardId, leftShardId: NO_ID };
    const { clock, splitter } = this.#options;
    const { promise, resolve, reject } = Promise.withResolvers<SplitAttempt>();
    // The split continues after the deadline, so its outcome is unknown.
    const timer = clock.after(Math.max(0, deadline - clock.now()), () => {
      const text = `The split of shard ${shardId} still waits for its scan, Prophet or a quorum`;
      reject(new MatrixError('TIMEOUT', text));
    });
    // The key is copied, because it outlives the frame that it arrived in.
    splitter.splitAt(replica, [Uint8Array.from(key)]).then(resolve, reject);
    const attempt = await promise;
    timer.cancel();
    if (attempt.type === 'done') return { shardId, leftShardId: attempt.created[0] ?? NO_ID };
    if (attempt.type === 'failed') throw attempt.error;
    throw new MatrixError('EPOCH_NOT_MATCH', `Shard ${shardId} changed before it could be split`);
  }

  restore(request: ShardRestore, deadline: number): Promise<RestoreOutcome> {
    const address = { ...request, range: pointRange(request.key) };
    return this.#restores.execute(
      { ...request, deadline },
      {
        leader: () => this.#leaderAt(address),
        upToDate: () => this.#whenReadable(address, { deadline, ignoresRestore: true }, () => {}),
      },
    );
  }

  /** `read` returns undefined for a result that is a rejection. */
  #execute<Result>(
    { shardId, command }: ShardWrite<WriteCommand | BatchCommand>,
    deadline: number,
    read: (result: CommandResult) => Result | undefined,
  ): Promise<Result> {
    // The first key selects the shard. All other keys must belong to it too.
    const key = writesOf(command)[0]?.key ?? EMPTY;
    const address = { shardId, generation: command.generation, range: pointRange(key) };
    return new Promise<Result>((resolve, reject) => {
      const replica = this.#leaderAt(address);
      if (this.#restores.isClosed(replica)) {
        // Only a read proves it, because a new leader may not have applied the end of the restore.
        const retry = () => this.#execute({ shardId, command }, deadline, read);
        resolve(this.#whenReadable(address, { deadline }, () => {}).then(retry));
        return;
      }
      this.#options.admission.check(replica, command);
      this.#propose(replica, command, {
        deadline,
        resolve: (bytes) => {
          this.#count('applied');
          settleInTurn({ resolve, reject }, () => {
            const result = decodeResult(bytes);
            const response = read(result);
            if (response !== undefined) return response;
            if (result.type === 'keys-apart') throw keysApart(writesOf(command), replica.meta);
            throw this.#rejection(result, address);
          });
        },
        reject: (error) => {
          this.#count(error.outcome === 'unknown' ? 'unknown' : 'refused');
          reject(error);
        },
      });
      this.#options.enqueue(replica);
    });
  }

  /**
   * Deduplicates attempts of a large write before the log, so that retries do not add to overload.
   */
  #propose(
    replica: Replica,
    command: WriteCommand | BatchCommand,
    waiter: Waiter<Uint8Array>,
  ): void {
    const bytes = encodeCommand(command);
    if (bytes.length * LARGE_PER_MESSAGE < this.#options.limits.messageBytesMax) {
      replica.propose(bytes, waiter);
      return;
    }
    const { session, generation } = command;
    const { machine } = replica;
    const result = machine.type === 'data' ? machine.machine.resultOf(session) : undefined;
    if (result !== undefined) {
      waiter.resolve(result);
      return;
    }
    const callId = `${generation}/${session.sequence}/${toMapKey(session.clientId)}`;
    replica.propose(bytes, waiter, false, callId);
  }

  #count(result: 'applied' | 'refused' | 'unknown'): void {
    this.#proposals[result].record(1);
  }

  get(request: ShardGet, deadline: number): Promise<GetResult> {
    const address = { ...request, range: pointRange(request.key) };
    return this.#whenReadable(address, { deadline }, (replica) => {
      request.budget?.check();
      return claimValue(this.#readValue(replica, request), request.budget);
    });
  }

  #readValue({ machine }: Replica, request: ShardGet): GetResult {
    const unflushed = machine.type === 'data' ? machine.machine.unflushed(request.key) : undefined;
    if (unflushed !== undefined) return foundOf(unflushed);
    const key = dataKey(request.key);
    const record = this.#options.loop.read(key);
    if (record === undefined) return { found: false };
    const stored = this.#decode(request.shardId, key, record);
    return { found: true, value: stored.value, version: stored.version };
  }

  scan({ shardId, generation, scan, budget }: ShardScan, deadline: number): Promise<ScanResult> {
    const range = { start: scan.start, end: scan.end };
    const address = { shardId, generation, range, isReverse: scan.reverse };
    return this.#whenReadable(address, { deadline, wantsEngine: true }, async ({ meta }) => {
      const { limit, reverse } = scan;
      const isLate = (): boolean => this.#options.clock.now() >= deadline;
      const wanted = { ...intersectRanges(meta, scan), limit, reverse, isLate, budget };
      const decode = this.#decode.bind(this, shardId);
      const { entries, hasMore } = await this.#pages.read(wanted, decode);
      const items = scan.keysOnly ? entries.map(withoutValue) : entries;
      const next = nextStart({ scan, meta, hasMore, last: items.at(-1)?.key });
      return claimPage(next === undefined ? { items } : { items, next }, budget);
    });
  }

  count(request: ShardCount, deadline: number): Promise<CountResult> {
    const { engine, clock } = this.#options;
    return this.#readPages(request, deadline, async (meta, snapshot) => {
      const range = intersectRanges(meta, request.range);
      const { count, last } = await countKeys({ engine, clock, snapshot, range });
      const scan = { ...request.range, reverse: false };
      const next = nextStart({ scan, meta, hasMore: last !== undefined, last });
      return next === undefined ? { count } : { count, next };
    });
  }

  /** Takes the snapshot in the turn in which the read is released, and reads the pages later. */
  async #readPages<Result>(
    address: Address,
    deadline: number,
    read: (meta: ShardMeta, snapshot: EngineSnapshot) => Promise<Result>,
  ): Promise<Result> {
    const { meta, snapshot } = await this.#whenReadable(
      address,
      { deadline, wantsEngine: true },
      ({ meta }) => ({ meta, snapshot: this.#options.engine.snapshot([dataRange(meta)]) }),
    );
    try {
      return await read(meta, snapshot);
    } finally {
      await snapshot.close();
    }
  }

  /** Fails a read of a corrupt record with an error that makes the caller try another replica. */
  #decode(shardId: ShardId, key: Uint8Array, record: Uint8Array): StoredValue {
    try {
      return decodeValue(key, record);
    } catch (error) {
      if (!(error instanceof CorruptRecordError)) throw error;
      this.#options.recordCorrupted(shardId, error);
      const text = `Shard ${shardId} is corrupt on this store`;
      throw new MatrixError('SHARD_NOT_FOUND', text, { cause: error });
    }
  }

  /** Calls `read` in the turn in which the read index is confirmed and applied. */
  #whenReadable<Result>(
    address: Address,
    options: {
      readonly deadline: number;
      readonly wantsEngine?: boolean;
      readonly ignoresRestore?: boolean;
    },
    read: (replica: Replica) => Result | Promise<Result>,
  ): Promise<Result> {
    return new Promise<Result>((resolve, reject) => {
      const replica = this.#leaderAt(address);
      const go = (): void =>
        settleInTurn({ resolve, reject }, () => {
          this.#checkAddress(address);
          if (options.ignoresRestore !== true) this.#restores.checkOpen(replica, address.backupId);
          return read(replica);
        });
      replica.read({ ...options, resolve: go, reject });
      this.#options.enqueue(replica);
    });
  }

  #leaderAt(address: Address): Replica {
    const replica = this.#checkAddress(address);
    if (replica.isLeader) return replica;
    // The caller may have found the leader unreachable. Wake up, so that a dead leader times out.
    if (replica.isHibernating) replica.wake(0);
    this.#options.enqueue(replica);
    throw replica.notLeader();
  }

  #checkAddress(address: Address): Replica {
    const { host } = this.#options;
    const replica = host.userShard(address.shardId);
    if (replica === undefined || replica.isInstalling) {
      throw new MatrixError('SHARD_NOT_FOUND', `Shard ${address.shardId} is not on this store`, {
        hint: { shards: host.overlapping(address.range) },
      });
    }
    const { meta } = replica;
    if (meta.epoch.generation !== address.generation || !holdsBeginning(meta, address)) {
      throw this.#epochError(address, meta);
    }
    return replica;
  }

  #epochError(address: Address, meta: ShardMeta): MatrixError {
    const text = `Shard ${meta.id} is at generation ${meta.epoch.generation}, not ${address.generation}`;
    const shards = this.#options.host.overlapping(address.range);
    return new MatrixError('EPOCH_NOT_MATCH', text, { hint: { shards } });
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
      case 'stale-duplicate': {
        const text =
          'The write duplicates a call whose response the client has already acknowledged';
        return new MatrixError('INVALID_ARGUMENT', text);
      }
      default: {
        const text = 'The shard does not support the command';
        return new MatrixError('UNSUPPORTED', text, { outcome: 'not-applied' });
      }
    }
  }
}

/** Settles a promise from inside a turn. An error in one request must not abort the turn. */
function settleInTurn<Result>(
  {
    resolve,
    reject,
  }: { resolve(response: Result | Promise<Result>): void; reject(error: unknown): void },
  read: () => Result | Promise<Result>,
): void {
  try {
    resolve(read());
  } catch (error) {
    reject(error);
  }
}

function foundOf({ version, value }: UnflushedValue): GetResult {
  return value === undefined ? { found: false } : { found: true, value, version };
}

function withoutValue({ key, version }: ScanItem): ScanItem {
  return { key, value: EMPTY, version };
}

/** A batch cannot span shards, because each shard has its own log. */
function keysApart(writes: readonly KeyWrite[], meta: ShardMeta): MatrixError {
  const keyOf = (isInRange: boolean): string => {
    const found = writes.find(({ key }) => rangeContains(meta, key) === isInRange);
    return describeKey(found?.key ?? EMPTY);
  };
  const text =
    `All keys of a batch must be in one shard: ${keyOf(true)} is in shard ${meta.id}, ` +
    `${keyOf(false)} is not; write them individually, or use one batch per shard`;
  return new MatrixError('INVALID_ARGUMENT', text);
}

function pointRange(key: Uint8Array): KeyRange {
  return { start: key, end: keyAfter(key) };
}

/** The shard must contain the first part of the range in scan order, or that part is skipped. */
function holdsBeginning(meta: KeyRange, { range, isReverse }: Address): boolean {
  if (isReverse !== true) return rangeContains(meta, range.start);
  return rangesOverlap(meta, range) && equalBytes(earlierEnd(meta.end, range.end), range.end);
}

/** The start (forward) or end (reverse) of the remaining range, or undefined if none remains. */
function nextStart(page: {
  readonly scan: KeyRange & Pick<ScanRequest, 'reverse'>;
  readonly meta: KeyRange;
  readonly hasMore: boolean;
  readonly last: Uint8Array | undefined;
}): Uint8Array | undefined {
  const { scan, meta, hasMore, last } = page;
  if (hasMore && last !== undefined) return scan.reverse ? last : keyAfter(last);
  if (scan.reverse) {
    const isDone = compareBytes(meta.start, scan.start) <= 0;
    return isDone ? undefined : meta.start;
  }
  const isDone =
    meta.end.length === 0 || (scan.end.length > 0 && compareBytes(meta.end, scan.end) >= 0);
  return isDone ? undefined : meta.end;
}
