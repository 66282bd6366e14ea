import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startTestServer } from '../../../server/testing/memory-services.ts';

test('livez and readyz list the failed checks, and with ?verbose also the passed ones', async () => {
  const { fetch, admin } = await startTestServer();
  assert.equal(await (await fetch('/livez')).text(), 'livez ok\n');
  assert.equal(
    await (await fetch('/readyz?verbose')).text(),
    'readyz ok\n[+] storage ok\n[+] registered ok\n',
  );
  admin.healthNow = {
    isLive: true,
    isReady: false,
    checks: [
      { name: 'storage', problem: '' },
      { name: 'registered', problem: 'Prophet does not answer' },
    ],
  };
  const ready = await fetch('/readyz');
  assert.equal(ready.status, 503);
  assert.equal(await ready.text(), 'readyz failed\n[-] registered: Prophet does not answer\n');
  const live = await fetch('/livez');
  assert.equal(live.status, 200);
});

test('a warning is shown without ?verbose, and does not fail the probe', async () => {
  const { fetch, admin } = await startTestServer();
  const checks = [{ name: 'disk', problem: '', warning: '91 % is used' }];
  admin.healthNow = { isLive: true, isReady: true, checks };
  const ready = await fetch('/readyz');
  assert.equal(ready.status, 200);
  assert.equal(await ready.text(), 'readyz ok\n[!] disk: 91 % is used\n');
  const health: unknown = await (await fetch('/v1/health')).json();
  const told = { name: 'disk', ok: true, problem: '', warning: '91 % is used' };
  assert.deepEqual(Object(health).checks, [told]);
});

test('probes accept unknown parameters and HEAD', async () => {
  const { fetch } = await startTestServer();
  assert.equal((await fetch('/livez?exclude=etcd')).status, 200);
  assert.equal((await fetch('/readyz', { method: 'HEAD' })).status, 200);
});

test('metrics are served unchanged', async () => {
  const { fetch } = await startTestServer();
  const metrics = await fetch('/metrics');
  assert.equal(metrics.headers.get('content-type'), 'text/plain; version=0.0.4');
  assert.equal(await metrics.text(), 'up 1\n');
});
