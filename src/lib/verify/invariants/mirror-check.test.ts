import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SeenEvent } from './checked-store.ts';
import { checkMirrors, type MirrorHistory, type MirrorWrite } from './mirror-check.ts';

/** Version 2 is a delete, and all others are puts. */
function event(version: number): SeenEvent {
  const change =
    version === 2
      ? ({ type: 'delete', text: '' } as const)
      : ({ type: 'put', text: `#${version}` } as const);
  return { name: 'k', version, ...change };
}

function write(version: number): MirrorWrite {
  const value = version === 2 ? undefined : `#${version}`;
  return { key: 'k', value, startMs: version, effect: 'applied', version };
}

const WRITES = [1, 2, 3].map(write);

function check(
  events: readonly SeenEvent[],
  { listedMs = 0, ...other }: Partial<MirrorHistory> & { listedMs?: number } = {},
): string {
  const history = { writes: WRITES, mirrors: [{ listedMs, events }], final: { k: event(3) } };
  return checkMirrors({ ...history, ...other }) ?? 'passed';
}

test('a watch must report only the changes after its listing', () => {
  assert.equal(check([1, 2, 3].map(event)), 'passed');
  assert.equal(check([event(3)], { listedMs: 2.5 }), 'passed');
  assert.equal(check([event(1)], { final: undefined }), 'passed');
});

test('detects a missing event', () => {
  assert.match(check([2, 3].map(event)), /missed the acknowledged write at version 1/);
  assert.match(check([1, 2].map(event)), /missed the acknowledged write at version 3/);
  assert.match(check([1, 3].map(event), { listedMs: 9, final: undefined }), /missed .* version 2/);
});

test('detects repeated and reordered events', () => {
  assert.match(check([1, 2, 2, 3].map(event)), /reported version 2 twice/);
  assert.match(check([2, 1, 3].map(event)), /reported version 1 after version 2/);
});

test('a write with an unknown outcome explains one event, and a rejected write none', () => {
  const events = [1, 2, 3, 4].map(event);
  const unknown = [...WRITES, { ...write(4), effect: 'unknown', version: undefined } as const];
  assert.equal(check(events.slice(0, 3), { writes: unknown }), 'passed');
  assert.equal(check(events, { writes: unknown, final: { k: event(4) } }), 'passed');
  assert.match(
    check([...events, { ...event(4), version: 5 }], { writes: unknown }),
    /version 5 that no write/,
  );
  const rejected = [...WRITES, { ...write(4), effect: 'rejected', version: undefined } as const];
  assert.match(check(events, { writes: rejected }), /put at version 4 that no write explains/);
});

test('detects a mirror that differs from the store', () => {
  assert.match(
    check([1, 2, 3].map(event), { final: { k: null } }),
    /absent in the store, but "#3"/,
  );
  assert.match(check([], { listedMs: 9 }), /"#3" at version 3 in the store, but absent/);
  assert.match(
    check([], { mirrors: [{ listedMs: undefined, events: [] }] }),
    /never finished listing/,
  );
});
