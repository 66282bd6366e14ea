// Changes of the access policy on whole nodes: retries, concurrency, snapshots and upgrades.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY_POLICY, tokenId } from '../../../src/lib/auth/policy.ts';
import type { PolicyChange } from '../../../src/lib/auth/policy-service.ts';
import {
  DAY_MS,
  SAMPLE_CHANGES,
  SAMPLE_POLICY,
} from '../../../src/lib/auth/testing/sample-policy.ts';
import { hashToken } from '../../../src/lib/auth/token-secret.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { OLDEST_CLUSTER_VERSION } from '../../../src/lib/kernel/cluster/cluster-version.ts';
import { PROPHET_SHARD } from '../../../src/lib/kernel/ids.ts';
import type { PeerRequestInit } from '../../../src/lib/wire/gen/matrixkv/v1/peer_pb.ts';
import { decodeApplyState } from '../../../src/node/core/shard/shard-records.ts';
import { applyStateKey } from '../../../src/node/core/storage/keys.ts';
import { USER_RECORD } from '../../../src/node/prophet/state/policy-records.ts';
import type { TestMember } from './node-cluster.ts';
import { PolicyCluster } from './policy-cluster.ts';

const TOKEN = { user: 'app', description: '', ttlMs: DAY_MS };

function addUser(name: string): PolicyChange {
  return { type: 'grant-roles', user: { name, roles: [] } };
}

function applyStateOf({ disk }: TestMember): ReturnType<typeof decodeApplyState> {
  const key = applyStateKey(PROPHET_SHARD);
  return decodeApplyState(key, must(disk.engine.get(key), 'The node is a Prophet member'));
}

/** Delivers a request to Prophet's leader, in place of n4's next poll. */
async function deliverLate(
  cluster: PolicyCluster,
  late: PeerRequestInit | undefined,
): Promise<void> {
  const { interference, nodes } = cluster;
  let isHandled = false;
  interference.request = (request, from) =>
    from === 'n4' && request.request?.case === 'readPolicy' ? late : request;
  interference.response = (response) => {
    isHandled ||= response.response?.case === 'changePolicy';
    return response;
  };
  await nodes.until(() => isHandled, 'the leader has handled the late request');
  interference.request = (request) => request;
}

test('every node uses a change when the call returns, and keeps it across restarts', async () => {
  const cluster = await PolicyCluster.start();
  for (const [at, change] of SAMPLE_CHANGES.entries()) {
    const result = await cluster.change(`n${(at % 4) + 1}`, change);
    assert.deepEqual(result, { revision: at + 1, pendingNodes: [] });
    assert.deepEqual(cluster.revisions(), Array(4).fill(at + 1));
  }
  for (const name of ['n1', 'n2', 'n3', 'n4']) await cluster.nodes.restart(name);
  await cluster.nodes.run(2000);
  for (const { node } of cluster.nodes.members.values()) {
    const { cutoffs, ...items } = node.policyCache?.policy ?? EMPTY_POLICY;
    assert.deepEqual([items, cutoffs?.length], [SAMPLE_POLICY, 1]);
  }
});

test('concurrent changes through all nodes are each applied once', async () => {
  const cluster = await PolicyCluster.start();
  await cluster.change('n1', addUser('app'));
  const creations = [...cluster.nodes.members.values()].flatMap(({ node, clock }) =>
    [1, 2, 3, 4, 5].map(() =>
      node.policyAdmin.createToken(TOKEN, { deadline: clock.now() + 5000 }),
    ),
  );
  const created = await cluster.nodes.settle(Promise.all(creations));
  const { revision, tokens } = await cluster.read('n4');
  assert.deepEqual([revision, new Set(created.map((token) => token.revision)).size], [21, 20]);
  assert.deepEqual(
    tokens.map(({ hash }) => hash),
    created.map(({ secret }) => hashToken(secret)).sort(),
  );
});

test('a delayed duplicate of a token creation does not undo the revocation', async () => {
  const cluster = await PolicyCluster.start();
  await cluster.change('n4', addUser('app'));
  let duplicate: PeerRequestInit | undefined;
  cluster.interference.request = (request) => {
    if (request.request?.case === 'changePolicy') duplicate ??= request;
    return request;
  };
  const { record } = await cluster.call('n4', (admin, context) =>
    admin.createToken(TOKEN, context),
  );
  await cluster.change('n1', { type: 'delete-token', id: tokenId(record) });
  await deliverLate(cluster, duplicate);
  const { revision, tokens } = await cluster.read('n1');
  assert.deepEqual([revision, tokens], [3, []]);
});

