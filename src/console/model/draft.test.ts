import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { utf8 } from './bytes.ts';
import { bytesOfDraft, draftOf } from './draft.ts';

test('a draft has no carriage return for a textarea to change, and restores its value', async () => {
  const texts = fc.string({ unit: fc.constantFrom('a', '\r', '\n', '\r\n', '\ufeff', '\0') });
  const values = fc.oneof(fc.uint8Array(), texts.map(utf8)).map((value) => Uint8Array.from(value));
  await fc.assert(
    fc.property(values, (value) => {
      assert.ok(!draftOf(value).text.includes('\r'));
      assert.deepEqual(bytesOfDraft(draftOf(value)), value);
    }),
  );
});

test('draftOf() uses hex only where text would lose bytes', () => {
  const formats = ['a\nb', 'a\r\nb', 'a\r\nb\n'].map((text) => draftOf(utf8(text)).format);
  assert.deepEqual(formats, ['text', 'crlf', 'hex']);
});

test('bytesOfDraft() rejects invalid hex', () => {
  for (const text of ['4', '4g', '0x41'])
    assert.throws(() => bytesOfDraft({ format: 'hex', text }), SyntaxError);
});
