import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HandClock } from '../../../test/deploy/operator/hand-clock.ts';
import { NOOP_OBSERVER } from '../../lib/kernel/observer.ts';
import { KINDS } from '../kube/kube-client.ts';
import { Health, startHealthServer } from './health.ts';

test('an operator is ready once it has listed everything', () => {
  const { health, caches } = make();
  assert.equal(health.isReady(), false);
  caches.pods.isSynced = true;
  assert.equal(health.isReady(), false);
  caches.clusters.isSynced = true;
  assert.equal(health.isReady(), true);
  health.close();
});

test('an operator is not live after two minutes without watch activity', () => {
  const { health, caches, clock } = make();
  clock.advance(119_999);
  assert.equal(health.isLive(), true);
  caches.pods.lastActivityAt = clock.now();
  clock.advance(1);
  assert.equal(health.isLive(), false);
  caches.clusters.lastActivityAt = clock.now();
  assert.equal(health.isLive(), true);
  health.close();
});

test('an operator whose event loop is late, or that has lost the lease, is not live', () => {
  const { health, lease, clock } = make();
  clock.advance(10_000);
  assert.equal(health.isLive(), true);
  clock.jump(7_000);
  clock.advance(0);
  assert.equal(health.isLive(), false);
  clock.advance(2_000);
  assert.equal(health.isLive(), true);
  lease.isLost = true;
  assert.equal(health.isLive(), false);
  health.close();
  assert.equal(clock.alarms, 0);
});

test('the health server serves probes and scrapes', async () => {
  const state = { isLive: true, isReady: false };
  const server = await startHealthServer({
    host: '127.0.0.1',
    port: 0,
    isLive: () => state.isLive,
    isReady: () => state.isReady,
    metricsText: async () => 'matrixkv_operator_leads 1\n',
  });
  const ask = async (path: string, method = 'GET'): Promise<readonly [number, string]> => {
    const answer = await fetch(`http://127.0.0.1:${server.port}${path}`, { method });
    return [answer.status, await answer.text()];
  };
  assert.deepEqual(await ask('/livez'), [200, 'ok\n']);
  assert.equal((await ask('/readyz?verbose'))[0], 503);
  assert.deepEqual(await ask('/metrics'), [200, 'matrixkv_operator_leads 1\n']);
  assert.equal((await ask('/'))[0], 404);
  assert.equal((await ask('/livez', 'POST'))[0], 405);
  const { port } = server;
  const options = { isLive: () => true, isReady: () => true, metricsText: async () => '' };
  await assert.rejects(startHealthServer({ host: '127.0.0.1', port, ...options }), /EADDRINUSE/);
  await server.close();
});

function make() {
  const clock = new HandClock();
  const caches = {
    pods: { kind: KINDS.pod, isSynced: false, isForbidden: false, lastActivityAt: 0 },
    clusters: { kind: KINDS.cluster, isSynced: false, isForbidden: false, lastActivityAt: 0 },
  };
  const lease = { isLost: false };
  const health = new Health({
    clock,
    observer: NOOP_OBSERVER,
    caches: Object.values(caches),
    lease,
  });
  return { clock, caches, lease, health };
}
