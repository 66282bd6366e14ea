// What a user can do to the keys of another through a lease. The nodes are complete, and run in
// simulated time.

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { KEY_BYTES_MAX } from '../../../src/lib/api/kv/kv-limits.ts';
import { formatLeaseId, parseLeaseId } from '../../../src/lib/api/kv/lease-id.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import { NodeCluster } from './node-cluster.ts';

const DENIED = { code: 'PERMISSION_DENIED', outcome: 'not-applied' };
const OPTIONS = { ttlMs: 600_000, keepAlive: false };

const auth = { maxAgeMs: 3_600_000 };
const roles = { isProphet: false, isData: false };
const cluster = await NodeCluster.start(4, {
  configOf: (name) => (name === 'n4' ? { auth, roles } : { auth }),
});
const { node, clock } = cluster.member('n1');
const context = () => ({ deadline: clock.now() + 10_000 });
const settle = <Result>(work: Promise<Result>) => cluster.settle(work);
await settle(node.admin.split(utf8('b'), context()));
await cluster.run(5000);

async function connect(name: string, prefixes: readonly string[]) {
  const { policyAdmin } = node;
  const permissions = prefixes.flatMap((prefix) =>
    (['read', 'write'] as const).map((type) => ({ type, prefix: utf8(prefix) })),
  );
  const role = { name, permissions };
  await settle(policyAdmin.change({ type: 'grant-permissions', role }, context()));
  const user = { name, roles: [name] };
  await settle(policyAdmin.change({ type: 'grant-roles', user }, context()));
  const request = { user: name, description: '', ttlMs: 3_600_000 };
  const { secret: token } = await settle(policyAdmin.createToken(request, context()));
  const client = cluster.client(name, ['n4'], {}, { token });
  after(() => settle(client.close()));
  return client;
}

const alice = await connect('alice', ['alice/', 'shared/', 'shared-not/']);
const bob = await connect('bob', ['bob/', 'shared/']);
// A change of the policy does not wait for a node without a role.
await cluster.run(2000);
const exists = async (key: string) => (await settle(node.kv.get(utf8(key), context()))).found;

test('a revocation needs write permission on every key of the lease', async () => {
  for (const granter of [alice, bob]) {
    for (const key of ['alice/secret', 'shared-not/secret']) {
      const { id: lease } = await settle(granter.grant('shared/', OPTIONS));
      await settle(alice.put(key, 'v', { lease }));
      await settle(bob.put('shared/1', 'v', { lease }));
      await assert.rejects(settle(bob.revoke(lease)), DENIED);
      await assert.rejects(settle(bob.revoke(lease)), ({ message }) => !message.includes(key));
      await cluster.run(3000);
      assert.deepEqual([await exists(key), await exists('shared/1')], [true, true]);
      await settle(bob.renew(lease));
      await settle(alice.revoke(lease));
      assert.deepEqual([await exists(key), await exists('shared/1')], [false, false]);
      await settle(bob.revoke(lease));
    }
  }
});

test('a key that has left the lease does not prevent its revocation', async () => {
  const { id: lease } = await settle(bob.grant('shared/', OPTIONS));
  for (const key of ['alice/rewritten', 'alice/deleted'])
    await settle(alice.put(key, 'v', { lease }));
  await settle(bob.put('bob/1', 'v', { lease }));
  await settle(alice.put('alice/rewritten', 'permanent'));
  await assert.rejects(settle(bob.revoke(lease)), DENIED);
  await settle(alice.delete('alice/deleted'));
  await settle(bob.revoke(lease));
  assert.deepEqual([await exists('alice/rewritten'), await exists('bob/1')], [true, false]);
});

test('a put and a revocation that race never both succeed', async () => {
  const winners = new Set<string>();
  // The first key is in another shard than the lease.
  for (const prefix of ['alice/', 'shared-not/']) {
    for (let offsetMs = -4; offsetMs <= 16; offsetMs += 0.5) {
      const key = `${prefix}${offsetMs}`;
      const { id: lease } = await settle(alice.grant('shared/', OPTIONS));
      const [put, revoke] = await settle(
        Promise.allSettled([
          sleep(clock, 4).then(() => alice.put(key, 'v', { lease })),
          sleep(clock, 4 + offsetMs).then(() => bob.revoke(lease)),
        ]),
      );
      assert.notEqual(put.status, revoke.status, key);
      assert.equal(await exists(key), put.status === 'fulfilled', key);
      winners.add(`${prefix} ${put.status}`);
    }
  }
  assert.equal(winners.size, 4);
});

test('the id of a lease does not follow from its name and version', async () => {
  const { id: lease } = await settle(alice.grant('shared/', OPTIONS));
  await settle(alice.put('shared/2', 'v', { lease }));
  const { version } = parseLeaseId(lease);
  const own = parseLeaseId((await settle(bob.grant('shared/', OPTIONS))).id);
  for (const name of [utf8('shared/'), own.name]) {
    const guess = formatLeaseId({ name, version });
    await assert.rejects(settle(bob.renew(guess)), { code: 'NOT_FOUND' });
    await assert.rejects(settle(bob.put('bob/2', 'v', { lease: guess })), { code: 'NOT_FOUND' });
    await settle(bob.revoke(guess));
  }
  assert.equal(await exists('shared/2'), true);
});

test('an id is useless without write permission on the name, and a denial omits its secret', async () => {
  const { id: lease } = await settle(alice.grant('alice/', OPTIONS));
  const denied = { ...DENIED, message: /leases named "alice\/":/ };
  await assert.rejects(settle(bob.renew(lease)), denied);
  await assert.rejects(settle(bob.revoke(lease)), denied);
  await assert.rejects(settle(bob.put('bob/3', 'v', { lease })), denied);
  const transaction = bob.transaction((tx) => tx.put('bob/3', 'v', { lease }));
  await assert.rejects(settle(transaction), denied);
});

test('a lease can have the longest name', async () => {
  const lease = await settle(bob.grant('bob/'.padEnd(KEY_BYTES_MAX, 'x'), OPTIONS));
  await settle(bob.put('bob/4', 'v', { lease }));
  await settle(lease.revoke());
  assert.equal(await exists('bob/4'), false);
});
