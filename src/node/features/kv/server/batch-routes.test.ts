import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startTestServer, type TestServer } from '../../../server/testing/memory-services.ts';

async function send(
  { fetch }: TestServer,
  writes: unknown,
): Promise<{ readonly status: number; readonly body: Record<string, unknown> }> {
  const response = await fetch('/v1/batch', { method: 'POST', body: JSON.stringify({ writes }) });
  return { status: response.status, body: await response.json() };
}

async function read({ fetch }: TestServer, key: string): Promise<string | undefined> {
  const response = await fetch(`/v1/kv/${key}`);
  const text = await response.text();
  return response.status === 200 ? text : undefined;
}

test('a batch writes and deletes, in text or base64, and returns a result for each key', async () => {
  const server = await startTestServer();
  await server.fetch('/v1/kv/old', { method: 'PUT', body: 'x' });
  const writes = [
    { type: 'put', key: 'ä', value: 'text' },
    { type: 'put', key: '/wA=', value: 'AP8=', encoding: 'base64', if: 'absent' },
    { type: 'delete', key: 'old', if: 1 },
  ];
  const version = 2;
  assert.deepEqual(await send(server, writes), {
    status: 200,
    body: {
      applied: true,
      results: [
        { conditionHeld: true, existed: false, version },
        { conditionHeld: true, existed: false, version },
        { conditionHeld: true, existed: true, version },
      ],
    },
  });
  assert.equal(await read(server, '%C3%A4'), 'text');
  const binary = await (await server.fetch('/v1/kv/%FF%00')).bytes();
  assert.deepEqual([...binary], [0, 255]);
  assert.equal(await read(server, 'old'), undefined);
});

test('a failed precondition prevents all writes, and is named in the response', async () => {
  const server = await startTestServer();
  await server.fetch('/v1/kv/a', { method: 'PUT', body: 'x' });
  const writes = [
    { type: 'put', key: 'b', value: '1' },
    { type: 'put', key: 'a', value: '1', if: 'absent' },
  ];
  const { status, body } = await send(server, writes);
  assert.equal(status, 412);
  assert.deepEqual(body['results'], [
    { conditionHeld: true, existed: false, version: 0 },
    { conditionHeld: false, existed: true, version: 1 },
  ]);
  assert.deepEqual(
    [body['code'], body['outcome'], body['applied']],
    ['PRECONDITION_FAILED', 'not-applied', false],
  );
  assert.match(String(body['error']), /precondition of write 2 failed: the version is 1/);
  assert.equal(await read(server, 'b'), undefined);
});

test('a malformed batch is rejected, and the error names the invalid write', async () => {
  const server = await startTestServer();
  const put = { type: 'put', key: 'a', value: '1' };
  const many = Array.from({ length: 16_385 }, (_, n) => ({ ...put, key: `k${n}` }));
  const large = { type: 'put', value: 'x'.repeat(600_000) };
  const table: readonly (readonly [unknown, number, RegExp])[] = [
    [undefined, 400, /"writes" is missing/],
    [{}, 400, /"writes" is not a list/],
    [[], 400, /Batch has 0 writes/],
    [[put, 7], 400, /Item 2 of "writes" is not an object/],
    [[put, { ...put, type: 'get' }], 400, /Write 2 of the batch is invalid: Field "type" is "get"/],
    [[{ ...put, iff: 'absent' }], 400, /Write 1 .* Unknown field "iff"/],
    [[{ ...put, if: 'never' }], 400, /"if" is "never"/],
    [[{ ...put, if: null }], 400, /"if" is null/],
    [[{ ...put, if: 0 }], 400, /"if" is not a positive integer/],
    [[{ type: 'delete', key: 'a', value: '' }], 400, /Unknown field "value"/],
    [[{ ...put, value: 'AP8', encoding: 'base64' }], 400, /"key" is not base64/],
    [[{ ...put, encoding: 'hex' }], 400, /"encoding" is "hex"/],
    [[{ ...put, key: '' }], 400, /Key is empty/],
    [[put, { type: 'delete', key: 'a' }], 400, /Key "a" appears twice/],
    [many, 413, /Batch has 16385 writes/],
    [
      [
        { ...large, key: 'a' },
        { ...large, key: 'b' },
      ],
      413,
      /Batch has 1200002 bytes/,
    ],
  ];
  for (const [writes, status, text] of table) {
    const answer = await send(server, writes);
    assert.equal(answer.status, status, JSON.stringify(answer.body));
    assert.match(String(answer.body['error']), text);
  }
  assert.equal(server.kv.size, 0);
});

test('a conditional header is rejected, because it does not identify a write', async () => {
  const { fetch, kv } = await startTestServer();
  const body = '{"writes":[{"type":"put","key":"k","value":"v"}]}';
  const headers = { 'if-none-match': '*' };
  const refused = await fetch('/v1/batch', { method: 'POST', body, headers });
  assert.equal(refused.status, 400);
  assert.match(await refused.text(), /does not accept precondition headers/);
  assert.deepEqual(kv.calls, []);
});

test('the largest batch fits, even if its text is fully escaped', async () => {
  const server = await startTestServer();
  const value = '\u0000'.repeat(55);
  const writes = Array.from({ length: 16_384 }, (_, n) => {
    return { type: 'put', key: `key ${n}`, value, if: 'absent', encoding: 'text', ttlMs: 1e9 };
  });
  const { status, body } = await send(server, writes);
  assert.equal(status, 200, JSON.stringify(body).slice(0, 200));
  assert.equal(server.kv.size, 16_384);
});
