import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY } from '../../../lib/kernel/bytes.ts';
import {
  SUPPORTED_CLUSTER_VERSION as NEW,
  OLDEST_CLUSTER_VERSION as OLD,
} from '../../../lib/kernel/cluster/cluster-version.ts';
import { NO_ID } from '../../../lib/kernel/ids.ts';
import { SeededRandom } from '../../../lib/kernel/random.ts';
import { CorruptRecordError, checksummedRecord } from '../../core/storage/checksum.ts';
import { identKey } from '../../core/storage/keys.ts';
import { lossRecord } from '../../core/storage/loss-record.ts';
import { MemoryEngine, MemoryState } from '../../core/storage/testing/memory-engine.ts';
import { decodeIdent, encodeIdent, openIdent } from './ident.ts';

function owner(seed = 1, names: { clusterId?: string; name?: string } = {}) {
  return { clusterId: 'one', name: 'a', ...names, random: new SeededRandom(seed) };
}

async function contentOf(engine: MemoryEngine): Promise<string> {
  const page = await engine.scan({ start: EMPTY, end: EMPTY, limit: 1000, bytesMax: 1e9 });
  return page.entries.map(({ key, value }) => `${key}=${value}`).join(';');
}

test('a new directory gets a nonce, its first incarnation and no store id', async () => {
  const ident = await openIdent(new MemoryEngine(), owner());
  assert.equal(ident.storeId, NO_ID);
  assert.ok(ident.incarnation > 0);
  assert.deepEqual(ident.earlier, []);
  assert.equal(ident.nonce.length, 16);
});

test('each start gets a higher incarnation, and keeps the nonce and store id', async () => {
  const state = new MemoryState();
  const first = await openIdent(new MemoryEngine({ state }), owner());
  const named = new MemoryEngine({ state });
  await named.write([
    { type: 'put', key: identKey(), value: encodeIdent({ ...first, storeId: 42 }) },
  ]);
  const second = await openIdent(new MemoryEngine({ state }), owner(2));
  const { incarnation, earlier, ...kept } = second;
  assert.deepEqual(kept, {
    clusterId: 'one',
    name: 'a',
    nonce: first.nonce,
    storeId: 42,
    facts: first.facts,
  });
  assert.ok(incarnation > first.incarnation);
  assert.deepEqual(earlier, [first.incarnation]);
});

test('a start after the disk lost writes gets a higher incarnation than any lost start', async () => {
  const state = new MemoryState();
  await openIdent(new MemoryEngine({ state }), owner());
  const forgotten = state.clone();
  for (let start = 0; start < 3; start += 1) {
    await openIdent(new MemoryEngine({ state: forgotten }), owner());
  }
  const { incarnation } = await openIdent(new MemoryEngine({ state: forgotten }), owner());
  await new MemoryEngine({ state }).write([lossRecord({ reason: 'a cut', before: NO_ID })]);
  const after = await openIdent(new MemoryEngine({ state }), owner());
  assert.ok(after.incarnation > incarnation);
});

test('lesson 12: a node that lost its disk gets a new identity, even with the same name and address', async () => {
  const before = await openIdent(new MemoryEngine(), owner(1));
  const after = await openIdent(new MemoryEngine(), owner(2));
  assert.equal(after.storeId, NO_ID);
  assert.notDeepEqual(after.nonce, before.nonce);
});

test('lesson 12: the directory of another cluster or node is rejected before anything is written', async () => {
  for (const wrong of [{ clusterId: 'two' }, { name: 'b' }]) {
    const engine = new MemoryEngine();
    await openIdent(engine, owner());
    const before = await contentOf(engine);
    await assert.rejects(openIdent(engine, owner(2, wrong)), { fault: 'foreign' });
    assert.equal(await contentOf(engine), before);
  }
});

test('a corrupt identity, or one from a newer release, is rejected and left unchanged', async () => {
  const engine = new MemoryEngine();
  await openIdent(engine, owner());
  const value = engine.get(identKey()) ?? EMPTY;
  for (let at = 0; at < value.length; at += 1) {
    const damaged = Uint8Array.from(value);
    damaged[at] = (damaged[at] ?? 0) ^ 1;
    await engine.write([{ type: 'put', key: identKey(), value: damaged }]);
    const before = await contentOf(engine);
    await assert.rejects(openIdent(engine, owner()), `byte ${at}`);
    assert.equal(await contentOf(engine), before);
  }
});

test('an undecodable identity with a valid checksum is reported as corrupt', () => {
  const record = checksummedRecord(1, identKey(), Uint8Array.of(0, 0, 0, 9));
  assert.throws(() => decodeIdent(record), CorruptRecordError);
});

test('lesson 17: a directory that a recovery left behind never starts as a node of the recovered cluster', async () => {
  const engine = new MemoryEngine();
  await openIdent(engine, owner());
  const before = await contentOf(engine);
  const recovered = owner(2, { clusterId: 'one-recovered-1' });
  await assert.rejects(openIdent(engine, recovered), { code: 'LEFT_BEHIND' });
  assert.equal(await contentOf(engine), before);
});

test('opening a recovered directory with the old cluster id reports the new id', async () => {
  const engine = new MemoryEngine();
  await openIdent(engine, owner(1, { clusterId: 'one-recovered-2' }));
  await assert.rejects(openIdent(engine, owner()), /--cluster-id one-recovered-2/);
});

test('a directory stores the cluster version, which a release must support', async () => {
  const engine = new MemoryEngine();
  const first = await openIdent(engine, owner());
  const member = { replicaId: 9, name: 'a', address: 'a:1', nonce: first.nonce, isLeaving: false };
  const facts = {
    clusterVersion: NEW,
    membership: { revision: 4, members: [member], founders: [{ name: 'f', address: 'f:1' }] },
  };
  const value = encodeIdent({ ...first, facts });
  await engine.write([{ type: 'put', key: identKey(), value }]);
  await assert.rejects(openIdent(engine, { ...owner(), supportedVersion: OLD }), /has version 18/);
  assert.deepEqual((await openIdent(engine, owner())).facts, facts);
});

test('a start writes the oldest version over a lower one, which keeps older releases out', async () => {
  const engine = new MemoryEngine();
  const first = await openIdent(engine, owner());
  const value = encodeIdent({ ...first, facts: { clusterVersion: 14, membership: undefined } });
  await engine.write([{ type: 'put', key: identKey(), value }]);
  const second = await openIdent(engine, owner());
  const facts = { clusterVersion: OLD, membership: undefined };
  assert.deepEqual(engine.get(identKey()), encodeIdent({ ...second, facts }));
});
