// Serves the reads of a watch on the shard's leader. Applied changes are committed, so a read of
// the history needs no ReadIndex round, and a waiting one lets the shard hibernate. A leader
// confirms that it is up to date only before it starts a watch or reports a missing position.

import {
  EMPTY,
  equalBytes,
  intersectRanges,
  type KeyRange,
  rangeContains,
  rangeCovers,
} from '../../../kernel/bytes.ts';
import type { ShardId } from '../../../kernel/ids.ts';
import { historyGone } from '../state/history/history.ts';
import { type HistoryRecord, sizeOfEvent } from '../state/history/history-records.ts';
import { machineOf } from '../leader-time.ts';
import type { Replica } from '../../shard/replica.ts';
import type {
  HistoryPage,
  ListedPage,
  ShardHistory,
  ShardPage,
  ShardScan,
} from '../../store/local-store.ts';
import type { Requests } from '../keys/read-requests.ts';
import { type Address, pointRange } from '../../store/shard-access.ts';
import type { StoreLimits } from '../../store/space/limits.ts';
import type { StoreContext } from '../../store/store-context.ts';
import type { TurnLoop } from '../../store/turn-loop.ts';
import type { HistoryKeeper } from './history-keeper.ts';

export interface HistoryRequestsOptions extends Pick<StoreContext, 'clock'> {
  readonly requests: Pick<Requests, 'access' | 'writes' | 'scan' | 'checked'>;
  readonly loop: Pick<TurnLoop, 'get'>;
  readonly keeper: Pick<HistoryKeeper, 'wasRead'>;
  readonly limits: Pick<StoreLimits, 'historyBytesMax'>;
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
  #isStopped = false;

  constructor(options: HistoryRequestsOptions) {
    this.#options = options;
  }

  async read(request: ShardHistory, deadline: number): Promise<HistoryPage> {
    const { clock, requests, keeper } = this.#options;
    const { shardId, generation, key, budget } = request;
    const address = { shardId, generation, range: pointRange(key) };
    let untilMs = Math.min(clock.now() + request.waitMs, deadline - RESPONSE_MS);
    if (request.after === undefined) {
      const replica = await this.#keep(address, { deadline });
      return {
        shard: rangeOf(replica),
        records: [],
        position: machineOf(replica).history.position,
        isLatest: true,
        turnover: 0,
      };
    }
    let turnover = 0;
    for (let { after } = request; ; ) {
      const { history } = machineOf(requests.access.leaderAt(address));
      keeper.wasRead(shardId);
      if (!history.covers(after)) await this.#keep(address, { deadline, after });
      const read = async (): Promise<LocalPage> => this.#readNow(address, { ...request, after });
      const page = await (budget?.run(read, { deadline }) ?? read());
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
    const onRead = (replica: Replica): void => {
      position = machineOf(replica).history.position;
    };
    const read = (): Promise<ShardPage> => this.#options.requests.scan(request, deadline, onRead);
    const { items, next } = await (budget?.run(read, { deadline }) ?? read());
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
    for (const shardId of this.#waiting.keys()) this.wake(shardId);
  }

  /** Brings the replica up to date, and starts its history unless that is too late for `after`. */
  async #keep(
    address: Address,
    { deadline, after }: { readonly deadline: number; readonly after?: number },
  ): Promise<Replica> {
    const { requests, limits, keeper } = this.#options;
    const { shardId, generation, range } = address;
    const replica = await requests.access.whenReadable(address, { deadline }, (leader) => leader);
    const { state, position } = machineOf(replica).history;
    keeper.wasRead(shardId);
    if (!state.isKept && position === (after ?? position)) {
      const fields = { generation, key: range.start, bytesMax: limits.historyBytesMax };
      await requests.writes.transact(
        { shardId, command: { type: 'keep-history', ...fields } },
        deadline,
      );
    }
    return requests.access.check(address);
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
    const { requests, loop } = this.#options;
    const { after, upTo = Number.POSITIVE_INFINITY, bytesMax, isStrict, budget } = request;
    const replica = requests.access.check(address);
    const { history } = machineOf(replica);
    const { floor, originEnd } = history.state;
    const shard = rangeOf(replica);
    // A caller that follows an origin asks for keys that have left the shard.
    const range =
      request.upTo === undefined ? intersectRanges(shard, request.range) : request.range;
    const merged = history.mergedSince(after, range);
    if (merged.some((one) => after < one.floor)) throw historyGone(range);
    // The position stems from the merged shard, so this history need not reach back to it.
    const quiet = after < floor && merged.find((one) => rangeContains(one, range.start));
    if (quiet && request.upTo === undefined) {
      return {
        shard: intersectRanges(shard, quiet),
        records: [],
        position: quiet.position,
        isLatest: false,
        turnover: 0,
      };
    }
    if (originEnd !== undefined && after < floor)
      return { shard, records: [], position: floor, isLatest: false, turnover: 0, originEnd };
    if (!history.covers(after)) throw historyGone(range);
    budget?.check();
    const query = { range, after, upTo, bytesMax, isStrict };
    const changes = requests.checked(address.shardId, () => history.read(query, loop));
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

function rangeOf({ meta }: Replica): KeyRange {
  return { start: meta.start, end: meta.end };
}
