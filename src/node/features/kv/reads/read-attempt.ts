// One attempt of a consistent read: it collects parts from their leaders, and then confirms them.
// If none has changed, all were current when the last one was collected.

import type { GetResult } from '../../../../lib/api/kv/kv-types.ts';
import { coveredRange } from '../../../../lib/api/kv/reads.ts';
import { intersectRanges, rangeContains } from '../../../../lib/kernel/bytes.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { HoldOwner } from '../../../../lib/wire/gen/matrixkv/v1/reads_pb.ts';
import type { CallContext } from '../../../core/routing/call-context.ts';
import type { Router } from '../../../core/routing/router.ts';
import { visitAll } from '../../../core/routing/visit-all.ts';
import type { PageSource } from '../keys/range-requests.ts';
import type { PriorityClock } from '../transactions/priority-clock.ts';
import { groupByShard } from '../transactions/transaction-context.ts';
import type { Collect, Collected, Confirm } from './collector.ts';
import { COLLECT, CONFIRM } from './read-operations.ts';
import type { ReadSize } from './read-size.ts';
import { firstKeyOf } from './selection.ts';

export interface ReadAttemptOptions {
  readonly router: Router;
  readonly priority: PriorityClock;
  readonly call: CallContext;
  /** Set if the attempt places holds. */
  readonly owner: HoldOwner | undefined;
  /** Receives a key of each shard that may have a hold. */
  readonly held: Uint8Array[];
}

/** Thrown to end an attempt whose keys changed or are locked. It never reaches a client. */
export const CONFLICT = new MatrixError('UNAVAILABLE', 'The keys have changed', { retry: 'no' });

export class ReadAttempt {
  readonly #options: ReadAttemptOptions;
  readonly #parts: Confirm[] = [];
  /** True if the last part began after all others had returned, so it needs no confirmation. */
  #isLastAlone = false;

  constructor(options: ReadAttemptOptions) {
    this.#options = options;
  }

  /** Throws CONFLICT if a key is locked. */
  async collect(wanted: Collect, call = this.#options.call): Promise<Collected & Confirm> {
    const { router, priority, owner, held } = this.#options;
    const { keys, scan, snapshotId, user } = wanted;
    const { budget } = call;
    const request = { keys, scan, snapshotId, user, owner, budget, time: priority.now() };
    const partsBefore = this.#parts.length;
    if (owner !== undefined) held.push(firstKeyOf({ keys, range: scan }));
    const found = await router.attempts(COLLECT, request, call).run();
    const { mark } = found;
    if (mark === undefined) throw CONFLICT;
    const part = {
      mark,
      keys: keys.filter((key) => rangeContains(found, key)),
      range: scan && intersectRanges(found, coveredRange(scan, found.page)),
    };
    // With a stale route, a reverse scan reaches another shard than that of its first key.
    if (owner !== undefined && scan?.reverse === true) held.push(firstKeyOf(part));
    this.#isLastAlone = this.#parts.length === partsBefore;
    this.#parts.push(part);
    return { ...found, ...part };
  }

  /** Reads all shards concurrently. */
  async readKeys(keys: readonly Uint8Array[], size: ReadSize): Promise<readonly GetResult[]> {
    const { router } = this.#options;
    const routes = { known: (key: Uint8Array) => router.known(key) };
    const values = new Array<GetResult>(keys.length);
    const read = (wanted: readonly { key: Uint8Array; at: number }[]): Promise<void> =>
      visitAll(groupByShard(routes, wanted), async (group) => {
        const found = await this.collect({ keys: group.map(({ key }) => key) });
        const results = found.values.values();
        const rest = group.filter(({ key, at }) => {
          const result = rangeContains(found, key) ? results.next().value : undefined;
          if (result === undefined) return true;
          size.addValue(key, result);
          values[at] = result;
          return false;
        });
        // The route was stale or unknown.
        if (rest.length > 0) await read(rest);
      });
    await read(keys.map((key, at) => ({ key, at })));
    return values;
  }

  pageSource(call = this.#options.call): PageSource {
    return {
      find: (key) => this.#options.router.find(key, call.deadline),
      send: async (_key, scan) => (await this.collect({ keys: [], scan }, call)).page,
    };
  }

  /** Call after all parts have returned. Throws CONFLICT. */
  confirm(): Promise<void> {
    const { router, call } = this.#options;
    return visitAll(this.#isLastAlone ? this.#parts.slice(0, -1) : this.#parts, async (part) => {
      if (!(await router.attempts(CONFIRM, part, call).run())) throw CONFLICT;
    });
  }
}
