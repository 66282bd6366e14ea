import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { utf8 } from './bytes.ts';
import { hexDump, jsonSpans, type Span, textSpans } from './value-views.ts';

function joined(spans: readonly Span[]): string {
  return spans.map(({ text }) => text).join('');
}

test('textSpans() escapes invisible characters except tabs and line feeds', () => {
  assert.equal(joined(textSpans('\ufeffa\t\0\r\n\u202e')), '\\u{FEFF}a\t\\x00\\r\n\\u{202E}');
});

test('jsonSpans() indents like JSON.stringify()', async () => {
  await fc.assert(
    fc.property(fc.jsonValue(), (value) => {
      assert.equal(joined(jsonSpans(JSON.stringify(value))), JSON.stringify(value, null, 2));
    }),
  );
});

test('jsonSpans() keeps large numbers and repeated fields', () => {
  const json = '{"n" : 12345678901234567890,"n":1.0}';
  assert.equal(joined(jsonSpans(json)), '{\n  "n": 12345678901234567890,\n  "n": 1.0\n}');
});

test('jsonSpans() keeps the text of a string that is cut off', () => {
  assert.equal(joined(jsonSpans('["a, {b} c')), '[\n  "a, {b} c');
});

test('jsonSpans() grows linearly with the nesting', () => {
  assert.ok(joined(jsonSpans('['.repeat(5_000))).length <= 50 * 5_000);
});

test('hexDump() shows offsets, bytes and printable characters', () => {
  assert.equal(
    hexDump(utf8('0123456789abcdefA\n')).split('\n')[1],
    `00000010  ${'41 0A'.padEnd(47)}  A.`,
  );
});
