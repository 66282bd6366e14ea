import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isEmptyRange, type KeyRange, utf8 } from '../../../../lib/kernel/bytes.ts';
import { NOOP_OBSERVER } from '../../../../lib/kernel/observer.ts';
import { WHOLE_SHARD } from '../../../features/kv/testing/machine-harness.ts';
import { NO_KEYS, type ShardMeta } from '../../shard/model/shard-meta.ts';
import { putMeta } from '../../shard/shard-records.ts';
import type { WriteOperation } from '../../storage/engine.ts';
import { metaCopyKey, metaKey, quarantineKey } from '../../storage/keys.ts';
import { OverlayBatch } from '../../storage/overlay-batch.ts';
import { MemoryEngine } from '../../storage/testing/memory-engine.ts';
import { Quarantine, storedReplica } from './quarantine.ts';
import { ReplicaHost } from './replica-host.ts';

const WIDE: ShardMeta = { ...WHOLE_SHARD, id: 9, start: utf8('b'), end: utf8('x') };
const NARROW: ShardMeta = { ...WIDE, start: utf8('m') };

function range(start: string, end: string): KeyRange {
  return { start: utf8(start), end: utf8(end) };
}

async function put(engine: MemoryEngine, key: Uint8Array, value: string): Promise<void> {
  await engine.write([{ type: 'put', key, value: utf8(value) }]);
}

function quarantineOn(engine: MemoryEngine): { quarantine: Quarantine; host: ReplicaHost } {
  const host = new ReplicaHost();
  const quarantine = new Quarantine({
    engine,
    host,
    observer: NOOP_OBSERVER,
    submit: (operations: readonly WriteOperation[]) => engine.write(operations),
    shardChanged: () => {},
    failed: (error) => assert.fail(String(error)),
  });
  return { quarantine, host };
}

test('a replica that is applying a snapshot also claims its previous range', async () => {
  const engine = new MemoryEngine();
  const batch = new OverlayBatch(engine);
  const replica = { replicaId: 7, minReplicaId: 7, replaced: WIDE };
  putMeta(batch, { state: 'applying', meta: NARROW, ...replica });
  await engine.write(batch.operations());
  const stored = storedReplica(engine, 9, 'a flipped bit');
  assert.equal(stored.replicaId, 7);
  assert.equal(Buffer.from(stored.meta.start).toString(), 'b');
  assert.equal(Buffer.from(stored.meta.end).toString(), 'x');
});

test('a quarantine survives a restart with its replica id, epoch, range and reason', async () => {
  const engine = new MemoryEngine();
  quarantineOn(engine).quarantine.add({ meta: WIDE, replicaId: 7, reason: 'a flipped bit' });
  await new Promise(setImmediate);
  const { quarantine, host } = quarantineOn(engine);
  await quarantine.load();
  const [replica] = quarantine.all();
  assert.equal(replica?.replicaId, 7);
  assert.equal(replica.reason, 'a flipped bit');
  assert.deepEqual(replica.meta.epoch, WIDE.epoch);
  assert.match(host.conflict(1, NARROW) ?? '', /shard 9 claims the range/);
});

test('a corrupt quarantine record still keeps its shard quarantined', async () => {
  const engine = new MemoryEngine();
  await put(engine, quarantineKey(9), 'no record');
  for (const known of [true, false]) {
    if (known) {
      const batch = new OverlayBatch(engine);
      putMeta(batch, { state: 'normal', meta: WIDE, replicaId: 7, minReplicaId: 7 });
      await engine.write(batch.operations());
    } else {
      for (const key of [metaKey(9), metaCopyKey(9)]) await put(engine, key, 'no record');
    }
    const { quarantine, host } = quarantineOn(engine);
    await quarantine.load();
    assert.equal(quarantine.get(9)?.replicaId, known ? 7 : 0);
    // Whoever may hold any key keeps everybody else away.
    const elsewhere = { start: utf8('y'), end: utf8('z') };
    assert.equal(host.conflict(1, elsewhere) !== undefined, !known);
  }
});

test('a replica with a lost range claims all it may hold, whatever range a peer reports', async () => {
  const heldAfter = async (named: ShardMeta, neighbour: KeyRange): Promise<string> => {
    const engine = new MemoryEngine();
    const { quarantine, host } = quarantineOn(engine);
    host.filling(1, neighbour);
    host.filling(2, range('x', ''));
    host.claim(3, 'quarantine', range('', 'a'));
    quarantine.add(storedReplica(engine, 9, 'a flipped bit'));
    await new Promise(setImmediate);
    quarantine.identify(9, { meta: named, replicaId: 7 });
    const held = quarantine.get(9)?.meta ?? assert.fail('It stays out of service');
    return isEmptyRange(held) ? 'nothing' : `${Buffer.from(held.start)}-${Buffer.from(held.end)}`;
  };
  assert.equal(await heldAfter(NARROW, range('a', 'b')), 'b-x', 'The sender has seen more splits');
  assert.equal(await heldAfter(WIDE, range('b', 'm')), 'm-x', 'The sender has seen fewer');
  assert.equal(await heldAfter(NARROW, NO_KEYS), 'a-x');
  assert.equal(await heldAfter(WIDE, WIDE), 'nothing');
});
