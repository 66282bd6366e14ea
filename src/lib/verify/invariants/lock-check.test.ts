import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Acquisition, type Counter, checkLock } from './lock-check.ts';

const ZERO = { count: 0, token: 0 };
const ONE = { count: 1, token: 10 };
const TWO = { count: 2, token: 20 };

function acquisition(token: number, read: Counter, other: Partial<Acquisition> = {}): Acquisition {
  const times = { requestedMs: token, acquiredMs: token + 1 };
  return { token, read, ...times, effect: 'applied', isStale: false, ...other };
}

function check(holds: readonly Acquisition[], final?: Counter): string {
  return checkLock({ holds, final }) ?? 'passed';
}

test('an increment with an unknown outcome may take effect or not', () => {
  const unknown = acquisition(10, ZERO, { effect: 'unknown' });
  assert.equal(check([acquisition(20, ONE), unknown], TWO), 'passed');
  assert.equal(check([unknown, acquisition(20, ZERO)], { count: 1, token: 20 }), 'passed');
  assert.equal(check([unknown], ONE), 'passed');
});

test('a fenced holder and a delayed response are no violations', () => {
  const fenced = acquisition(5, ONE, { effect: 'rejected', isStale: true, acquiredMs: 99 });
  assert.equal(check([acquisition(10, ZERO), acquisition(20, ONE), fenced], TWO), 'passed');
});

test('detects lost updates', () => {
  assert.match(
    check([acquisition(10, ZERO), acquisition(20, ZERO)]),
    /Lost update: the holder of token 20 read 0/,
  );
  assert.match(
    check([acquisition(10, ZERO), acquisition(20, ONE)], ONE),
    /ends at 1 .* instead of 2/,
  );
});

test('detects a write that the fencing token should have stopped', () => {
  assert.match(
    check([acquisition(10, ZERO, { isStale: true })], ONE),
    /after the lock was released/,
  );
  assert.match(
    check([acquisition(10, ZERO, { effect: 'rejected' })], ONE),
    /rejected increment .* took effect/,
  );
  const overtaken = [acquisition(20, ZERO), acquisition(10, { count: 1, token: 20 })];
  assert.match(check(overtaken, { count: 2, token: 10 }), /holder of token 10 read 1/);
});

test('detects fencing tokens that repeat or decrease', () => {
  const idle = { effect: 'rejected' } as const;
  assert.match(
    check([acquisition(10, ZERO, idle), acquisition(10, ZERO, idle)]),
    /Two holders received/,
  );
  const later = acquisition(10, ZERO, { ...idle, requestedMs: 50, acquiredMs: 51 });
  assert.match(check([acquisition(20, ZERO, idle), later]), /decreased from 20 to 10/);
});
