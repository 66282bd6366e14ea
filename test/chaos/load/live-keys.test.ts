import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { Operation } from '../../../src/lib/verify/history.ts';
import { LiveKeys } from './live-keys.ts';
import { narrow, widen } from './value-text.ts';

interface Rig {
  readonly keys: LiveKeys;
  readonly retired: Map<string, readonly Operation[]>;
  readonly seen: Operation[];
}

function build(slots = 2): Rig {
  const retired = new Map<string, readonly Operation[]>();
  const seen: Operation[] = [];
  const keys = new LiveKeys({
    slots,
    now: () => 0,
    onOperation: (operation) => seen.push(operation),
    onRetired: (key, operations) => {
      assert.ok(!retired.has(key), 'A key retires once');
      retired.set(key, operations);
    },
  });
  return { keys, retired, seen };
}

const GET = { process: 1, action: { type: 'get' } } as const;
const PUT = { process: 1, action: { type: 'put', value: 'v1' } } as const;
const ABSENT = { type: 'ok', result: { type: 'absent' } } as const;

describe('live keys', () => {
  test('a key retires after enough operations, and its slot gets a new one', () => {
    const { keys, retired, seen } = build();
    const first = keys.name(0);
    let operations = 0;
    while (keys.name(0) === first) {
      keys.end(keys.begin(0, GET), ABSENT);
      operations += 1;
    }
    assert.equal(retired.get(first)?.length, operations);
    assert.equal(seen.length, operations);
    assert.ok(first < keys.name(0) && keys.name(0) < keys.name(1), 'Slots keep their order');
  });

  test('a key with many writes of unknown outcome retires early', () => {
    const { keys, retired } = build();
    const first = keys.name(0);
    let operations = 0;
    while (keys.name(0) === first) {
      keys.end(keys.begin(0, PUT), { type: 'unknown' });
      operations += 1;
    }
    assert.ok(operations < 100, `${operations}`);
    assert.equal(retired.size, 1);
  });

  test('a key is checked when its last call has ended', () => {
    const { keys, retired } = build();
    const name = keys.name(1);
    const late = keys.begin(1, PUT);
    keys.retireAll();
    assert.equal(retired.size, 0);
    keys.end(late, { type: 'unknown' });
    assert.deepEqual([...retired.keys()], [name]);
  });

  test('a scan counts as a read of each key, except of one that retired meanwhile', () => {
    const { keys, retired, seen } = build();
    const [one, other] = [keys.name(0), keys.name(1)];
    const marks = keys.mark();
    const written = { ...PUT, slot: 0 };
    const version = { type: 'written', applied: true, existed: false, version: 1 } as const;
    keys.end(keys.begin(0, written), { type: 'ok', result: version });
    keys.record(marks, { ...GET, key: one, ending: ABSENT });
    assert.deepEqual(
      seen.map(({ action, start, end }) => [action.type, start, end]),
      [
        ['put', 2, 3],
        ['get', 1, 5],
      ],
    );
    keys.retireAll();
    keys.record(marks, { ...GET, key: other, ending: ABSENT });
    keys.record(marks, { ...GET, key: 'unheard-of', ending: ABSENT });
    assert.equal(seen.length, 2);
    assert.deepEqual([...retired.keys()], [one]);
  });
});

describe('stored values', () => {
  test('have many sizes, and a corrupt byte is detected', () => {
    const sizes = new Set<number>();
    for (let number = 1; number <= 300; number += 1) {
      const stored = widen(`v${number}`, 1_000);
      sizes.add(stored.length);
      assert.equal(narrow(stored, 1_000), `v${number}`);
      for (const wrong of [`${stored}.`, stored.slice(1), `${stored.slice(0, -1)}!`]) {
        assert.equal(narrow(wrong, 1_000), wrong);
      }
    }
    assert.ok(sizes.size > 200);
  });
});
