// The permissions for a keyspace end with it, and never reach the next keyspace of its name.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Permission } from '../../../src/lib/auth/policy.ts';
import { PolicyIndex } from '../../../src/lib/auth/policy-index.ts';
import type { PolicyChange } from '../../../src/lib/auth/policy-service.ts';
import { MemoryStore } from '../../../src/lib/backup/testing/memory-store.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import {
  CUTOFF_VERSION,
  POLICY_FENCE_VERSION,
} from '../../../src/lib/kernel/cluster/cluster-version.ts';
import { KV, Watch } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { CallOpener } from '../../../src/node/features/etcd/server/open-call.ts';
import { tappedWire } from '../../fuzz/tapped-wire.ts';
import { startBackups } from './keyspace-backup-cluster.ts';
import { ALL } from './keyspace-cluster.ts';

const K: Permission = { type: 'keyspace', name: 'k' };
const OTHER: Permission = { type: 'keyspace', name: 'other' };
const HOUR_MS = 3_600_000;
const START = Date.UTC(2027, 0, 1);

async function start({
  store = new MemoryStore({ wallNow: () => START }),
  wallTime = START,
  config = {},
} = {}) {
  /** The nodes whose reads of the policy are lost. */
  const stale = new Set<string>();
  const world = await startBackups(
    { store, wallTime },
    { auth: { maxAgeMs: HOUR_MS }, tlsMode: 'require', ...config },
    {
      wireOf: (wire, name) =>
        tappedWire(wire, {
          response: (frame) => frame,
          request: (frame) => ({
            ...frame,
            calls: frame.calls?.filter(
              ({ request }) => !stale.has(name) || request?.request?.case !== 'readPolicy',
            ),
          }),
        }),
    },
  );
  const { cluster, limit } = world;
  const { policyAdmin } = cluster.member('n4').node;
  const change = (one: PolicyChange) => cluster.settle(policyAdmin.change(one, limit()));
  const addUser = async (name: string, ...permissions: Permission[]) => {
    await change({ type: 'grant-permissions', role: { name, permissions } });
    await change({ type: 'grant-roles', user: { name, roles: [name] } });
    const request = { user: name, description: '', ttlMs: 1e6 * HOUR_MS };
    return (await cluster.settle(policyAdmin.createToken(request, limit()))).secret;
  };
  const roles = async () => (await cluster.settle(policyAdmin.read(limit()))).roles;
  /** What the servers make of a call with this token. */
  const open = (token: string, node: string) => {
    const { clock, node: member } = cluster.member(node);
    const opener = new CallOpener({ clock, access: member.access, auth: member.etcd.auth });
    const [socket, headers] = [{ encrypted: true }, { token, 'matrixkv-keyspace': 'k' }];
    const credential = opener.credentialOf(socket, headers);
    const { identity, authorize } = opener.open({ socket, headers, credential });
    authorize();
    return { node, identity, authorize, credential };
  };
  return { ...world, store, stale, change, addUser, roles, open };
}

for (const supportedVersion of [POLICY_FENCE_VERSION - 1, POLICY_FENCE_VERSION]) {
  test(`a delete removes the keyspace's permissions at cluster version ${supportedVersion}`, async () => {
    const world = await start({ config: { supportedVersion } });
    await world.create('k');
    const [only, both] = [await world.addUser('only', K), await world.addUser('both', K, OTHER)];
    await world.change({ type: 'grant-permissions', role: { name: 'team', permissions: [K] } });
    await world.remove('k');
    await world.create('k');
    assert.deepEqual(await world.roles(), [
      { name: 'both', permissions: [OTHER] },
      { name: 'team', permissions: [] },
    ]);
    // The next tenant gets a user of the same name.
    await world.put('key', 'value', world.open(await world.addUser('only', K), 'n1'));
    for (const node of ['n1', 'n2', 'n3', 'n4']) {
      assert.throws(() => world.open(only, node), { code: 'UNAUTHENTICATED' });
      assert.throws(() => world.open(both, node), { code: 'PERMISSION_DENIED' });
      const index = new PolicyIndex(
        must(world.cluster.member(node).node.policyCache?.policy, 'Loaded'),
      );
      const hasCutoff = ['only', 'both'].map((user) => index.cutoffOf(user) > 0);
      assert.deepEqual(hasCutoff, [supportedVersion >= CUTOFF_VERSION, false]);
    }
    assert.equal((await world.status()).auth, undefined);
  });
}

