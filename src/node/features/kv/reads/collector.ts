// A leader's side of a consistent read (ADR 0066). `collect` reads unlocked keys together with a
// mark of the shard's state. `confirm` later proves that they are still unchanged and unlocked.

import type { GetResult, ScanRequest, ScanResult } from '../../../../lib/api/kv/kv-types.ts';
import { coveredRange, READ_BYTES_MAX, readTooLarge } from '../../../../lib/api/kv/reads.ts';
import type { ReadBudget } from '../../../../lib/kernel/budget.ts';
import {
  EMPTY,
  intersectRanges,
  type KeyRange,
  rangeContains,
} from '../../../../lib/kernel/bytes.ts';
import type { StoreId } from '../../../../lib/kernel/ids.ts';
import { nativeRange } from '../../../../lib/kernel/native-range.ts';
import type { HoldOwner, Mark } from '../../../../lib/wire/gen/matrixkv/v1/reads_pb.ts';
import { type Address, pointRange, type ShardAddress } from '../../../core/store/shard-access.ts';
import type { StoreContext } from '../../../core/store/store-context.ts';
import { ITEM_BYTES } from '../keys/item-pages.ts';
import { lastKeyBefore } from '../keys/range-requests.ts';
import type { ReadRequests } from '../keys/read-requests.ts';
import type { KvReplica, KvShards } from '../kv-shards.ts';
import type { Age } from '../state/transactions/transaction.ts';
import type { AnyLock } from '../state/transactions/transaction-table.ts';
import type { LockWaits } from '../transactions/lock-waits.ts';
import type { ChangeJournals } from './change-journals.ts';
import type { Hold, Holds } from './holds.ts';
import type { Pins } from './pins.ts';
import { firstKeyOf, matcherOf, type Selection } from './selection.ts';

export interface CollectorOptions extends Pick<StoreContext, 'clock' | 'storeId'> {
  readonly shards: KvShards;
  readonly reads: ReadRequests;
  readonly lockWaits: LockWaits;
  readonly journals: ChangeJournals;
  readonly holds: Holds;
  readonly pins: Pins;
}

/** reads.proto describes the fields of `Collect`, `Collected` and `Confirm`. */
export interface Collect {
  readonly keys: readonly Uint8Array[];
  readonly scan?: ScanRequest | undefined;
  readonly snapshotId?: string | undefined;
  readonly user?: string | undefined;
  readonly owner?: HoldOwner | undefined;
  readonly budget?: ReadBudget | undefined;
}

export interface Collected extends KeyRange {
  readonly mark: Mark | undefined;
  readonly storeId: StoreId;
  readonly values: readonly GetResult[];
  readonly page: ScanResult;
}

export interface Confirm extends Selection {
  readonly mark: Mark;
}

interface Call {
  readonly request: Collect;
  readonly address: Address;
  /** The part of the request that is in the shard. */
  readonly selection: Selection;
  readonly hold: Hold | undefined;
  readonly age: Age | undefined;
  readonly deadline: number;
}

export const NO_PAGE: ScanResult = { items: [] };

/** Point reads block the thread, so further requests wait for the next read round. */
const KEYS_PER_TURN = 4096;

export class Collector {
  readonly #options: CollectorOptions;
  #keysInTurn = 0;

  constructor(options: CollectorOptions) {
    this.#options = options;
  }

