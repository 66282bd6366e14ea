import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { findFreeAddress } from '../../node/core/transport/testing/free-address.ts';
import { attempt } from './http-attempt.ts';

const GET = { method: 'GET', path: '/' } as const;
const SLOW_BYTES = 35;

const POST = { method: 'POST', path: '/' } as const;
const PATIENT = { timeoutMs: 60_000, totalMs: 60_000 };

test('a write may be retried if no connection was established', async (context) => {
  const plain = await serveSlowly(context, 0);
  for (const endpoint of [`http://${await findFreeAddress()}`, plain.replace('http', 'https')]) {
    const result = await attempt(POST, { endpoint, ...PATIENT });
    assert.ok('error' in result && !result.isSent && result.mayRetry, endpoint);
  }
});

test('a write has an unknown outcome if its connection breaks', async (context) => {
  const server = createServer((request) => request.socket.resetAndDestroy());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  context.after(() => server.close());
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const result = await attempt(POST, { endpoint, ...PATIENT });
  assert.ok('error' in result && !result.mayRetry);
  assert.equal(result.error.code, 'OUTCOME_UNKNOWN');
});

test("a proxy's redirect is followed", async (context) => {
  const location = await serveSlowly(context, 1);
  const server = createServer((_request, response) => response.writeHead(308, { location }).end());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  context.after(() => server.close().closeAllConnections());
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const result = await attempt(POST, { endpoint, ...PATIENT });
  assert.equal('status' in result && result.status, 200);
});

/** Starts a server that sends `bytes` bytes, one every 100 ms, and resolves with its URL. */
async function serveSlowly(context: TestContext, bytes: number): Promise<string> {
  const server = createServer((_request, response) => {
    let sent = 0;
    const timer = setInterval(() => {
      sent += 1;
      if (sent <= bytes) response.write('.');
      else response.end();
    }, 100);
    response.on('close', () => clearInterval(timer));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  context.after(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test('the timeout restarts with each part of a slow response', async (context) => {
  const endpoint = await serveSlowly(context, SLOW_BYTES);
  const result = await attempt(GET, { endpoint, timeoutMs: 3_000, totalMs: 100_000 });
  assert.equal('body' in result && result.body.length, SLOW_BYTES);
});

test('an endless response is read only until the total time is over', async (context) => {
  const endpoint = await serveSlowly(context, Number.POSITIVE_INFINITY);
  const result = await attempt(GET, { endpoint, timeoutMs: 500, totalMs: 500 });
  assert.equal('error' in result && result.error.code, 'TIMEOUT');
});

test('a response that stalls in its body times out', async (context) => {
  const server = createServer((_request, response) => response.write('.'));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  context.after(() => server.close().closeAllConnections());
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const result = await attempt(GET, { endpoint, timeoutMs: 1, totalMs: 1 });
  assert.equal('error' in result && result.error.code, 'TIMEOUT');
});
