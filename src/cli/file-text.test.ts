import assert from 'node:assert/strict';
import { test } from 'node:test';
import { textOf } from './file-text.ts';

const TEXT = '{ "name": "Zürich" }\r\n';
const MARK = '\ufeff';

function bigEndian(text: string): Buffer {
  return Buffer.from(text, 'utf16le').swap16();
}

test('a file decodes to the same text in every supported encoding', () => {
  for (const [name, bytes] of Object.entries({
    plain: Buffer.from(TEXT),
    'UTF-8 with a mark': Buffer.from(MARK + TEXT),
    'UTF-16': Buffer.from(MARK + TEXT, 'utf16le'),
    'UTF-16, most significant byte first': bigEndian(MARK + TEXT),
  })) {
    assert.equal(textOf(bytes), TEXT, name);
  }
  assert.equal(textOf(new Uint8Array()), '');
});

test('a file with an ambiguous encoding is rejected with the cause', () => {
  assert.throws(() => textOf(Buffer.from(TEXT, 'latin1')), /not valid UTF-8: save it as UTF-8/);
  for (const bytes of [Buffer.from(TEXT, 'utf16le'), bigEndian(TEXT)]) {
    assert.throws(() => textOf(bytes), /UTF-16 without a byte-order mark/);
  }
});