  async collect(request: Collect & ShardAddress, deadline: number): Promise<Collected> {
    const { shards, holds, lockWaits, storeId } = this.#options;
    const { shardId, generation, keys, scan, owner, snapshotId } = request;
    const address = { shardId, generation, range: pointRange(routingKeyOf(request)) };
    const replica = shards.leaderAt(address);
    const shard = nativeRange(replica.meta);
    const selection = {
      keys: keys.filter((key) => rangeContains(shard, key)),
      range: scan && intersectRanges(shard, scan),
    };
    const hold = owner && holds.place(shardId, { ...selection, owner });
    const age = owner && { startedAt: owner.startedAt, id: EMPTY };
    if (hold !== undefined) {
      await drain(replica, hold);
      // The commits of these transactions may be waiting for this read's holds.
      for (const lock of writeLocksOf(shards.leaderAt(address), selection))
        lockWaits.abortIfYounger(shardId, lock, { age });
    }
    const call = { request, address, selection, hold, age, deadline };
    const isPage = scan !== undefined && snapshotId === undefined;
    const {
      mark,
      values = [],
      page = NO_PAGE,
    } = await (isPage ? this.#readPage(scan, call) : this.#readUnlocked(call));
    return { start: shard.start, end: shard.end, storeId: storeId(), mark, values, page };
  }

  confirm(request: Confirm & ShardAddress, deadline: number): Promise<boolean> {
    const { shards, journals } = this.#options;
    const { shardId, generation, mark, keys, range } = request;
    const address = { shardId, generation, range: pointRange(firstKeyOf(request)) };
    return shards.whenOpen(address, { deadline }, (replica) => {
      if (mark.shardId !== shardId || mark.generation !== generation) return false;
      // The primary of a lock may have committed, so that another shard has shown its writes.
      if (writeLocksOf(replica, request).length > 0) return false;
      return journals.isUnchanged(replica.machine, { keys, range, version: mark.version });
    });
  }

  /** The page ends before a locked key, for which the next part of the scan waits. */
  async #readPage(
    scan: ScanRequest,
    { request, address, hold, age, deadline }: Call,
  ): Promise<Partial<Collected>> {
    const { shardId, generation } = address;
    const wanted = { shardId, generation, scan, age, budget: request.budget };
    let mark: Mark | undefined;
    const { endsAtLock, ...page } = await this.#options.reads.scan(wanted, deadline, (replica) => {
      mark = this.#mark(replica);
    });
    if (hold !== undefined && endsAtLock !== true)
      hold.covers = matcherOf({ keys: [], range: coveredRange(scan, page) });
    return { mark, page };
  }

  /** Reads the keys or pins the range, synchronously after it has found no lock on them. */
  #readUnlocked(call: Call): Promise<Partial<Collected>> {
    const { shards, pins } = this.#options;
    const { address, selection, deadline } = call;
    const { snapshotId, user = '' } = call.request;
    const { range } = selection;
    return shards.whenOpen(address, { deadline, wantsEngine: range !== undefined }, (replica) => {
      const [lock] = writeLocksOf(replica, selection);
      if (lock !== undefined) return this.#afterLock(lock, call);
      if (this.#keysInTurn >= KEYS_PER_TURN)
        return Promise.resolve().then(() => this.#readUnlocked(call));
      const mark = this.#mark(replica);
      if (range === undefined || snapshotId === undefined)
        return { mark, values: this.#readValues(replica, call) };
      pins.add(snapshotId, { replica, range, mark, user });
      return { mark };
    });
  }

  /** Waits for the lock and reads again. Without a hold it waits at most once: locks may recur. */
  async #afterLock(lock: AnyLock, call: Call): Promise<Partial<Collected>> {
    const { request, address, hold, age, deadline } = call;
    if (age === undefined || hold?.isOver === true) return {};
    request.budget?.unreserve();
    await this.#options.lockWaits.waitFor(address.shardId, lock, { deadline, age, bytes: 0 });
    return await this.#readUnlocked(hold === undefined ? { ...call, age: undefined } : call);
  }

  #readValues(
    replica: KvReplica,
    { request: { budget }, selection: { keys } }: Call,
  ): readonly GetResult[] {
    const { clock, reads } = this.#options;
    budget?.check();
    if (this.#keysInTurn === 0) {
      clock.soon(() => {
        this.#keysInTurn = 0;
      });
    }
    this.#keysInTurn += keys.length;
    let bytes = 0;
    const values = keys.map((key) => {
      if (bytes > READ_BYTES_MAX) throw readTooLarge('bytes');
      const result = reads.readValue(replica, key);
      bytes += result.found ? result.value.length : 0;
      return result;
    });
    return claimValues(values, budget);
  }

  #mark({ shardId, meta, machine }: KvReplica): Mark {
    const version = this.#options.journals.follow(machine);
    return { shardId, generation: meta.epoch.generation, version };
  }
}

export function routingKeyOf({ keys, scan }: Collect): Uint8Array {
  return scan?.reverse === true ? lastKeyBefore(scan.end) : firstKeyOf({ keys, range: scan });
}

export function claimValues(
  values: readonly GetResult[],
  budget: ReadBudget | undefined,
): readonly GetResult[] {
  budget?.claim(
    values.reduce((sum, one) => sum + ITEM_BYTES + (one.found ? one.value.length : 0), 0),
  );
  return values;
}

/** Waits for the writes that were proposed before the hold, unless it ends first. */
function drain(replica: KvReplica, hold: Hold): Promise<void> {
  return new Promise((resolve) => {
    hold.waiters.add(resolve);
    replica.afterProposals(resolve);
  });
}

function writeLocksOf(
  { machine: { transactions } }: KvReplica,
  { keys, range }: Selection,
): readonly AnyLock[] {
  if (range !== undefined) return transactions.writeLocksIn(range);
  return keys.map((key) => transactions.writeLockOn(key)).filter((lock) => lock !== undefined);
}
