import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { utf8 } from './bytes.ts';
import { formatKey, parseKey } from './key-notation.ts';

test('formatKey() escapes what would be invisible or ambiguous', () => {
  assert.equal(formatKey(utf8('user/Zoë 😀')), 'user/Zoë 😀');
  assert.equal(
    formatKey(utf8(' a\\\n\u202e\u00a0 ')),
    '\\x20a\\\\\\x0A\\xE2\\x80\\xAE\\xC2\\xA0\\x20',
  );
  assert.equal(formatKey(Uint8Array.of(0xc3, 0x41, 0xed, 0xa0, 0x80)), '\\xC3A\\xED\\xA0\\x80');
});

test('parseKey() restores any key from its notation', async () => {
  const texts = fc.oneof(
    fc.string({ unit: 'binary' }),
    fc.string({ unit: fc.constantFrom(...'\\x41 ') }),
  );
  const keys = fc.oneof(fc.uint8Array(), texts.map(utf8)).map((key) => Uint8Array.from(key));
  await fc.assert(fc.property(keys, (key) => assert.deepEqual(parseKey(formatKey(key)), key)));
});

test('parseKey() rejects a stray backslash and an unpaired surrogate', () => {
  for (const text of ['C:\\new', '\\x4', 'a\\', '\ud800'])
    assert.throws(() => parseKey(text), SyntaxError);
});
