import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ListedStore } from '../../lib/api/admin/cluster.ts';
import { clusterJson, storeJson } from '../testing/node-responses.ts';
import { DatabaseClient } from './database-client.ts';
import { readDatabase } from './database-view.ts';

test('the members of an older release are voters, with their positions as ids', () => {
  const members = [{ name: 'a', isUp: true }, { name: 'b' }];
  const view = readDatabase(clusterJson({ clusterVersion: undefined }, members), []);
  assert.equal(view.clusterVersion, 1);
  assert.deepEqual(
    view.members.map(({ id, state }) => `${id} ${state}`),
    ['1 Voter', '2 Voter'],
  );
});

test('the members of this release have ids and states', () => {
  const states = ['voter', 'learner', 'pending', 'leaving'] as const;
  const members = states.map((state, n) => ({ name: 'a', id: n + 5, state }));
  const view = readDatabase(clusterJson({ clusterVersion: 2 }, members), []);
  assert.equal(view.clusterVersion, 2);
  assert.deepEqual(
    view.members.map(({ id, state }) => `${id} ${state}`),
    ['5 Voter', '6 Learner', '7 Pending', '8 Leaving'],
  );
});

test('membership changes use the documented routes', async () => {
  const requests: string[] = [];
  const client = new DatabaseClient((url, { method, body = '' }) => {
    requests.push(`${method} ${url.replace('http://node:8080', '')} ${body}`.trim());
    return Promise.resolve({ status: 202, text: '{}' });
  });
  await client.addMember({ host: 'node' }, { name: 'a', address: 'a:9080', force: true });
  await client.removeMember({ host: 'node' }, { name: 'a', id: 4, force: true });
  await client.replaceMember({ host: 'node' }, { name: 'a', id: 4 });
  assert.deepEqual(requests, [
    'POST /v1/prophet/members?timeout=3000 {"name":"a","address":"a:9080","force":true}',
    'DELETE /v1/prophet/members/a?id=4&force=true&timeout=3000',
    'POST /v1/prophet/members/a/replace?id=4&timeout=3000',
  ]);
});

test('a node with another cluster ID gives no view, and the cause names both IDs', async () => {
  const client = new DatabaseClient((url) => {
    const body = url.includes('/v1/stores') ? { stores: [] } : clusterJson({});
    return Promise.resolve({ status: 200, text: JSON.stringify(body) });
  });
  const { database, contactProblem } = await client.view([{ host: 'node' }], 'dmeo');
  assert.equal(database, 'unreachable');
  assert.match(contactProblem, /demo, not to dmeo.*spec.clusterID/);
});

test('a store that is up without a capacity has not reported to the new leader yet', () => {
  const awaits = (store: Partial<ListedStore>) =>
    readDatabase(clusterJson({}), [storeJson(0, store)]).isAwaitingReports;
  assert.equal(awaits({ state: 'up', capacityBytes: 0 }), true);
  assert.equal(awaits({ state: 'up', capacityBytes: 9 }), false);
  assert.equal(awaits({ state: 'down', capacityBytes: 0 }), false);
});
