// One client of the load. It makes one call at a time, records it in the history, and remembers the
// last version that it saw of each key.

import { between, chance, type Random } from '../../../src/lib/kernel/random.ts';
import type { Action, Ending, Result } from '../../../src/lib/verify/history.ts';
import { randomAction } from '../../../src/lib/verify/random-actions.ts';
import { readsOfPage } from '../../../src/lib/verify/scanned-keys.ts';
import type { Counters } from '../../../src/lib/verify/workload-client.ts';
import { performCall } from '../../harness/recorded-call.ts';
import type { Unavailability } from '../checks/unavailability.ts';
import type { LiveKeys } from './live-keys.ts';
import { scanPage } from './scan-call.ts';
import { narrow, widen } from './value-text.ts';

export type Operation = Action['type'] | 'scan';
export type Outcome = Ending['type'];

export interface LoadClientOptions {
  readonly random: Random;
  readonly keys: LiveKeys;
  readonly unavailability: Unavailability;
  readonly counters: Counters;
  /** Milliseconds since the start of the run. */
  readonly now: () => number;
  readonly count: (operation: Operation, outcome: Outcome) => void;
  /** Called for a response that the API does not allow. */
  readonly onBug: (sentence: string) => void;
}

const VALUE_BYTES_MAX = 4_000;

interface OneCall {
  readonly node: string;
  readonly slot: number;
  readonly timeoutMs: number;
  readonly patienceMs?: number;
}

/** Acts as one process of the history. After an unknown outcome, it continues as a new process. */
export class LoadClient {
  readonly #options: LoadClientOptions;
  /** For each slot, the most recently seen key and its version. */
  readonly #seen = new Map<
    number,
    { readonly key: string; readonly version: number | undefined }
  >();
  #process: number;

  constructor(options: LoadClientOptions) {
    this.#options = options;
    this.#process = options.counters.process();
  }

  async call({ slot, ...how }: OneCall): Promise<Outcome> {
    const { keys, random, counters, unavailability, count, now } = this.#options;
    const key = keys.name(slot);
    const seen = this.#seen.get(slot);
    const version = seen?.key === key ? seen.version : undefined;
    const action = randomAction(random, { value: counters.value(), version });
    unavailability.asked(slot, now());
    const pending = keys.begin(slot, { process: this.#process, action });
    const ending = await this.#perform({ ...how, key, action });
    keys.end(pending, ending);
    unavailability.ended(slot, { nowMs: now(), isSuccess: ending.type === 'ok' });
    count(action.type, ending.type);
    if (ending.type === 'ok') this.#seen.set(slot, { key, version: versionIn(ending.result) });
    if (ending.type === 'unknown') this.#process = counters.process();
    return ending.type;
  }

  async scan(how: { readonly node: string; readonly timeoutMs: number }): Promise<Outcome> {
    const { keys, random, counters, count, onBug } = this.#options;
    const isReverse = chance(random, 1, 2);
    const limit = between(random, 1, keys.slots + 1);
    const action: Action = { type: 'get', scan: counters.scan() };
    const marks = keys.mark();
    const page = await scanPage({ ...how, prefix: 'key-', isReverse, limit }).catch(
      (error: unknown) => {
        onBug(String(error));
        return undefined;
      },
    );
    count('scan', page === undefined ? 'fail' : 'ok');
    if (page === undefined) return 'fail';
    const items = page.items.map((item) => ({
      ...item,
      value: narrow(item.value, VALUE_BYTES_MAX),
    }));
    const reads = readsOfPage({
      keys: [...marks.keys()],
      isReverse,
      behind: undefined,
      page: { ...page, items },
    });
    for (const { key, result } of reads) {
      keys.record(marks, { process: this.#process, key, action, ending: { type: 'ok', result } });
    }
    return 'ok';
  }

  async #perform(
    call: Omit<OneCall, 'slot'> & { readonly key: string; readonly action: Action },
  ): Promise<Ending> {
    const { action } = call;
    const sent: Action =
      action.type === 'put' ? { ...action, value: widen(action.value, VALUE_BYTES_MAX) } : action;
    try {
      const ending = await performCall({ ...call, action: sent });
      if (ending.type !== 'ok' || ending.result.type !== 'found') return ending;
      const value = narrow(ending.result.value, VALUE_BYTES_MAX);
      return { type: 'ok', result: { ...ending.result, value } };
    } catch (error) {
      this.#options.onBug(error instanceof Error ? error.message : String(error));
      return { type: 'unknown' };
    }
  }
}

/** Returns undefined if the response shows no version, which is taken as an absent key. */
function versionIn(result: Result): number | undefined {
  return result.type === 'absent' || result.version === 0 ? undefined : result.version;
}
