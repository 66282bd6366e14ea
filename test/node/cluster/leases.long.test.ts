// Leases, on complete nodes in simulated time.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LEASE_KEYS_MAX } from '../../../src/lib/api/kv/kv-limits.ts';
import type { LeaseId } from '../../../src/lib/api/kv/lease-id.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import type { Wire } from '../../../src/node/core/transport/wire-port.ts';
import {
  decodeShardCommand,
  routingKeyOf,
} from '../../../src/node/features/kv/state/shard-command.ts';
import { startFeatures, textOf } from './feature-cluster.ts';
import { interceptingWire } from './intercepting-wire.ts';
import type { NodeClusterOptions } from './node-cluster.ts';

const LEASES = 0x12;
const NOT_FOUND = { code: 'NOT_FOUND', outcome: 'not-applied' };

async function start(options: NodeClusterOptions = {}) {
  const features = await startFeatures({}, options);
  const { call } = features;
  const grant = async (name: string, ttlMs: number) =>
    (await call((kv, context) => kv.grant({ name: utf8(name), ttlMs }, context))).id;
  const renew = (lease: LeaseId) => call((kv, context) => kv.renew(lease, context));
  const revoke = (lease: LeaseId) => call((kv, context) => kv.revoke(lease, context));
  const bind = (lease: LeaseId, keys: readonly string[]) => {
    const writes = keys.map(
      (key) => ({ type: 'put', key: utf8(key), value: utf8('x'), lease }) as const,
    );
    return call((kv, context) => kv.batch(writes, context));
  };
  return { ...features, grant, renew, revoke, bind };
}

test('a lease keeps its keys in any shards while it is renewed, and then deletes them', async () => {
  const { cluster, grant, renew, bind, put, get, keys, records, split } = await start();
  const lease = await grant('b\0name', 4000);
  await bind(lease, ['a1', 'c1']);
  await bind(lease, ['c2', 'b1']);
  await put('a2', 'x', { lease });
  await put('c2', 'written again');
  assert.deepEqual(await get('a1'), {
    found: true,
    value: new Uint8Array(utf8('x')),
    version: 2,
    isLeased: true,
  });
  await split('b\0');
  for (let round = 0; round < 3; round += 1) {
    await cluster.run(3000);
    assert.equal((await renew(lease)).ttlMs, 4000);
  }
  await cluster.run(3900);
  assert.deepEqual(await keys(), ['a1', 'a2', 'b1', 'c1', 'c2']);
  await cluster.run(300);
  assert.deepEqual(await keys(), ['c2']);
  await assert.rejects(renew(lease), NOT_FOUND);
  await cluster.run(2000);
  assert.equal(await records(LEASES), 0);
});

test('a revoked lease has no keys, and accepts no more', async () => {
  const { grant, revoke, bind, keys, put } = await start();
  const [lease, other] = [await grant('b', 60_000), await grant('b', 60_000)];
  await bind(lease, ['a', 'b', 'c']);
  await bind(other, ['b']);
  await revoke(lease);
  assert.deepEqual(await keys(), ['b']);
  await revoke(lease);
  await assert.rejects(bind(lease, ['a', 'c']), NOT_FOUND);
  await assert.rejects(put('b2', 'x', { lease }), NOT_FOUND);
  assert.deepEqual(await keys(), ['b']);
});

test('a full lease rejects more keys until some of its keys are gone', async () => {
  const { cluster, grant, revoke, bind, keys } = await start();
  const lease = await grant('b', 60_000);
  await bind(
    lease,
    Array.from({ length: LEASE_KEYS_MAX }, (_, at) => `a${at}`),
  );
  await bind(lease, ['a0']);
  await assert.rejects(bind(lease, ['c']), { code: 'TOO_LARGE', outcome: 'not-applied' });
  await cluster.write('n1', 'a1');
  assert.equal((await bind(lease, ['c'])).applied, true);
  await revoke(lease);
  assert.deepEqual(await keys(), []);
});

test('a new leader gives the holder time to renew', async () => {
  const { cluster, grant, bind, keys, lead } = await start();
  // Each node leads one shard, or Prophet could move the lease's shard a second time.
  await lead('n2', 'a');
  await lead('n1', 'b');
  await lead('n3', 'c');
  const lease = await grant('b', 5000);
  await bind(lease, ['a']);
  await cluster.run(4000);
  await lead('n2', 'b');
  await lead('n1', 'a');
  await cluster.run(2500);
  assert.deepEqual(await keys(), ['a']);
  await cluster.run(1000);
  assert.deepEqual(await keys(), []);
});

test('a shard that does not respond keeps only its own keys of an ended lease', async () => {
  let isDropping = false;
  const wireOf = (wire: Wire) =>
    interceptingWire(wire, (call) => {
      const request = call.request?.request;
      const operation = request?.case === 'shard' ? request.value.operation : undefined;
      const command = operation?.case === 'transact' ? operation.value.command : undefined;
      const sent = command && decodeShardCommand(command);
      const isLost = sent?.type === 'batch' && textOf(routingKeyOf(sent)) === 'a';
      return isDropping && isLost ? [] : [call];
    });
  const { cluster, grant, bind, keys, lead } = await start({ wireOf });
  await lead('n1');
  await lead('n2', 'a');
  const lease = await grant('b', 4000);
  await bind(lease, ['a', ...Array.from({ length: 20 }, (_, at) => `c${at}`)]);
  isDropping = true;
  await cluster.run(6000);
  assert.deepEqual(await keys(), ['a']);
  isDropping = false;
  await cluster.run(15_000);
  assert.deepEqual(await keys(), []);
});
