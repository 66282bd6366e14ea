// Reads keys and ranges of several shards at one point in time, on the node that a client has
// called (ADR 0066). The first attempt delays no writer. Later ones place holds.

import type { ScanRequest, ScanResult } from '../../../../lib/api/kv/kv-types.ts';
import type { ReadRequest, ReadResult } from '../../../../lib/api/kv/reads.ts';
import { rangeCovers } from '../../../../lib/kernel/bytes.ts';
import { type Clock, sleep } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import { nativeRange } from '../../../../lib/kernel/native-range.ts';
import type { Observer } from '../../../../lib/kernel/observer.ts';
import type { Random } from '../../../../lib/kernel/random.ts';
import { nextBackoffMs } from '../../../../lib/retry/backoff.ts';
import type { HoldOwner } from '../../../../lib/wire/gen/matrixkv/v1/reads_pb.ts';
import { type CallContext, withinBudget } from '../../../core/routing/call-context.ts';
import { ignoreCallFailure } from '../../../core/routing/fan-out.ts';
import type { Router } from '../../../core/routing/router.ts';
import { RANGE_LIMITS, type RangeRequests } from '../keys/range-requests.ts';
import type { PriorityClock } from '../transactions/priority-clock.ts';
import { groupByShard } from '../transactions/transaction-context.ts';
import { HOLD_MS, TRANSACTION_OWNER } from './holds.ts';
import { CONFLICT, ReadAttempt } from './read-attempt.ts';
import { RELEASE } from './read-operations.ts';
import { ReadSize } from './read-size.ts';

export interface ConsistentReadsOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly observer: Observer;
  readonly router: Router;
  readonly priority: PriorityClock;
  readonly ranges: RangeRequests;
}

interface Read {
  readonly call: CallContext;
  /** Set for a transaction, which places holds from the first attempt on. */
  readonly startedAt?: number | undefined;
  readonly keepHolds?: boolean | undefined;
}

/** The number of initial attempts that run without a backoff. */
const EAGER_ATTEMPTS = 4;
const BACKOFF = { firstMs: 2, maxMs: 250 };
const RELEASE_MS = 250;
/** A page of at most this many items rarely spans shards, and is cheap to read again. */
const FEW_ITEMS = 100;

export class ConsistentReads {
  readonly #options: ConsistentReadsOptions;

  constructor(options: ConsistentReadsOptions) {
    this.#options = options;
  }

  read(request: ReadRequest, call: CallContext): Promise<ReadResult> {
    const { priority, ranges } = this.#options;
    const { keepHolds, startedAt = keepHolds ? priority.now() : undefined } = request;
    return this.repeat({ call, startedAt, keepHolds }, async (attempt) => {
      const size = new ReadSize();
      const values = await attempt.readKeys(request.keys, size);
      const pages = await size.readPages(request.ranges, { ranges, source: attempt.pageSource() });
      await attempt.confirm();
      return { values, pages, startedAt: keepHolds ? startedAt : undefined };
    });
  }

  /** Reads a page that is likely to be in one shard directly, without a mark or a journal. */
  scan(request: ScanRequest, call: CallContext): Promise<ScanResult> {
    const { clock, router, ranges } = this.#options;
    const halfTime = (clock.now() + call.deadline) / 2;
    if (!this.#expectsOnePart(request)) return this.#scanParts(request, call, halfTime);
    const { find, send } = ranges.pageSource(call);
    const read = () => ranges.scanFrom(request, { find, send, partsMax: 1 });
    return withinBudget(call, () => router.admit(read)).then((page) =>
      page.interrupted && clock.now() < halfTime ? this.#scanParts(request, call, halfTime) : page,
    );
  }

  #expectsOnePart(request: ScanRequest): boolean {
    if (request.limit <= FEW_ITEMS) return true;
    const shard = this.#options.router.known(request.start);
    // A part ends at the size of its values, even if the page omits them.
    return !request.keysOnly && shard !== undefined && rangeCovers(nativeRange(shard), request);
  }

  /**
   * A page with items ends before an unavailable shard or a stuck lock. It also gets shorter with
   * each attempt that has outlasted its holds, down to one part, which needs no confirmation.
   */
  #scanParts(request: ScanRequest, call: CallContext, halfTime: number): Promise<ScanResult> {
    const { clock, ranges } = this.#options;
    let partsMax: number | undefined;
    let attemptAt = clock.now();
    return this.repeat({ call }, async (attempt) => {
      const now = clock.now();
      if (now - attemptAt > HOLD_MS)
        partsMax = Math.ceil((partsMax ?? RANGE_LIMITS.scanShards) / 4);
      attemptAt = now;
      let source = attempt.pageSource();
      const page = await ranges.scanFrom(request, {
        find: (key) => source.find(key),
        send: async (key, scan) => {
          const part = await source.send(key, scan);
          if (part.items.length > 0)
            source = attempt.pageSource({ ...call, deadline: halfTime, whenStalled: 'fail' });
          return part;
        },
        partsMax: now >= halfTime ? 1 : partsMax,
      });
      await attempt.confirm();
      return page;
    });
  }

  /** Runs attempts until one has no conflict. */
  async repeat<Result>(
    { call, startedAt, keepHolds }: Read,
    read: (attempt: ReadAttempt) => Promise<Result>,
  ): Promise<Result> {
    const { clock, random, observer, router, priority } = this.#options;
    const firstAt = priority.now();
    const held: Uint8Array[] = [];
    let owner = startedAt === undefined ? undefined : { startedAt, id: TRANSACTION_OWNER };
    const attempt = (): Promise<Result> =>
      read(new ReadAttempt({ router, priority, call, owner, held }));
    try {
      for (let count = 1; ; count += 1) {
        try {
          const result = await withinBudget(call, () => router.admit(attempt));
          if (keepHolds === true) held.length = 0;
          return result;
        } catch (error) {
          if (error !== CONFLICT) throw error;
        }
        observer.metrics.count('matrixkv_read_conflicts_total', 1);
        owner ??= { startedAt: firstAt, id: 1 + random.below(2 ** 31) };
        if (count < EAGER_ATTEMPTS) continue;
        const delayMs = nextBackoffMs(random, { ...BACKOFF, round: count - EAGER_ATTEMPTS });
        if (clock.now() + delayMs >= call.deadline) throw tooManyConflicts(count);
        this.#release(owner, held.splice(0));
        await sleep(clock, delayMs, call.signal);
      }
    } finally {
      if (owner !== undefined) this.#release(owner, held);
    }
  }

  /** Releases holds in the background. This is only an optimization, because holds time out. */
  #release(owner: HoldOwner, keys: readonly Uint8Array[]): void {
    const { clock, router } = this.#options;
    const call = { deadline: clock.now() + RELEASE_MS, whenStalled: 'fail' } as const;
    const routes = { known: (key: Uint8Array) => router.known(key) };
    for (const [first] of groupByShard(
      routes,
      keys.map((key) => ({ key, owner })),
    )) {
      if (first !== undefined) router.attempts(RELEASE, first, call).run().catch(ignoreCallFailure);
    }
  }
}

function tooManyConflicts(attempts: number): MatrixError {
  const text = `Writes changed the keys of the read in each of its ${attempts} attempts`;
  return new MatrixError('TIMEOUT', text, { outcome: 'not-applied' });
}
