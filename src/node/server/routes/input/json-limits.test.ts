import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { limitJson } from './json-limits.ts';

/** Strings of the characters that the scan looks for. */
const TRICKY = fc.string({ unit: fc.constantFrom('"', '\\', ',', '[', ']', '{', '}', 'a') });

test('limitJson() cuts a list after the first item past the limit, whatever the items hold', async () => {
  const item = fc.oneof(TRICKY, fc.array(TRICKY), fc.dictionary(TRICKY, TRICKY), fc.jsonValue());
  const check = (other: object, list: unknown[], indent: number): void => {
    const text = JSON.stringify({ other, list }, undefined, indent);
    const expected = JSON.stringify({ other, list: list.slice(0, 4) });
    assert.deepEqual(JSON.parse(limitJson(text, { listItemsMax: 3 })), JSON.parse(expected));
    assert.equal(limitJson(text, {}), text);
  };
  await fc.assert(fc.property(fc.dictionary(TRICKY, item), fc.array(item), fc.nat(2), check));
});

test('limitJson() rejects a body with too many elements, wide or deep', () => {
  const many = 70_000;
  const bodies = ['['.repeat(many), '{"a":'.repeat(many), `[${'0,'.repeat(many)}0]`];
  for (const text of bodies) assert.throws(() => limitJson(text, {}), { code: 'INVALID_ARGUMENT' });
  for (const text of bodies) assert.ok(limitJson(JSON.stringify({ value: text }), {}));
});
