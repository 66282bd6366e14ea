import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { inspect } from 'node:util';
import { concatBytes, EMPTY, utf8 } from '../../kernel/bytes.ts';
import { generateBytes, SeededRandom } from '../../kernel/random.ts';
import { encodeEntries } from '../api/entries.ts';
import { parseBackupKey } from './backup-key.ts';
import { chunkIdFor, decodeChunk, encodeChunk } from './chunk.ts';
import { checksumFrame, compress } from './zstd.ts';

const random = new SeededRandom(1);
const SECRET = Buffer.from(generateBytes(random, 64));

describe('parseBackupKey()', () => {
  it('derives the same key from bytes, hex and wrapped base64', () => {
    const { id } = parseBackupKey(SECRET);
    const wrapped = SECRET.toString('base64').replace(/.{64}/, '$&\r\n');
    for (const text of [SECRET.toString('hex'), wrapped]) {
      assert.equal(parseBackupKey(utf8(`${text}\n`)).id, id);
    }
    assert.notEqual(parseBackupKey(SECRET.subarray(1)).id, id);
  });

  it('rejects short keys, passphrases and large files', () => {
    for (const [content, message] of [
      [EMPTY, /has 0 bytes/],
      [SECRET.subarray(0, 31), /has 31 bytes/],
      [utf8(SECRET.toString('hex', 0, 24)), /has 24 bytes/],
      [utf8(SECRET.toString('base64', 0, 30)), /has 30 bytes/],
      [utf8('a passphrase that is a good deal longer than thirty-two bytes'), /is text/],
      [utf8('correct-horse-battery-staple-and-some-more-words'), /is text/],
      [utf8('a'.repeat(63)), /is text/],
      [utf8(`0x${'a'.repeat(64)}`), /is text/],
    ] as const) {
      assert.throws(() => parseBackupKey(content), { code: 'INVALID_ARGUMENT', message });
    }
  });

  it('returns a key that holds no printable bytes', () => {
    assert.doesNotMatch(inspect(parseBackupKey(SECRET), { depth: 9 }), /Buffer|Array/);
  });
});

describe('a chunk', () => {
  const entriesOf = (...keys: string[]) =>
    encodeEntries(keys.map((key) => ({ key: utf8(key), value: utf8('value') })));
  const content = entriesOf('a', 'b');
  const expected = {
    start: utf8('a'),
    end: EMPTY,
    keys: 2,
    sizeBytes: content.length,
    hasTtls: false,
  };

  for (const key of [undefined, parseBackupKey(SECRET)]) {
    it(`${key ? 'with' : 'without'} a key is rejected after any flipped bit or truncation`, () => {
      const chunk = { ...expected, id: chunkIdFor(content, key) };
      const stored = encodeChunk(content, { id: chunk.id, key, random });
      assert.deepEqual(decodeChunk(stored, { chunk, key }), content);
      for (const [at, byte] of stored.entries()) {
        const flips = Array.from({ length: 8 }, (_, bit) => stored.with(at, byte ^ (1 << bit)));
        for (const corrupt of [...flips, stored.subarray(0, at)]) {
          assert.throws(() => decodeChunk(corrupt, { chunk, key }), { reason: 'corrupt' });
        }
      }
    });
  }

  it('is encrypted with a new nonce each time', () => {
    const options = { id: '', key: parseBackupKey(SECRET), random };
    assert.notDeepEqual(encodeChunk(content, options), encodeChunk(content, options));
  });

  it('is rejected if it has the right name, but other entries than the manifest says', () => {
    for (const [actual, message] of [
      [entriesOf('a', 'a'), /ascending order/],
      [entriesOf('b', 'c'), /not in the range/],
      [entriesOf('a', 'x'), /not in the range/],
      [entriesOf('a'), /has 1 keys/],
      [content.subarray(0, -1), /truncated/],
      [Buffer.alloc(2 ** 20), /does not decompress to 28 bytes/],
    ] as const) {
      const chunk = { ...expected, end: utf8('x'), id: chunkIdFor(actual, undefined) };
      const frame = compress(actual);
      const stored = concatBytes(frame, checksumFrame(frame));
      assert.throws(() => decodeChunk(stored, { chunk, key: undefined }), { message });
    }
  });
});
