// Serves the reads of a watch on the shard's leader. Applied changes are committed, so a read of
// the history needs no ReadIndex round, and a waiting one lets the shard hibernate. A leader
// confirms that it is up to date only before it starts a watch or reports a missing position.

import type { ScanResult } from '../../../../lib/api/kv/kv-types.ts';
import type { ReadBudget } from '../../../../lib/kernel/budget.ts';
import {
  EMPTY,
  equalBytes,
  intersectRanges,
  type KeyRange,
  rangeContains,
  rangeCovers,
} from '../../../../lib/kernel/bytes.ts';
import type { ShardId } from '../../../../lib/kernel/ids.ts';
import { nativeRange } from '../../../../lib/kernel/native-range.ts';
import { withinBudget } from '../../../core/routing/call-context.ts';
import { type Address, pointRange, type ShardAddress } from '../../../core/store/shard-access.ts';
import type { StoreContext } from '../../../core/store/store-context.ts';
import type { ReadRequests, ShardPage, ShardScan } from '../keys/read-requests.ts';
import type { WriteRequests } from '../keys/write-requests.ts';
import type { KvReplica, KvShards } from '../kv-shards.ts';
import type { LeaderLimits } from '../leader-limits.ts';
import type { Changes } from '../state/history/history.ts';
import { type HistoryQuery, historyGone } from '../state/history/history.ts';
import { type HistoryRecord, sizeOfEvent } from '../state/history/history-records.ts';
import { HistoryIndexes } from './history-indexes.ts';
import type { HistoryKeeper } from './history-keeper.ts';

export interface HistoryRequest extends Pick<HistoryQuery, 'bytesMax' | 'isStrict'> {
  /** Selects the shard. It is the start of the range, unless the caller follows an origin. */
  readonly key: Uint8Array;
  readonly range: KeyRange;
  /** The position to read after. If absent, the shard starts its history and returns the latest. */
  readonly after?: number | undefined;
  /** Set if the caller follows an origin: the position at which the range left this shard. */
  readonly upTo?: number | undefined;
  /** How long to wait for a change. */
  readonly waitMs: number;
  /** The shard's end as the caller knows it. If the end has changed, the read does not wait. */
  readonly shardEnd?: Uint8Array | undefined;
  /** The caller accepts events without values if it is far behind. */
  readonly mayOmitValues?: boolean | undefined;
}

export interface ShardHistory extends HistoryRequest, ShardAddress {
  readonly budget?: ReadBudget | undefined;
}

export interface HistoryPage extends Changes {
  /** Without `upTo`, the page covers only the keys in this range. */
  readonly shard: KeyRange;
  /** The shard has applied no change after `position`. */
  readonly isLatest: boolean;
  /** The fraction of the history's size limit that the read has passed, including other keys. */
  readonly turnover: number;
  readonly omitsValues?: boolean | undefined;
  /** The shard was split off at `position`. Earlier changes are in the shard that ends here. */
  readonly originEnd?: Uint8Array | undefined;
}

export interface ListedPage extends ScanResult {
  /** The position in the shard's history at which the page was read. */
  readonly position: number;
}

export interface HistoryRequestsOptions extends Pick<StoreContext, 'clock' | 'flushed'> {
  readonly shards: KvShards;
  readonly writes: WriteRequests;
  readonly reads: ReadRequests;
  readonly keeper: Pick<HistoryKeeper, 'wasRead'>;
  readonly limits: Pick<LeaderLimits, 'historyBytesMax'>;
}

interface LocalPage extends HistoryPage {
  readonly backlog?: number;
}

/** A wait ends this long before its deadline, so that the response arrives in time. */
const RESPONSE_MS = 500;
/**
 * The caller learns of skipped changes after this time or this fraction of the history, while its
 * position is still in the history.
 */
const PROGRESS_MS = 250;
const PROGRESS_TURNOVER = 1 / 16;
/** A feed that is behind by this fraction of the history catches up without the values. */
const BACKLOG_MAX = 1 / 8;