test('a change that timed out has an unknown outcome, and cannot follow a later one', async () => {
  const cluster = await PolicyCluster.start();
  await cluster.change('n4', addUser('app'));
  let delayed: PeerRequestInit | undefined;
  cluster.interference.request = (request, from) => {
    if (from !== 'n4' || request.request?.case !== 'changePolicy') return request;
    delayed = request;
    return undefined;
  };
  await assert.rejects(cluster.change('n4', addUser('app')), { outcome: 'unknown' });
  await cluster.change('n1', { type: 'delete-user', name: 'app' });
  await deliverLate(cluster, delayed);
  const { cutoffs, ...policy } = await cluster.read('n1');
  assert.deepEqual([policy, cutoffs?.length], [{ ...EMPTY_POLICY, revision: 2 }, 1]);
});

test('a deletion succeeds if the leader dies between its commit and its response', async () => {
  const cluster = await PolicyCluster.start();
  await cluster.change('n4', addUser('app'));
  const leader = await cluster.leader();
  cluster.interference.response = (response) => {
    if (response.response?.case !== 'changePolicy' || !cluster.nodes.members.has(leader)) {
      return response;
    }
    queueMicrotask(() => cluster.nodes.kill(leader));
    return undefined;
  };
  const deletion = { type: 'delete-user', name: 'app' } as const;
  assert.deepEqual(await cluster.change('n4', deletion), { revision: 2, pendingNodes: [leader] });
  assert.deepEqual(cluster.revisions(), [2, 2, 2]);
  await assert.rejects(cluster.change('n4', deletion), { code: 'NOT_FOUND' });
});

test('one clock that is far ahead does not remove valid tokens', async () => {
  const cluster = await PolicyCluster.start();
  await cluster.change('n4', addUser('app'));
  await cluster.call('n4', (admin, context) => admin.createToken(TOKEN, context));
  for (const name of ['n4', await cluster.leader()]) {
    const { clock } = cluster.nodes.member(name);
    clock.setWall(100 * DAY_MS);
    await cluster.change('n4', addUser(name));
    clock.setWall(-100 * DAY_MS);
  }
  assert.equal((await cluster.read('n4')).tokens.length, 1);
});

test("a snapshot of Prophet's group carries the policy, including deletions", async () => {
  const replicaLimits = { logEntriesMax: 4 };
  const cluster = await PolicyCluster.start({ configOf: () => ({ replicaLimits }) });
  const { nodes } = cluster;
  await cluster.change('n4', addUser('deleted'));
  const name = (await cluster.leader()) === 'n3' ? 'n2' : 'n3';
  const has = (user: string): boolean =>
    nodes.member(name).disk.engine.get(USER_RECORD.key({ name: user, roles: [] })) !== undefined;
  await nodes.until(() => has('deleted'), 'the member has the first user');
  await nodes.settle(nodes.member(name).node.stop());
  await cluster.change('n4', { type: 'delete-user', name: 'deleted' });
  for (let at = 0; at < 40; at += 1) await cluster.change('n4', addUser(`u${at}`));
  const { truncated } = applyStateOf(nodes.member(await cluster.leader()));
  assert.ok(
    truncated.index > applyStateOf(nodes.member(name)).applied.index + 10,
    'The log was cut',
  );
  await nodes.killAndRestart(name);
  await nodes.until(() => has('u39'), 'the member has the last user');
  assert.deepEqual([has('u0'), has('deleted')], [true, false]);
});

test('a change does not raise the cluster version past a store that is down', async () => {
  const configOf = (name: string) =>
    name === 'n4' ? { supportedVersion: OLDEST_CLUSTER_VERSION } : {};
  const cluster = await PolicyCluster.start({ configOf });
  cluster.nodes.kill('n4');
  await cluster.nodes.run(5000);
  await cluster.change('n1', addUser('app'));
  const { clusterVersion, clusterVersionBlockedBy } = await cluster.nodes.view('n1');
  assert.equal(clusterVersion, OLDEST_CLUSTER_VERSION);
  assert.equal(clusterVersionBlockedBy, 'n4 has not reported its version');
});
