// The nodes' copies of the access policy during partitions and Prophet outages.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MAX_AGE_MS, PolicyCluster } from './policy-cluster.ts';

const ADD_USER = { type: 'grant-roles', user: { name: 'app', roles: [] } } as const;
const AUTH = { auth: { maxAgeMs: MAX_AGE_MS } };

test('a partitioned node is pending, expires its copy, and catches up afterwards', async () => {
  const cluster = await PolicyCluster.start();
  cluster.isolate('n4');
  assert.deepEqual(await cluster.change('n1', ADD_USER), { revision: 1, pendingNodes: ['n4'] });
  assert.deepEqual([cluster.revisions(), cluster.problemOf('n4')], [[1, 1, 1, 0], undefined]);
  assert.deepEqual((await cluster.status('n1')).unreachable, ['n4']);
  await cluster.nodes.run(MAX_AGE_MS);
  assert.match(cluster.problemOf('n4') ?? '', /--auth-max-age\): Timed out waiting for Prophet/);
  cluster.isolate();
  await cluster.nodes.until(() => cluster.problemOf('n4') === undefined, 'n4 has a current copy');
  assert.deepEqual(cluster.revisions(), [1, 1, 1, 1]);
});

test('a node that responds but cannot load the change is pending', async () => {
  const cluster = await PolicyCluster.start();
  cluster.interference.request = (request, from) =>
    from === 'n4' && request.request?.case === 'readPolicy' ? undefined : request;
  const user = { name: 'bob', roles: [] };
  assert.deepEqual((await cluster.change('n4', ADD_USER)).pendingNodes, ['n4']);
  assert.deepEqual((await cluster.change('n1', { ...ADD_USER, user })).pendingNodes, ['n4']);
});

test('a node that rejects a call is pending', async () => {
  const cluster = await PolicyCluster.start();
  const rejection = { case: 'error', value: { code: 'UNSUPPORTED' } } as const;
  cluster.interference.response = ({ response }) => {
    const isOfN4 = response?.case === 'authStatus' && response.value.name === 'n4';
    return { response: isOfN4 ? rejection : response };
  };
  assert.deepEqual((await cluster.change('n1', ADD_USER)).pendingNodes, ['n4']);
});

test('a leader without a quorum does not confirm its policy', async () => {
  const cluster = await PolicyCluster.start();
  const leader = await cluster.leader();
  cluster.isolate(leader, 'n4');
  await cluster.nodes.run(10);
  // The leader still believes that it leads, but the majority may already have a newer policy.
  assert.equal((await cluster.status('n4')).revision, undefined);
  const other = leader === 'n1' ? 'n2' : 'n1';
  assert.deepEqual((await cluster.change(other, ADD_USER)).pendingNodes, [leader, 'n4']);
});

test('nodes stay ready and serve data while Prophet has no quorum', async () => {
  const prophetMembers = [{ name: 'n1', address: 'n1' }];
  const cluster = await PolicyCluster.start({
    configOf: (name) => {
      return {
        ...AUTH,
        prophetMembers,
        roles: { isProphet: name === 'n1', isData: name !== 'n1' },
      };
    },
  });
  const { nodes } = cluster;
  await cluster.change('n4', ADD_USER);
  assert.deepEqual(cluster.revisions(), [1, 1, 1, 1]);
  assert.equal(await nodes.write('n4', 'key', 'before'), 'done');
  nodes.kill('n1');
  const deletion = cluster.change('n4', { type: 'delete-user', name: 'app' });
  await assert.rejects(deletion, { code: 'UNAVAILABLE', outcome: 'not-applied' });
  await nodes.run(MAX_AGE_MS - 5000);
  assert.equal(await nodes.write('n4', 'key', 'after'), 'done');
  assert.equal(cluster.problemOf('n4'), undefined);
  const { revision, nodes: reports, unreachable } = await cluster.status('n4');
  assert.deepEqual(
    [revision, reports.map((report) => report.revision), unreachable],
    [undefined, [1, 1, 1], ['n1']],
  );
  await nodes.run(5000);
  assert.match(cluster.problemOf('n4') ?? '', /--auth-max-age/);
  assert.equal(nodes.member('n4').node.admin.health().isReady, true);
});

test('only a data node waits for its first load to become ready', async () => {
  const cluster = await PolicyCluster.start({
    configOf: (name) => {
      return { ...AUTH, roles: { isProphet: name !== 'n4', isData: name !== 'n1' } };
    },
  });
  const { nodes, interference } = cluster;
  interference.request = (request) =>
    request.request?.case === 'readPolicy' ? undefined : request;
  for (const name of ['n1', 'n4']) await nodes.settle(nodes.member(name).node.stop());
  await nodes.run(3000);
  for (const name of ['n1', 'n4']) await nodes.killAndRestart(name);
  await nodes.run(3000);
  const failing = (name: string): readonly string[] =>
    nodes
      .member(name)
      .node.admin.health()
      .checks.flatMap((check) => (check.problem === '' ? [] : [check.name]));
  assert.deepEqual([failing('n1'), failing('n4')], [[], ['auth']]);
  assert.match(cluster.problemOf('n1') ?? '', /has not loaded/);
  interference.request = (request) => request;
  await nodes.untilReady();
});

test('a node without --auth manages the policy, but never polls and is never pending', async () => {
  const cluster = await PolicyCluster.start({
    configOf: (name) => (name === 'n4' ? { tlsMode: 'prefer' } : AUTH),
  });
  const callers = new Set<string>();
  cluster.interference.request = (request, from) => {
    if (request.request?.case === 'readPolicy') callers.add(from);
    return request;
  };
  assert.deepEqual(await cluster.change('n4', ADD_USER), { revision: 1, pendingNodes: [] });
  await cluster.nodes.run(3000);
  assert.deepEqual([callers.size, callers.has('n4')], [2, false]);
  assert.deepEqual((await cluster.status('n1')).nodes.slice(2), [
    { name: 'n3', authEnabled: true, tlsMode: 'off', isUnprotected: false, revision: 1 },
    {
      name: 'n4',
      authEnabled: false,
      tlsMode: 'prefer',
      isUnprotected: false,
      revision: undefined,
    },
  ]);
});