export class HistoryRequests {
  readonly #options: HistoryRequestsOptions;
  readonly #waiting = new Map<ShardId, Set<() => void>>();
  readonly #indexes: HistoryIndexes;
  #isStopped = false;

  constructor(options: HistoryRequestsOptions) {
    this.#options = options;
    this.#indexes = new HistoryIndexes(options.clock);
  }

  /** Reads the changes after a position, or fails with HISTORY_GONE. It calls `budget.run`. */
  async read(request: ShardHistory, deadline: number): Promise<HistoryPage> {
    const { clock, shards, keeper } = this.#options;
    const { shardId, generation, key, budget } = request;
    const address = { shardId, generation, range: pointRange(key) };
    let untilMs = Math.min(clock.now() + request.waitMs, deadline - RESPONSE_MS);
    if (request.after === undefined) {
      const { meta, machine } = await this.#keep(address, { deadline });
      return { ...emptyPage(nativeRange(meta), machine.history.position), isLatest: true };
    }
    let turnover = 0;
    for (let { after } = request; ;) {
      const { history } = shards.leaderAt(address).machine;
      keeper.wasRead(shardId);
      if (!history.covers(after)) await this.#keep(address, { deadline, after });
      const read = async (): Promise<LocalPage> => this.#readNow(address, { ...request, after });
      const page = await withinBudget({ budget, deadline }, read);
      const isEmpty = page.records.length === 0 && page.originEnd === undefined;
      turnover += page.turnover;
      if (!isEmpty && request.mayOmitValues === true && (page.backlog ?? 0) >= BACKLOG_MAX)
        return this.#skim(address, request, { ...page, turnover });
      const hasProgress = page.isLatest && turnover >= PROGRESS_TURNOVER;
      const isDue = hasProgress || clock.now() >= untilMs || this.#isStopped;
      if (!isEmpty || isDue || hasMoved(request, page.shard)) return { ...page, turnover };
      if (page.position > after) untilMs = Math.min(untilMs, clock.now() + PROGRESS_MS);
      after = page.position;
      budget?.unreserve();
      await this.#wait(shardId, after < history.position ? 0 : untilMs - clock.now());
    }
  }

  /** Like a scan, but the history has every change after the page's position. */
  async list(request: ShardScan, deadline: number): Promise<ListedPage> {
    const { shardId, generation, scan, budget } = request;
    await this.#keep({ shardId, generation, range: scan }, { deadline });
    let position = 0;
    const onRead = (replica: KvReplica): void => {
      position = replica.machine.history.position;
    };
    const read = (): Promise<ShardPage> => this.#options.reads.scan(request, deadline, onRead);
    const { items, next } = await withinBudget({ budget, deadline }, read);
    return next === undefined ? { items, position } : { items, next, position };
  }

  hasWaitingReads(shardId: ShardId): boolean {
    return this.#waiting.has(shardId);
  }

