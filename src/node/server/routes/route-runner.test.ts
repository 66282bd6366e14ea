import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { startTestServer } from '../testing/memory-services.ts';

test('a partial Content-Range is rejected, and does not replace the value', async () => {
  const { fetch, kv } = await startTestServer();
  await fetch('/v1/kv/k', { method: 'PUT', body: '0123456789' });
  const parts = [
    'bytes 4-9/10',
    'bytes 0-5/10',
    'bytes 0-5/*',
    'bytes 2-7/6',
    'bytes 0-9/10',
    'bytes 0-3/6',
    'bytes */6',
    'lines 0-5/6',
    'BYTES 4-9/10',
    'x',
  ];
  for (const part of parts) {
    const headers = { 'content-range': part };
    const refused = await fetch('/v1/kv/k', { method: 'PUT', body: '456789', headers });
    assert.equal(refused.status, 400, part);
    const { error, code, outcome } = await refused.json();
    assert.match(error, /^Content-Range .* is partial/);
    assert.deepEqual([code, outcome], ['INVALID_ARGUMENT', 'not-applied']);
  }
  assert.equal(await (await fetch('/v1/kv/k')).text(), '0123456789');
  assert.deepEqual(kv.calls, ['put', 'get']);
});

test('every route that writes rejects a partial Content-Range', async () => {
  const { fetch, kv } = await startTestServer();
  const headers = { 'content-range': 'bytes 100-122/123' };
  const body = '{"key":"k","value":"v"}';
  for (const path of ['/set', '/delete', '/v1/batch', '/v1/shards/2/leader']) {
    assert.equal((await fetch(path, { method: 'POST', body, headers })).status, 400, path);
  }
  assert.deepEqual(kv.calls, []);
});

test('a Content-Range that covers the entire value is accepted, as curl -C - -T sends it', async () => {
  const { fetch } = await startTestServer();
  const wholes = [
    ['0123456789', 'bytes 0-9/10'],
    ['', 'bytes 0--1/0'],
    // Of a stream, whose length curl does not know.
    ['0123456789', 'bytes 0--2/-1'],
  ] as const;
  for (const [body, range] of wholes) {
    const headers = { 'content-range': range };
    assert.ok((await fetch('/v1/kv/k', { method: 'PUT', body, headers })).ok, range);
    assert.equal(await (await fetch('/v1/kv/k')).text(), body);
  }
});

test('a compressed Transfer-Encoding is rejected with 501, and stores nothing', async () => {
  const { server, kv } = await startTestServer();
  const socket = connect(server.port, '127.0.0.1');
  const head = 'PUT /v1/kv/k HTTP/1.1\r\nHost: x\r\nConnection: close\r\n';
  socket.end(`${head}Transfer-Encoding: gzip, chunked\r\n\r\n3\r\nabc\r\n0\r\n\r\n`);
  const answer = await text(socket);
  assert.match(answer, /^HTTP\/1\.1 501 .*Transfer-Encoding gzip, chunked is not supported/s);
  assert.deepEqual(kv.calls, []);
});

test('a value with a Content-Encoding is stored as it was sent', async () => {
  const { fetch } = await startTestServer();
  const headers = { 'content-encoding': 'gzip' };
  assert.equal((await fetch('/v1/kv/k', { method: 'PUT', body: 'zipped', headers })).status, 201);
  assert.equal(await (await fetch('/v1/kv/k')).text(), 'zipped');
});
