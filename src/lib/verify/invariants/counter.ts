// The counter workload: clients increment one counter, and a pair in different shards with batches.
// They also touch the counters, a session that would otherwise expire, and a key that nobody puts.

import { must } from '../../kernel/assert.ts';
import { chance, type Random } from '../../kernel/random.ts';
import { type CounterCall, checkCounters, type SessionEvent } from './counter-check.ts';
import {
  type Caller,
  type Ended,
  effectOf,
  type Round,
  type RoundResult,
  verdictOf,
} from './round.ts';

/** Shorter than a round, so that only touches keep the session. */
const PUT_TTL_MS = 100;
const TOUCH_TTL_MS = 2_000;
/** Large enough that the leader pads a touch. */
const SESSION_BYTES = 300;

type Counter = [key: string, calls: CounterCall[]];

export class CounterRound implements Round {
  readonly keys: readonly string[];
  readonly #caller: Caller;
  readonly #counters: readonly [single: Counter, ...pair: Counter[]];
  readonly #sessionKey: string;
  readonly #absentKey: string;
  readonly #pairs: (readonly number[])[] = [];
  readonly #session: SessionEvent[] = [];
  #isCreatedByTouch = false;
  #puts = 0;
  #acknowledged = 0;

  constructor(caller: Caller, prefixes: readonly string[]) {
    const [first, middle, last] = [0, prefixes.length >> 1, -1].map((at) => prefixes.at(at));
    this.#caller = caller;
    this.#counters = [
      [`${middle}single`, []],
      [`${first}left`, []],
      [`${last}right`, []],
    ];
    this.#sessionKey = `${middle}session`;
    this.#absentKey = `${first}absent`;
    this.keys = [...this.#counters.map(([key]) => key), this.#sessionKey, this.#absentKey];
  }

  prepare(): Promise<void> {
    return Promise.resolve();
  }

  async step(random: Random): Promise<void> {
    const counter = must(this.#counters[random.below(3)], 'The index is in range');
    const percent = random.below(100);
    if (percent < 30) await this.#increment();
    else if (percent < 50) await this.#incrementPair();
    else if (percent < 60) await this.#read(counter);
    else if (percent < 70) await this.#touch(counter);
    else if (percent < 75) await this.#touchAbsent();
    else if (chance(random, 1, 3)) await this.#readSession();
    else await this.#extendSession();
  }

  async finish(): Promise<RoundResult> {
    const caller = this.#caller;
    let isComplete = true;
    for (const counter of this.#counters) {
      isComplete &&= (await caller.persist(() => this.#read(counter))) !== undefined;
    }
    const history = {
      counters: Object.fromEntries(this.#counters),
      pairs: this.#pairs,
      session: this.#session,
      isCreatedByTouch: this.#isCreatedByTouch,
    };
    const verdict = verdictOf(checkCounters(history), isComplete ? undefined : caller.obstacle);
    return { verdict, acknowledged: this.#acknowledged, history };
  }

  async #increment(): Promise<void> {
    const [[key, calls]] = this.#counters;
    const ended = await this.#caller.write((kv, call) => kv.increment(key, call));
    calls.push({ type: 'increment', ...mapValue(ended, ({ value }) => Number(value)) });
    if (ended.outcome === 'ok') this.#acknowledged += 1;
  }

  async #incrementPair(): Promise<void> {
    const [, ...pair] = this.#counters;
    const entries = pair.map(([key]) => ({ type: 'increment', key }) as const);
    const ended = await this.#caller.write((kv, call) => kv.batch(entries, call));
    for (const [at, [, calls]] of pair.entries()) {
      const own = mapValue(ended, ({ results }) => Number(results[at]?.value));
      calls.push({ type: 'increment', ...own });
    }
    if (ended.outcome !== 'ok') return;
    this.#pairs.push(ended.value.results.map(({ value }) => Number(value)));
    this.#acknowledged += 1;
  }

  async #read([key, calls]: Counter): Promise<true | undefined> {
    const ended = await this.#caller.read((kv, call) => kv.get(key, call));
    if (ended.outcome !== 'ok') return undefined;
    calls.push({ type: 'read', ...ended, value: Number(ended.value?.text ?? 0) });
    return true;
  }

  async #touch([key, calls]: Counter): Promise<void> {
    const ended = await this.#caller.write((kv, call) => kv.touch(key, { ...call, ttlMs: null }));
    if (ended.outcome === 'ok' && !ended.value.applied) {
      calls.push({ type: 'read', ...ended, value: 0 });
    }
  }

  async #touchAbsent(): Promise<void> {
    const key = this.#absentKey;
    const ended = await this.#caller.write((kv, call) => kv.touch(key, { ...call, ttlMs: null }));
    if (effectOf(ended) === 'applied') this.#isCreatedByTouch = true;
  }

  async #readSession(): Promise<void> {
    const ended = await this.#caller.read((kv, call) => kv.get(this.#sessionKey, call));
    if (ended.outcome !== 'ok') return;
    const { startMs, endMs, value } = ended;
    if (value === undefined) this.#session.push({ type: 'absent', startMs, endMs });
    else this.#session.push({ type: 'found', text: value.text, startMs, endMs });
  }

  async #extendSession(): Promise<void> {
    if ((await this.#touchSession()) !== 'absent') return;
    this.#puts += 1;
    const text = String(this.#puts).padEnd(SESSION_BYTES, '.');
    const options = { ttlMs: PUT_TTL_MS, onlyIf: { type: 'absent' } } as const;
    const ended = await this.#caller.write((kv, call) =>
      kv.put(this.#sessionKey, text, { ...call, ...options }),
    );
    const { startMs, endMs } = ended;
    this.#session.push({ type: 'put', text, effect: effectOf(ended), startMs, endMs });
    await this.#touchSession();
  }

  async #touchSession(): Promise<SessionEvent['type'] | undefined> {
    const ttlMs = TOUCH_TTL_MS;
    const ended = await this.#caller.write((kv, call) =>
      kv.touch(this.#sessionKey, { ...call, ttlMs }),
    );
    if (ended.outcome !== 'ok') return undefined;
    const { startMs, endMs, value } = ended;
    const event: SessionEvent = value.applied
      ? { type: 'touched', ttlMs, startMs, endMs }
      : { type: 'absent', startMs, endMs };
    this.#session.push(event);
    return event.type;
  }
}

function mapValue<Value>(ended: Ended<Value>, toNumber: (value: Value) => number): Ended<number> {
  return ended.outcome === 'ok' ? { ...ended, value: toNumber(ended.value) } : ended;
}
