import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import { startTestServer } from '../../testing/memory-services.ts';
import { parseJsonObject } from './json-body.ts';

const TEXT = '{"key":"käse","value":"🧀"}';
const MARK = '\uFEFF';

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
  const set = await fetch('/set', { method: 'POST', body: Buffer.from(MARK + TEXT) });
  assert.deepEqual(await set.json(), { key: 'käse', error: '' });
  assert.equal(await (await fetch('/v1/kv/k%C3%A4se')).text(), '🧀');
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

test('a JSON body in another encoding is rejected with the advice to send UTF-8', () => {
  const bodies = [
    Buffer.from(MARK + TEXT, 'utf16le'),
    Buffer.from('{"key":"k"}', 'utf16le'),
    Buffer.from('{"key":"k"}', 'utf16le').swap16(),
    Buffer.from('{"key":"käse"}', 'latin1'),
    Uint8Array.of(0x1f, 0x8b, 8, 0),
  ];
  for (const body of bodies) assert.match(refusal(body), /^Body is not UTF-8: send it as UTF-8/);
});

test('a JSON body without text is rejected as empty', () => {
  for (const body of [Buffer.from(MARK), new Uint8Array()])
    assert.match(refusal(body), /^Body is empty/);
});
