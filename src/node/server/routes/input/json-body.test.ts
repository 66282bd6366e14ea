import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import { startTestServer } from '../../testing/memory-services.ts';
import { parseJsonObject } from './json-body.ts';

const TEXT = '{"key":"käse","value":"🧀"}';
const MARK = '\uFEFF';

/** Like Buffer.from, but most significant byte first. */
function bigEndian(text: string): Buffer<ArrayBuffer> {
  return Buffer.from(text, 'utf16le').swap16();
}

function refusal(body: Uint8Array): string {
  try {
    parseJsonObject(body);
  } catch (error) {
    assert.ok(error instanceof MatrixError);
    assert.equal(error.code, 'INVALID_ARGUMENT');
    return error.text;
  }
  return assert.fail('The body was taken');
}

test('a JSON body with a byte-order mark is accepted, because Windows PowerShell writes one', async () => {
  const { fetch } = await startTestServer();
  const bodies = [
    Buffer.from(MARK + TEXT),
    Buffer.from(MARK + TEXT, 'utf16le'),
    bigEndian(MARK + TEXT),
  ];
  for (const body of bodies) {
    const set = await fetch('/set', { method: 'POST', body });
    assert.deepEqual(await set.json(), { key: 'käse', error: '' });
    assert.equal(await (await fetch('/v1/kv/k%C3%A4se')).text(), '🧀');
    await fetch('/v1/kv/k%C3%A4se', { method: 'DELETE' });
  }
  const batch = `${MARK}{"writes":[{"type":"put","key":"${MARK}","value":""}]}`;
  assert.equal((await fetch('/v1/batch', { method: 'POST', body: batch })).status, 200);
  // Within the text it is a character like any other.
  assert.equal((await fetch('/v1/kv/%EF%BB%BF')).status, 200);
});

test('a raw value keeps its byte-order mark', async () => {
  const { fetch } = await startTestServer();
  await fetch('/v1/kv/k', { method: 'PUT', body: Buffer.from(MARK) });
  const value = await (await fetch('/v1/kv/k')).arrayBuffer();
  assert.deepEqual(new Uint8Array(value), Uint8Array.of(0xef, 0xbb, 0xbf));
});

test('a JSON body in an unsupported encoding is rejected, and the error names the encoding', () => {
  const utf32 = Buffer.from([...MARK, ...TEXT].flatMap((one) => fourBytes(one)));
  const cases: readonly [Uint8Array, RegExp][] = [
    [Buffer.from(TEXT, 'utf16le'), /^Body is UTF-16 without a byte-order mark, /],
    [bigEndian(TEXT), /^Body is UTF-16 without a byte-order mark, /],
    [utf32, /^Body is UTF-32, /],
    [utf32.subarray(4), /^Body is UTF-32, /],
    [utf32.subarray().swap32(), /^Body is UTF-32, /],
    [Buffer.from('{"key":"käse"}', 'latin1'), /^Body is not UTF-8: encode it as UTF-8/],
    [Uint8Array.of(0x1f, 0x8b, 8, 0), /^Body is compressed with gzip/],
    [Buffer.from(`${MARK}{"key":"\ud800"}`, 'utf16le'), /^Body is invalid UTF-16/],
    [Buffer.from(MARK), /^Body is empty/],
    [new Uint8Array(), /^Body is empty/],
  ];
  for (const [body, pattern] of cases) assert.match(refusal(body), pattern);
});

function fourBytes(character: string): readonly number[] {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32LE(character.codePointAt(0) ?? 0);
  return [...bytes];
}
