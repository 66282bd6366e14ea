import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Audit, checkBank, type RecordedBatch, type RecordedGet } from './bank-check.ts';
import type { Entry } from './checked-store.ts';
import type { Effect } from './round.ts';

const TIMES = { startMs: 0, endMs: 1 };

/** Writes accounts a and b, which must have version `from`, or be absent if that is 0. */
function transfer(from: number, [a, b]: readonly [string, string], effect: Effect): RecordedBatch {
  const onlyIf =
    from === 0 ? ({ type: 'absent' } as const) : ({ type: 'version', version: from } as const);
  const entries = Object.entries({ a, b }).map(
    ([key, value]): Entry => ({ type: 'put', key, value, onlyIf }),
  );
  const batch = { type: 'batch', entries, ...TIMES } as const;
  if (effect === 'unknown') return { ...batch, outcome: 'unknown' };
  return { ...batch, outcome: 'ok', value: { applied: effect === 'applied', results: [] } };
}

function state(version: number, a: string, b: string): Audit {
  return { a: { text: a, version }, b: { text: b, version } };
}

function reads(audit: Audit): readonly RecordedGet[] {
  return Object.entries(audit).map(([key, value]) => ({
    type: 'get',
    key,
    outcome: 'ok',
    value,
    ...TIMES,
  }));
}

const FIRST = state(1, '10 #1', '10 #1');
const MOVED = state(2, '7 #2', '13 #2');

function check(
  operations: readonly (RecordedGet | RecordedBatch)[],
  final?: Audit,
  audits: readonly Audit[] = [],
): string {
  const start = [transfer(0, ['10 #1', '10 #1'], 'applied'), ...reads(FIRST)];
  const all = [...start, ...operations, ...reads(final ?? {})];
  return checkBank({ total: 20, operations: all, audits, final }) ?? 'passed';
}

test('a transfer with an unknown outcome may take effect or not', () => {
  assert.equal(check([transfer(1, ['7 #2', '13 #2'], 'applied')], MOVED), 'passed');
  assert.equal(check([transfer(1, ['7 #2', '13 #2'], 'rejected')], FIRST), 'passed');
  for (const final of [FIRST, MOVED, undefined]) {
    assert.equal(check([transfer(1, ['7 #2', '13 #2'], 'unknown')], final), 'passed');
  }
});

test('detects half a transfer, at the end and in an audit', () => {
  const half = state(2, '7 #2', '10 #1');
  const operations = [transfer(1, ['7 #2', '13 #2'], 'unknown')];
  assert.match(check(operations, half), /total is 17 instead of 20/);
  assert.match(check(operations, MOVED, [half]), /total is 17 instead of 20/);
});

test('detects a lost transfer, although the total is right', () => {
  assert.match(
    check([transfer(1, ['7 #2', '13 #2'], 'applied')], FIRST),
    /wrote "7 #2" to account a, but/,
  );
  const seenOnce = [transfer(1, ['7 #2', '13 #2'], 'unknown'), ...reads(MOVED)];
  assert.match(check(seenOnce, FIRST), /wrote "7 #2" to account a, but/);
});

test('detects two transfers from the same versions', () => {
  const both = [
    transfer(1, ['9 #3', '11 #3'], 'applied'),
    transfer(1, ['7 #2', '13 #2'], 'unknown'),
  ];
  assert.match(check(both, MOVED), /Lost update: both "9 #3" and "7 #2" replaced "10 #1"/);
});

test('detects values that no committed transfer wrote, and a missing account', () => {
  assert.match(
    check([transfer(1, ['7 #2', '13 #2'], 'rejected')], MOVED),
    /a rejected transfer wrote/,
  );
  assert.match(check([], MOVED), /no transfer wrote/);
  assert.match(
    check([{ type: 'get', key: 'a', outcome: 'ok', value: null, ...TIMES }]),
    /a has disappeared/,
  );
});
