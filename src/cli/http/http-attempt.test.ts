import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { attempt, wasNeverSent } from './http-attempt.ts';

const GET = { method: 'GET', path: '/' } as const;
const SLOW_BYTES = 35;

/** As fetch throws it: the system's own error is its cause. */
function fetchFailed(code: string, syscall?: string): TypeError {
  const cause = Object.assign(new Error(`${syscall} ${code}`), {
    code,
    ...(syscall && { syscall }),
  });
  return new TypeError('fetch failed', { cause });
}

test('a request that failed while it connected was never sent', () => {
  for (const code of ['ECONNREFUSED', 'EHOSTUNREACH', 'ENETUNREACH', 'ETIMEDOUT']) {
    assert.ok(wasNeverSent(fetchFailed(code, 'connect')), code);
  }
  assert.ok(wasNeverSent(fetchFailed('ENOTFOUND', 'getaddrinfo')));
  assert.ok(wasNeverSent(fetchFailed('UND_ERR_CONNECT_TIMEOUT')));
  const tried = [fetchFailed('ECONNREFUSED', 'connect').cause];
  assert.ok(wasNeverSent(new TypeError('fetch failed', { cause: new AggregateError(tried) })));
});

test('a request may have been sent when a connection broke, whatever the code', () => {
  for (const code of ['EHOSTUNREACH', 'ENETUNREACH', 'ECONNRESET', 'ETIMEDOUT']) {
    assert.ok(!wasNeverSent(fetchFailed(code, 'read')), code);
    assert.ok(!wasNeverSent(fetchFailed(code, 'write')), code);
  }
  assert.ok(!wasNeverSent(fetchFailed('UND_ERR_SOCKET')));
  assert.ok(!wasNeverSent(new Error('odd')));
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