  /** Call when the shard's history, leader or range has changed. */
  wake(shardId: ShardId): void {
    for (const end of this.#waiting.get(shardId) ?? []) end();
  }

  stop(): void {
    this.#isStopped = true;
    this.#indexes.clear();
    for (const shardId of this.#waiting.keys()) this.wake(shardId);
  }

  /** Brings the replica up to date, and starts its history unless that is too late for `after`. */
  async #keep(
    address: Address,
    { deadline, after }: { readonly deadline: number; readonly after?: number },
  ): Promise<KvReplica> {
    const { shards, writes, limits, keeper } = this.#options;
    const { shardId, generation, range } = address;
    const replica = await shards.whenOpen(address, { deadline }, (leader) => leader);
    const { state, position } = replica.machine.history;
    keeper.wasRead(shardId);
    if (!state.isKept && position === (after ?? position)) {
      const fields = { generation, key: range.start, bytesMax: limits.historyBytesMax };
      await writes.transact({ shardId, command: { type: 'keep-history', ...fields } }, deadline);
    }
    return shards.check(address);
  }

  /** Extends the page as far as possible, and keeps only the keys of its events. */
  async #skim(address: Address, request: ShardHistory, first: HistoryPage): Promise<HistoryPage> {
    const { clock } = this.#options;
    const untilMs = clock.now() + PROGRESS_MS;
    const unlimited = { ...request, bytesMax: Number.POSITIVE_INFINITY, budget: undefined };
    const records: HistoryRecord[] = [];
    let [bytes, turnover] = [0, 0];
    for (
      let page = first;
      ;
      page = this.#readNow(address, { ...unlimited, after: page.position })
    ) {
      for (const record of page.records.map(withoutValues)) {
        records.push(record);
        for (const event of record.events) bytes += sizeOfEvent(event);
      }
      turnover += page.turnover;
      const isOver = bytes >= request.bytesMax || clock.now() >= untilMs || this.#isStopped;
      if (page.isLatest || isOver) return { ...page, records, turnover, omitsValues: true };
      await this.#wait(address.shardId, 0);
    }
  }

  #readNow(address: Address, request: ShardHistory & { readonly after: number }): LocalPage {
    const { shards, flushed } = this.#options;
    const { after, upTo = Number.POSITIVE_INFINITY, bytesMax, isStrict, budget } = request;
    const replica = shards.check(address);
    const { history } = replica.machine;
    const { floor, originEnd } = history.state;
    const shard = nativeRange(replica.meta);
    // A caller that follows an origin asks for keys that have left the shard.
    const range =
      request.upTo === undefined ? intersectRanges(shard, request.range) : request.range;
    const merged = history.mergedSince(after, range);
    if (merged.some((one) => after < one.floor)) throw historyGone(range);
    // The position comes from the merged shard, so this history need not reach back to it.
    const quiet = after < floor && merged.find((one) => rangeContains(one, range.start));
    if (quiet && request.upTo === undefined)
      return emptyPage(intersectRanges(shard, quiet), quiet.position);
    if (originEnd !== undefined && after < floor) return { ...emptyPage(shard, floor), originEnd };
    if (!history.covers(after)) throw historyGone(range);
    budget?.check();
    // A feed reads each record once, for all its watchers.
    const index = request.mayOmitValues || this.#isStopped ? undefined : this.#indexes.of(history);
    const query = { range, after, upTo, bytesMax, isStrict, index };
    const changes = shards.checked(address.shardId, () => history.read(query, flushed));
    budget?.claim(
      changes.records
        .flatMap(({ events }) => events)
        .reduce((sum, event) => sum + sizeOfEvent(event), 0),
    );
    return { shard, ...changes, isLatest: changes.position === history.position };
  }

  #wait(shardId: ShardId, delayMs: number): Promise<void> {
    const waiting = this.#waiting.get(shardId) ?? new Set();
    this.#waiting.set(shardId, waiting);
    return new Promise((resolve) => {
      const end = (): void => {
        timer.cancel();
        waiting.delete(end);
        if (waiting.size === 0) this.#waiting.delete(shardId);
        resolve();
      };
      const timer = this.#options.clock.after(Math.max(0, delayMs), end);
      waiting.add(end);
    });
  }
}

/** After a split or merge, the caller must learn at once that another shard has its keys. */
function hasMoved({ range, shardEnd }: ShardHistory, shard: KeyRange): boolean {
  return !rangeCovers(shard, range) || !equalBytes(shard.end, shardEnd ?? shard.end);
}

/** The keys are copied, because a view would keep its whole record in memory. */
function withoutValues({ position, events }: HistoryRecord): HistoryRecord {
  return {
    position,
    events: events.map((event) => ({ ...event, key: new Uint8Array(event.key), value: EMPTY })),
  };
}

function emptyPage(shard: KeyRange, position: number): HistoryPage {
  return { shard, records: [], position, isLatest: false, turnover: 0 };
}
