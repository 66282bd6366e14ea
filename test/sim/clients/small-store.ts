// A small store in simulated time for testing workloads and checkers. It is either correct or has
// one chosen bug.

import { sleep } from '../../../src/lib/kernel/clock.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { between, chance, type Random } from '../../../src/lib/kernel/random.ts';
import type {
  CheckedCall,
  CheckedNode,
  CheckedPage,
  CheckedScan,
} from '../../../src/lib/verify/checked-node.ts';
import type { Result } from '../../../src/lib/verify/history.ts';
import type { SimulatedClock } from '../world/simulated-clock.ts';

export type Bug =
  | 'none'
  | 'stale read'
  | 'stale scan'
  | 'lost write'
  | 'doubled write'
  | 'two swaps from one version'
  | 'an applied write reported as failed'
  | 'a scan that skips a key';

interface Stored {
  readonly value: string;
  readonly version: number;
}

/** One atomic map served under two node names. A call takes effect between its start and end. */
export class SmallStore {
  readonly clock: SimulatedClock;
  readonly #random: Random;
  readonly #bug: Bug;
  readonly #keys = new Map<string, Stored>();
  /** Earlier values of the keys. */
  readonly #past = new Map<string, Stored>();
  #version = 0;
  isDown = false;

  constructor(options: { clock: SimulatedClock; random: Random; bug: Bug }) {
    this.clock = options.clock;
    this.#random = options.random;
    this.#bug = options.bug;
  }

  /** The keys that currently exist. */
  keys(): readonly string[] {
    return [...this.#keys.keys()];
  }

  remove(keys: readonly string[]): void {
    for (const key of keys) {
      this.#keys.delete(key);
      this.#past.delete(key);
    }
  }

  node(name: string): CheckedNode {
    return {
      name,
      perform: (call) => this.#around(() => this.#perform(call), call.action.type !== 'get'),
      scan: (scan) => this.#around(() => this.#scan(scan), false),
    };
  }

  async #around<Answer>(effect: () => Answer, isWrite: boolean): Promise<Answer> {
    await sleep(this.clock, between(this.#random, 1, 30));
    if (this.isDown) throw new MatrixError('UNAVAILABLE', 'Nobody leads');
    if (isWrite && chance(this.#random, 1, 50)) return await this.#loseAnswer(effect);
    if (isWrite && this.#happens('an applied write reported as failed')) {
      effect();
      throw new MatrixError('UNAVAILABLE', 'It did not happen');
    }
    const answer = effect();
    await sleep(this.clock, between(this.#random, 1, 30));
    return answer;
  }

  /** Half of these writes take effect later. */
  async #loseAnswer<Answer>(effect: () => Answer): Promise<Answer> {
    const lateMs = between(this.#random, 0, 400);
    if (chance(this.#random, 1, 2)) this.clock.after(lateMs, effect);
    if (this.#bug === 'doubled write') {
      this.clock.after(lateMs, effect);
      this.clock.after(lateMs + 200, effect);
    }
    await sleep(this.clock, 100);
    throw new MatrixError('OUTCOME_UNKNOWN', 'The answer got lost');
  }

  #perform({ key, action }: CheckedCall): Result {
    const now = this.#keys.get(key);
    if (action.type === 'get') {
      const seen = this.#happens('stale read') ? this.#past.get(key) : now;
      return seen === undefined ? { type: 'absent' } : { type: 'found', ...seen };
    }
    const condition = action.precondition;
    const known = this.#happens('two swaps from one version') ? this.#past.get(key) : now;
    const isMet =
      condition === undefined ||
      (condition.type === 'absent' && now === undefined) ||
      (condition.type === 'present' && now !== undefined) ||
      (condition.type === 'version' && known?.version === condition.version);
    const existed = now !== undefined;
    if (!isMet) return { type: 'written', applied: false, existed, version: now?.version ?? 0 };
    this.#version += between(this.#random, 1, 3);
    const version = this.#version;
    if (now !== undefined && chance(this.#random, 1, 2)) this.#past.set(key, now);
    const isLost = this.#happens('lost write');
    if (!isLost && action.type === 'delete') this.#keys.delete(key);
    if (!isLost && action.type === 'put') this.#keys.set(key, { value: action.value, version });
    return { type: 'written', applied: true, existed, version };
  }

  #scan({ prefix, isReverse, limit, next }: CheckedScan): CheckedPage {
    const keys = this.#happens('stale scan') ? this.#past : this.#keys;
    const isOmitting = this.#happens('a scan that skips a key');
    const all = [...keys]
      .filter(([key]) => key.startsWith(prefix))
      .map(([key, stored]) => ({ key, ...stored }));
    all.sort((a, b) => (a.key < b.key ? -1 : 1) * (isReverse ? -1 : 1));
    const left = all.filter(({ key }) => isLeft(key, { next, isReverse }));
    if (isOmitting) left.shift();
    const items = left.slice(0, chance(this.#random, 1, 10) ? 0 : limit);
    return { items, next: this.#drawNext(items.at(-1)?.key, left[items.length]?.key) };
  }

  /**
   * A store may continue a scan either just after the last key of the page or at the next existing
   * key.
   */
  #drawNext(last: string | undefined, following: string | undefined): string | undefined {
    if (following === undefined) return undefined;
    const isBehind = last !== undefined && chance(this.#random, 1, 2);
    return isBehind ? `behind:${last}` : `at:${following}`;
  }

  #happens(bug: Bug): boolean {
    return this.#bug === bug && chance(this.#random, 1, 40);
  }
}

function isLeft(
  key: string,
  { next, isReverse }: { readonly next: string | undefined; readonly isReverse: boolean },
): boolean {
  if (next === undefined) return true;
  const mark = next.slice(next.indexOf(':') + 1);
  if (key === mark) return next.startsWith('at:');
  return isReverse ? key < mark : key > mark;
}
