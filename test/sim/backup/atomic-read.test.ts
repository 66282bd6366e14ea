import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { type Action, History } from '../../../src/lib/verify/history.ts';
import { checkAtomicRead } from './atomic-read.ts';

/** Builds a history. A value is the name of its key, followed by its version: `a2`. */
class Script {
  readonly #history = new History(() => 0);
  #first = 0;

  /** Starts a write, and returns the function that acknowledges it. */
  start(value: string, terms: { type?: 'delete'; batch?: number } = {}): () => void {
    const { key, version } = itemOf(value);
    const existed = this.#history.operations().some((other) => other.key === key);
    const action: Action = { type: 'put', value, ...terms };
    const id = this.#history.begin({ process: 1, key, action });
    const result = { type: 'written', applied: true, existed, version } as const;
    return () => this.#history.end(id, { type: 'ok', result });
  }

  put(...values: readonly string[]): this {
    for (const value of values) this.start(value)();
    return this;
  }

  beginRead(): this {
    this.#first = this.#history.mark().position;
    return this;
  }

  /** Ends the read with these values. */
  check(...values: readonly string[]): void {
    const span = { first: this.#first, last: this.#history.mark().position - 1 };
    const items = new Map(values.map(itemOf).map(({ key, ...item }) => [key, item]));
    checkAtomicRead(this.#history.operations(), { name: 'It', items, span });
  }
}

function itemOf(value: string): { key: string; value: string; version: number } {
  return { key: value.slice(0, 1), value, version: Number(value.slice(1)) };
}

const TORN = /not the state of one instant/;
const WRONG = /wrong or missing value/;

describe('checkAtomicRead()', () => {
  test('accepts exactly the states that existed during the call', () => {
    const script = new Script().put('a1', 'b1').beginRead().put('a2', 'b2', 'a3', 'b3');
    const states = ['a1 b1', 'a2 b1', 'a2 b2', 'a3 b2', 'a3 b3'];
    for (const a of ['a1', 'a2', 'a3']) {
      for (const b of ['b1', 'b2', 'b3']) {
        if (states.includes(`${a} ${b}`)) script.check(a, b);
        else assert.throws(() => script.check(a, b), TORN);
      }
    }
  });

  test('accepts either order of concurrent writes', () => {
    const script = new Script().put('a1', 'b1').beginRead();
    for (const acknowledge of [script.start('a2'), script.start('b2')]) acknowledge();
    script.check('a1', 'b2');
    script.check('a2', 'b1');
  });

  test('rejects a stale value, a missing key and a key that nobody wrote', () => {
    const script = new Script().put('a1', 'a2', 'b1').beginRead();
    script.check('a2', 'b1');
    assert.throws(() => script.check('a1', 'b1'), WRONG);
    assert.throws(() => script.check('a2'), WRONG);
    assert.throws(() => script.check('a2', 'b1', 'c1'), WRONG);
  });

  test('rejects the absence of a key that was deleted only after another value was replaced', () => {
    const script = new Script().put('a1', 'b1').beginRead().put('a2');
    script.start('b2', { type: 'delete' })();
    script.check('a2');
    assert.throws(() => script.check('a1'), TORN);
  });

  test('accepts a write with an unknown outcome, but only from its start', () => {
    const script = new Script().put('a1', 'b1').beginRead().put('a2');
    script.start('b2');
    script.check('a2', 'b1');
    script.check('a2', 'b2');
    assert.throws(() => script.check('a1', 'b2'), TORN);
  });

  test('rejects a part of a batch', () => {
    const script = new Script().put('a1', 'b1').beginRead();
    const batch = ['a2', 'b2'].map((value) => script.start(value, { batch: 1 }));
    for (const acknowledge of batch) acknowledge();
    script.check('a1', 'b1');
    script.check('a2', 'b2');
    assert.throws(() => script.check('a2', 'b1'), TORN);
  });
});
