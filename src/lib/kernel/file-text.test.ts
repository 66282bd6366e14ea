import assert from 'node:assert/strict';
import { test } from 'node:test';
import { textOf } from './file-text.ts';

const TEXT = '{ "name": "Zürich" }\r\n';
const MARK = '\ufeff';

test('a byte-order mark is not part of the text', () => {
  for (const text of [TEXT, MARK + TEXT]) assert.equal(textOf(Buffer.from(text)), TEXT);
});

test('a file in another encoding is rejected with the remedy', () => {
  for (const bytes of [Buffer.from(TEXT, 'latin1'), Buffer.from(`${MARK}{}`, 'utf16le')]) {
    assert.throws(() => textOf(bytes), /not valid UTF-8: save it as UTF-8/);
  }
});
