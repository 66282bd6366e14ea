import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { attempt, wasNeverSent } from './http-attempt.ts';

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

test('a response that arrives slowly is read until the total time is over', async (context) => {
  const parts = 30;
  const server = createServer((_request, response) => {
    let sent = 0;
    const timer = setInterval(() => {
      sent += 1;
      if (sent <= parts) response.write('.');
      else response.end();
    }, 100);
    response.on('close', () => clearInterval(timer));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  context.after(() => server.close().closeAllConnections());
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const [patient, impatient] = await Promise.all([
    attempt({ method: 'GET', path: '/' }, { endpoint, timeoutMs: 1500, totalMs: 60_000 }),
    attempt({ method: 'GET', path: '/' }, { endpoint, timeoutMs: 500, totalMs: 500 }),
  ]);
  assert.equal('body' in patient && patient.body.length, parts);
  assert.equal('error' in impatient && impatient.error.code, 'TIMEOUT');
});