test('a discard and a replacement keep the permissions', async () => {
  const world = await start();
  const { admin } = world;
  await world.addUser('app', K);
  const load = { name: 'k', source: 's', revision: 1 };
  await world.create('k', { from: load });
  await admin((keyspaces, limit) => keyspaces.discard(load, limit));
  await world.create('k');
  await world.create('k', { from: load, replace: true });
  await admin((keyspaces, limit) => keyspaces.open(load, limit));
  assert.deepEqual(await world.roles(), [{ name: 'app', permissions: [K] }]);
});

test('a node with an outdated policy does not serve the next keyspace of a name', async () => {
  const world = await start();
  const { cluster, stale, call } = world;
  const leader = (await cluster.view('n4')).prophet.leader;
  const nodes = ['n1', 'n2', 'n3', 'n4'].filter((name) => name !== leader);
  await world.create('k');
  const token = await world.addUser('old', K, OTHER);
  for (const node of nodes) await world.put('key', 'old', world.open(token, node));
  for (const node of nodes) stale.add(node);
  await world.admin((keyspaces, limit) => keyspaces.delete('k', limit), leader);
  await world.create('k');
  const revision = await world.put('key', 'secret', { identity: undefined });

  const admitted = nodes.map((node) => world.open(token, node));
  const outdated = { code: 'UNAVAILABLE', message: /access policy is older/ };
  const name = 'k';
  for (const old of admitted) {
    await assert.rejects(world.pairs(old), outdated);
    await assert.rejects(world.put('key', 'forged', old), outdated);
    await assert.rejects(
      call(KV.methods.range, { key: utf8('key'), serializable: true }, old),
      outdated,
    );
    const { node, clock } = cluster.member(old.node);
    const { keyspaces, changes } = node.etcd;
    const isTenantAllowed = () => old.credential.mayUseKeyspace(name);
    const limit = () => ({ deadline: clock.now() + 30_000, isTenantAllowed });
    const from = { revision, subRevision: 0 };
    const reads: (() => Promise<unknown>)[] = [
      () => keyspaces.status(name, limit()),
      () => keyspaces.users(name, limit()),
      () => keyspaces.read({ name, after: { revision, lastKey: utf8('a') } }, limit()),
      () => changes.read({ name, from, lastRevision: revision }, limit()),
    ];
    for (const read of reads) await assert.rejects(cluster.settle(read()), outdated);
  }
  const watchers = admitted.map((old) => world.stream(Watch.methods.watch, old));
  const value = { ...ALL, startRevision: revision };
  for (const { send } of watchers) send({ requestUnion: { case: 'createRequest', value } });
  await cluster.run(1000);

  stale.clear();
  for (const old of admitted)
    await assert.rejects(world.pairs(old), { failure: 'permissionDenied' });
  for (const { ended, responses } of watchers) {
    await assert.rejects(cluster.settle(ended), { code: 'PERMISSION_DENIED' });
    assert.deepEqual(responses, []);
  }
  const next = await world.addUser('next', K);
  for (const node of nodes)
    assert.deepEqual(await world.pairs(world.open(next, node)), ['key=secret']);
});

test("the restore of a cluster leaves out the permissions for a name's earlier keyspace", async () => {
  const world = await start();
  for (const name of ['k', 'other']) await world.create(name);
  await world.addUser('old', K, OTHER);
  await world.backUpOnly(['k', 'other']);
  await world.backUp();
  await world.remove('k');
  await world.create('k');
  await world.put('key', 'secret');
  await world.cluster.run(2000);
  await world.backUpOnly(['k', 'other']);
  const target = await start({ store: world.store, wallTime: START + HOUR_MS });
  await target.restore();
  assert.deepEqual(await target.pairs(), ['key=secret']);
  assert.deepEqual(await target.roles(), [{ name: 'old', permissions: [OTHER] }]);
});
