import assert from 'node:assert/strict';
import { test } from 'node:test';
import { numberIn } from './json-reader.ts';
import { checked, listOf, objectOf, oneOf, optional } from './json-shape.ts';

const SHAPE = {
  state: oneOf<'up' | 'down'>(),
  load: optional(objectOf({ reads: numberIn })),
  replicas: listOf({ id: numberIn }),
};

test('checked() accepts the response of an older or a newer release, and changes nothing', () => {
  const older = { replicas: [], state: 'up' };
  const newer = { added: 1, state: 'sleeping', load: { reads: 1 }, replicas: [{ id: 1, x: 2 }] };
  for (const json of [older, newer]) {
    assert.equal(JSON.stringify(checked(structuredClone(json), SHAPE)), JSON.stringify(json));
  }
});

test('checked() names a field that is missing or has another type, at any depth', () => {
  for (const [fields, message] of [
    [{ state: undefined }, '"state" is not a string'],
    [{ load: null }, '"load" is not an object'],
    [{ load: {} }, '"reads" is not a non-negative integer'],
    [{ replicas: [{ id: '1' }] }, '"id" is not a non-negative integer'],
  ] as const) {
    assert.throws(() => checked({ state: 'up', replicas: [], ...fields }, SHAPE), { message });
  }
});
