// What a user can do to others through snapshots, holds and range checks, on a whole node.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClientSocket } from '../../../src/lib/auth/caller.ts';
import type { Permission } from '../../../src/lib/auth/policy.ts';
import { prefixEnd, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { authorizedKv } from '../../../src/node/features/kv/server/authorized-kv.ts';
import { NodeCluster } from './node-cluster.ts';

const DENIED = { code: 'PERMISSION_DENIED' };
const SOCKET: ClientSocket = { encrypted: true };
const [a, b] = [utf8('a'), utf8('b')];

const cluster = await NodeCluster.start(1, { configOf: () => ({ auth: { maxAgeMs: 3_600_000 } }) });
await cluster.run(2000);
const { node, clock } = cluster.member('n1');
const kv = authorizedKv(node.kv, { access: node.access, clock });
const settle = <Result>(work: Promise<Result>) => cluster.settle(work);
const scanOf = (start: Uint8Array) => ({
  start,
  end: prefixEnd(start),
  limit: 9,
  reverse: false,
  keysOnly: false,
});

async function contextOf(name: string, ...permissions: Permission[]) {
  const { policyAdmin } = node;
  const call = { deadline: clock.now() + 60_000 };
  await settle(
    policyAdmin.change({ type: 'grant-permissions', role: { name, permissions } }, call),
  );
  await settle(policyAdmin.change({ type: 'grant-roles', user: { name, roles: [name] } }, call));
  const request = { user: name, description: '', ttlMs: 3_600_000 };
  const { secret } = await settle(policyAdmin.createToken(request, call));
  return { ...call, credential: node.access.connect(SOCKET).credentialOf(`Bearer ${secret}`) };
}

const owner = await contextOf(
  'owner',
  { type: 'read', prefix: utf8('') },
  { type: 'write', prefix: a },
);
const reader = await contextOf('reader', { type: 'read', prefix: a }, { type: 'write', prefix: b });

test("another user's snapshot shows only the keys that the caller may read", async () => {
  const snapshot = await settle(kv.openSnapshot(scanOf(utf8('')), owner));
  const read = (more: object) =>
    settle(kv.read({ keys: [a], ranges: [], snapshot, ...more }, reader));
  await read({ ranges: [scanOf(a)] });
  await assert.rejects(read({ keys: [a, b] }), DENIED);
  await assert.rejects(read({ ranges: [scanOf(a), scanOf(b)] }), DENIED);
});

test('a user with all snapshots leaves some to another user', async () => {
  const open = (context: typeof owner) => settle(kv.openSnapshot(scanOf(a), context));
  const tokens: string[] = [];
  await assert.rejects(async () => {
    for (;;) tokens.push(await open(reader));
  }, /64 open snapshots, and no room for another of user reader/);
  tokens.push(await open(owner));
  for (const token of tokens) await settle(kv.closeSnapshot(token, reader));
  await settle(kv.closeSnapshot(await open(reader), reader));
});

test('only a user who may write the keys can keep holds on them', async () => {
  for (const context of [reader, owner]) {
    for (const selection of [{ keys: [a] }, { ranges: [scanOf(a)] }]) {
      const request = { keys: [], ranges: [], ...selection, keepHolds: true, startedAt: 1 };
      const { startedAt } = await settle(kv.read(request, context));
      const before = clock.now();
      await settle(kv.put({ key: a, value: a }, owner));
      assert.equal(clock.now() - before > 100, context === owner);
      assert.equal(startedAt !== undefined, context === owner);
    }
  }
});

test('a range check needs the permission to read its range', async () => {
  const ranges = [{ type: 'check-range', ...scanOf(b), digest: new Uint8Array(32) } as const];
  const writes = [{ type: 'delete', key: b } as const];
  await assert.rejects(settle(kv.commit({ writes, ranges }, reader)), DENIED);
});
