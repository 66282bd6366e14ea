import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { decodeHardState } from '../../../src/node/core/shard/shard-records.ts';
import {
  applyStateKey,
  dataKey,
  garbageKey,
  hardStateKey,
  machineStateKey,
  metaCopyKey,
  metaKey,
  quarantineKey,
  quarantinesRange,
  sessionKey,
  stagingHeaderKey,
  stagingKey,
} from '../../../src/node/core/storage/keys.ts';
import { envelope, shardMeta } from './hand-made.ts';
import { startSplit } from './kv-store.ts';
import { StoreCluster, type TestNode } from './store-cluster.ts';

const SESSION = sessionKey(1, Buffer.alloc(16, 7));
const LEFT = shardMeta(1, ['10@1', '11@2', '12@3'], { end: 'm' });
const RIGHT = shardMeta(2, ['20@1', '21@2', '22@3'], { start: 'm' });

/** What may befall a snapshot that is accepted, between its staging and its installation. */
const SPOILT_STAGINGS: Readonly<Record<string, (cluster: StoreCluster) => Promise<void>>> = {
  'a damaged chunk': (cluster) => cluster.flip(4, stagingKey(1, 0)),
  'a lost chunk': (cluster) => cluster.lose(4, stagingKey(1, 0)),
  'a damaged header': (cluster) => cluster.flip(4, stagingHeaderKey(1)),
  'a lost header': (cluster) => cluster.lose(4, stagingHeaderKey(1)),
};

/**
 * Three stores with two shards, `a` to `c` in the left one and `x` in the right one. They were
 * started again since these were written: no cache hides what is damaged on the disk.
 */
async function twoShards(): Promise<StoreCluster> {
  const cluster = new StoreCluster();
  for (const storeId of [1, 2, 3]) await cluster.add(storeId);
  for (const { store } of cluster.nodes.values()) {
    await cluster.settle(store.createInitial(LEFT));
    await cluster.settle(store.createInitial(RIGHT));
  }
  await cluster.fill(['a', 'b', 'c'], 'old');
  await cluster.fill(['x'], 'old');
  await cluster.flushed();
  for (const storeId of [1, 2, 3]) {
    cluster.kill(storeId);
    await cluster.add(storeId);
  }
  for (const shardId of [1, 2]) await cluster.leaderOf(shardId);
  await cluster.run(1000);
  return cluster;
}

function followersOf(cluster: StoreCluster, shardId: number): TestNode[] {
  return [...cluster.nodes.values()].filter(
    ({ store }) => store.shard(shardId)?.isLeader === false,
  );
}

function followerOf(cluster: StoreCluster, shardId: number): TestNode {
  return followersOf(cluster, shardId)[0] ?? assert.fail('There is a follower');
}

function isOut(node: TestNode | undefined, shardId: number): boolean {
  return node?.store.isQuarantined(shardId) === true;
}

function data(key: string): Uint8Array {
  return dataKey(Buffer.from(key));
}

/** The other shard, and the other replicas of this one, serve on. */
async function restServes(cluster: StoreCluster, damaged: number): Promise<void> {
  await cluster.put('b', 'new');
  await cluster.put('x', 'new');
  assert.equal(await cluster.get('b'), 'new');
  assert.equal(await cluster.get('x'), 'new');
  const { store } = cluster.nodes.get(damaged) ?? assert.fail('The store runs');
  assert.equal(store.shard(1), undefined);
  assert.notEqual(store.shard(2), undefined);
  assert.deepEqual(cluster.failures, []);
}

function endOf(promise: Promise<unknown>): Promise<string> {
  return promise.then(
    () => 'done',
    (error: unknown) => (error instanceof MatrixError ? `${error.code} ${error.outcome}` : 'bug'),
  );
}

test('lesson 23: a follower that applies a write to a corrupt value quarantines only that replica', async () => {
  const cluster = await twoShards();
  const node = followerOf(cluster, 1);
  await cluster.flip(node.storeId, data('a'));
  assert.equal(isOut(node, 1), false, 'Nobody has read it yet');
  assert.equal((await cluster.put('a', 'new')).applied, true);
  await cluster.until(() => isOut(node, 1), 'the damage is noticed');
  assert.equal(await cluster.get('a'), 'new');
  await restServes(cluster, node.storeId);
});

test('lesson 23: a leader that applies a write to a corrupt value transfers its leadership, and reports an unknown outcome', async () => {
  const cluster = await twoShards();
  const { node } = await cluster.leaderOf(1);
  await cluster.flip(node.storeId, data('a'));
  const begun = cluster.scheduler.now();
  const command = cluster.command('a', 'new', 1);
  const written = node.kv.writes.write({ shardId: 1, command }, node.clock.now() + 10_000);
  assert.equal(await cluster.settle(endOf(written)), 'OUTCOME_UNKNOWN unknown');
  assert.ok(isOut(node, 1));
  // It was in the log of a majority, so that the next leader has it.
  assert.equal(await cluster.get('a'), 'new');
  assert.ok(cluster.scheduler.now() - begun < 500, 'The transferee need not wait for a timeout');
  await restServes(cluster, node.storeId);
});

test('lesson 23: a quarantine is persisted after the turn that found the corruption has ended', async () => {
  const cluster = await twoShards();
  const node = followerOf(cluster, 1);
  await cluster.flip(node.storeId, data('a'));
  // The other shard has something to write in the same turn.
  cluster.fate = ({ storeId }) => (storeId === node.storeId ? 'hang' : 'done');
  await cluster.put('x', 'first');
  await cluster.until(() => node.disk.isHanging, 'its disk hangs');
  await cluster.put('a', 'new');
  await cluster.put('x', 'new');
  await cluster.run(300);
  cluster.fate = () => 'done';
  node.disk.release();
  await cluster.until(() => isOut(node, 1), 'the damage is noticed');
  await cluster.run(100);
  await restServes(cluster, node.storeId);
  const records = await node.engine.scan({ ...quarantinesRange(), limit: 1, bytesMax: 1e6 });
  assert.equal(records.entries.length, 1);
});

test('lesson 23: a turn that finds corruption writes nothing to disk, not even a split', async () => {
  const cluster = await twoShards();
  const node = followerOf(cluster, 1);
  await cluster.flip(node.storeId, data('c'));
  cluster.allow = ({ from, to }) => ![from.storeId, to.storeId].includes(node.storeId);
  await cluster.put('a', 'new');
  const leader = await cluster.leaderOf(1);
  const keys = [Buffer.from('b')];
  startSplit(leader.node, keys);
  await cluster.until(() => leader.node.store.shards().length === 3, 'the others have split');
  await cluster.put('c', 'new');
  await cluster.run(1000);
  const before = await cluster.diskOf(node.storeId);
  // Everything that was missed comes in one message: data, split, and the write that meets damage.
  let appends = 0;
  cluster.allow = ({ shardId, to, message }) => {
    if (to.storeId !== node.storeId) return true;
    if (message.type === 'append' && message.entries.length > 0) appends += 1;
    return shardId === 1;
  };
  await cluster.until(() => isOut(node, 1), 'the damage is noticed');
  await cluster.run(1000);
  assert.equal(appends, 1);
  const after = await cluster.diskOf(node.storeId);
  const changed = after.split('\n').filter((line) => !before.includes(line));
  assert.deepEqual(
    changed.map((line) => line.split('=')[0]),
    ['060000000000000001'],
    'Only the quarantine is new on the disk',
  );
  assert.deepEqual(
    node.store.shards().map(({ meta }) => meta.id),
    [2],
  );
  cluster.allow = () => true;
  await restServes(cluster, node.storeId);
  // Once the damaged one is replaced, nothing of that turn keeps the new shard away.
  await cluster.changeMembers(1, { type: 'remove', replicaId: 9 + node.storeId });
  await cluster.run(1000);
  node.store.acceptProof(cluster.leader(1)?.shard.meta ?? assert.fail('Somebody leads'));
  const created = leader.node.store.shards()[0]?.meta.id ?? 0;
  await cluster.until(() => node.store.shard(created)?.keys === 1, 'the new shard comes here');
});

test('lesson 23: a read of a corrupt value fails, and another replica soon serves it', async () => {
  for (const kind of ['get', 'scan'] as const) {
    const cluster = await twoShards();
    const { node } = await cluster.leaderOf(1);
    await cluster.flip(node.storeId, data('b'));
    assert.equal(await cluster.get('a'), 'old', 'Intact values are served');
    const deadline = node.clock.now() + 10_000;
    const [key, start, end] = [Buffer.from('b'), Buffer.from('a'), Buffer.from('m')];
    const scan = { start, end, limit: 10, reverse: false, keysOnly: false };
    const begun = cluster.scheduler.now();
    const read: Promise<unknown> =
      kind === 'get'
        ? node.kv.reads.get({ shardId: 1, generation: 1, key }, deadline)
        : node.kv.reads.scan({ shardId: 1, generation: 1, scan }, deadline);
    assert.equal(await cluster.settle(endOf(read)), 'SHARD_NOT_FOUND not-applied');
    assert.equal(await cluster.get('b'), 'old');
    assert.ok(cluster.scheduler.now() - begun < 500, kind);
    await restServes(cluster, node.storeId);
  }
});

test('a scan quarantines no replica for a record that was overwritten meanwhile', async () => {
  const cluster = await twoShards();
  const { node } = await cluster.leaderOf(1);
  const key = data('b');
  const value = node.engine.get(key) ?? assert.fail('There is a record');
  await cluster.flip(node.storeId, key);
  const [start, end] = [Buffer.from('a'), Buffer.from('m')];
  const scan = { start, end, limit: 10, reverse: false, keysOnly: false };
  const deadline = node.clock.now() + 10_000;
  const engineScan = node.engine.scan.bind(node.engine);
  // The page is read, and before it is looked at, the disk is whole again.
  node.engine.scan = async (options) => {
    const page = await engineScan(options);
    if (options.snapshot !== undefined)
      await node.store.writeDurably([{ type: 'put', key, value }]);
    return page;
  };
  const read = endOf(node.kv.reads.scan({ shardId: 1, generation: 1, scan }, deadline));
  assert.equal(await cluster.settle(read), 'SHARD_NOT_FOUND not-applied');
  assert.equal(isOut(node, 1), false);
  assert.equal(await cluster.get('b'), 'old');
});

test('lesson 23: a leader that finds corruption while it searches for a split key does not split', async () => {
  const cluster = await twoShards();
  const { node } = await cluster.leaderOf(1);
  await cluster.flip(node.storeId, data('b'));
  const keys = [Buffer.from('b')];
  startSplit(node, keys);
  await cluster.until(() => isOut(node, 1), 'the damage is noticed');
  await restServes(cluster, node.storeId);
  assert.equal((await cluster.leaderOf(1)).shard.meta.epoch.generation, 1);
});

test('lesson 23: a snapshot spreads no corruption to other stores', async () => {
  for (const key of [data('b'), SESSION, machineStateKey(1)]) {
    const cluster = await twoShards();
    await cluster.add(4);
    const { node } = await cluster.leaderOf(1);
    await cluster.flip(node.storeId, key);
    await cluster.changeMembers(1, { type: 'add-learner', replicaId: 30, storeId: 4 });
    await cluster.until(() => isOut(node, 1), 'the sender notices');
    const fresh = (): TestNode | undefined => cluster.nodes.get(4);
    await cluster.until(() => fresh()?.store.shard(1) !== undefined, 'another one sends');
    const { meta } = (await cluster.leaderOf(1)).shard;
    const sound = (await cluster.leaderOf(1)).node.storeId;
    await cluster.run(500);
    assert.equal(await cluster.stateOf(4, meta), await cluster.stateOf(sound, meta));
    await restServes(cluster, node.storeId);
  }
});

test('lesson 23: a replica with a corrupt record stays quarantined after a restart', async () => {
  const kinds: Readonly<Record<string, Uint8Array>> = {
    'hard state': hardStateKey(1),
    'apply state': applyStateKey(1),
    session: SESSION,
    counters: machineStateKey(1),
  };
  for (const role of ['leader', 'follower']) {
    for (const [kind, key] of [...Object.entries(kinds), ['log entry', undefined] as const]) {
      const cluster = await twoShards();
      const node = role === 'leader' ? (await cluster.leaderOf(1)).node : followerOf(cluster, 1);
      const { storeId } = node;
      if (key === undefined) await cluster.damage(storeId, 1);
      cluster.kill(storeId);
      if (key !== undefined) await cluster.flip(storeId, key);
      const errors: unknown[] = [];
      const gauges = new Map<string, number>();
      const log = {
        ...NOOP_OBSERVER.log,
        error: (fields: unknown): unknown => errors.push(fields),
      };
      const metrics = {
        ...NOOP_OBSERVER.metrics,
        gauge: (name: string, value: number): unknown => gauges.set(name, value),
      };
      const again = await cluster.add(storeId, { ...NOOP_OBSERVER, log, metrics });
      assert.ok(isOut(again, 1), `${kind} of a ${role}`);
      assert.equal(errors.length, 1);
      assert.equal(gauges.get('matrixkv_store_quarantined'), 1);
      const [damaged] = again.store.quarantined();
      assert.equal(damaged?.replicaId, 9 + storeId);
      assert.equal(damaged?.meta.epoch.confVersion, 1);
      await restServes(cluster, storeId);
    }
  }
});

test('lesson 23: a restart does not reopen a replica that the running store has quarantined', async () => {
  const cluster = await twoShards();
  const { storeId } = followerOf(cluster, 1);
  await cluster.flip(storeId, data('a'));
  await cluster.put('a', 'new');
  await cluster.until(() => isOut(cluster.nodes.get(storeId), 1), 'the damage is noticed');
  await cluster.run(100);
  const before = await cluster.diskOf(storeId);
  cluster.kill(storeId);
  // Nothing that is read at the start is damaged.
  const again = await cluster.add(storeId);
  assert.ok(isOut(again, 1));
  assert.match(again.store.quarantined()[0]?.reason ?? '', /checksum/);
  await cluster.run(3000);
  // All that is left of the damaged replica is kept.
  const kept = before.split('\n').filter((line) => line.startsWith('020000000000000001'));
  const disk = await cluster.diskOf(storeId);
  for (const line of kept) assert.ok(disk.includes(line));
  await restServes(cluster, storeId);
});

test('lesson 23: a corrupt meta record is rebuilt from its copy, and vice versa', async () => {
  for (const key of [metaKey(1), metaCopyKey(1)]) {
    const cluster = await twoShards();
    const { storeId } = followerOf(cluster, 1);
    cluster.kill(storeId);
    await cluster.flip(storeId, key);
    const errors: unknown[] = [];
    const log = { ...NOOP_OBSERVER.log, error: (fields: unknown): unknown => errors.push(fields) };
    const again = await cluster.add(storeId, { ...NOOP_OBSERVER, log });
    assert.equal(errors.length, 1);
    assert.equal(again.store.shard(1)?.replicaId, 9 + storeId);
    cluster.kill(storeId);
    await cluster.add(storeId, { ...NOOP_OBSERVER, log });
    assert.equal(errors.length, 1, 'Both are sound again');
    await cluster.put('a', 'new');
    assert.equal(await cluster.get('a'), 'new');
    assert.deepEqual(cluster.failures, []);
  }
});

test('lesson 23: a replica that has lost its metadata learns its id from its group', async () => {
  const cluster = await twoShards();
  const { storeId } = followerOf(cluster, 1);
  cluster.kill(storeId);
  await cluster.flip(storeId, metaKey(1));
  await cluster.flip(storeId, metaCopyKey(1));
  const again = await cluster.add(storeId);
  assert.ok(isOut(again, 1));
  assert.equal(again.store.quarantined()[0]?.replicaId, 0);
  await cluster.until(() => again.store.quarantined()[0]?.replicaId === 9 + storeId, 'it is told');
  assert.equal(Buffer.from(again.store.quarantined()[0]?.meta.end ?? []).toString(), 'm');
  await restServes(cluster, storeId);
  cluster.kill(storeId);
  const third = await cluster.add(storeId);
  assert.equal(third.store.quarantined()[0]?.replicaId, 9 + storeId, 'It is written down');
});

test('lesson 23: a stale message does not leave a replica with an old id, under which it might forget its vote', async () => {
  const cluster = await twoShards();
  const { storeId } = followerOf(cluster, 1);
  await cluster.changeMembers(1, { type: 'remove', replicaId: 9 + storeId });
  await cluster.until(() => cluster.nodes.get(storeId)?.store.shard(1) === undefined, 'it is gone');
  await cluster.changeMembers(1, { type: 'add-learner', replicaId: 40, storeId });
  await cluster.changeMembers(1, { type: 'promote', replicaId: 40 });
  await cluster.run(1000);
  cluster.kill(storeId);
  for (const key of [metaKey(1), metaCopyKey(1)]) await cluster.flip(storeId, key);
  for (const isTold of ['by a message', 'by a proof']) {
    const again = await cluster.add(storeId);
    cluster.allow = () => false;
    const { meta } = cluster.leader(1)?.shard ?? assert.fail('Somebody leads');
    const from = meta.replicas.find((replica) => replica.storeId !== storeId)?.replicaId ?? 0;
    const late = { type: 'heartbeat', from, to: 9 + storeId, term: 1, commit: 0 } as const;
    again.store.receive(envelope(LEFT, { ...late, readSequence: 0 }));
    assert.equal(again.store.quarantined()[0]?.replicaId, 9 + storeId);
    if (isTold === 'by a proof') again.store.acceptProof(meta);
    else cluster.allow = () => true;
    await cluster.until(() => again.store.quarantined()[0]?.replicaId === 40, isTold);
    cluster.kill(storeId);
    cluster.allow = () => true;
    await cluster.lose(storeId, quarantineKey(1));
  }
});

test('lesson 23: the group replaces a corrupt replica, and its store gets a healthy one', async () => {
  for (const role of ['leader', 'follower']) {
    const cluster = await twoShards();
    const node = role === 'leader' ? (await cluster.leaderOf(1)).node : followerOf(cluster, 1);
    const { storeId, store } = node;
    const key = Buffer.from('a');
    await cluster.flip(storeId, data('a'));
    if (role === 'follower') await cluster.put('a', 'new');
    else await endOf(cluster.settle(node.kv.reads.get({ shardId: 1, generation: 1, key }, 1e9)));
    await cluster.until(() => isOut(node, 1), 'the damage is noticed');
    const damagedId = store.quarantined()[0]?.replicaId ?? 0;
    await cluster.changeMembers(1, { type: 'remove', replicaId: damagedId });
    const meta = () => cluster.leader(1)?.shard.meta;
    await cluster.until(() => meta()?.replicas.length === 2, 'it is removed');
    const proof = meta() ?? assert.fail('Somebody leads');
    // Neither an older list nor one that still names the replica ends it.
    store.acceptProof({ ...proof, epoch: LEFT.epoch });
    store.acceptProof({ ...LEFT, epoch: proof.epoch });
    await cluster.run(500);
    assert.ok(isOut(node, 1));
    store.acceptProof(proof);
    await cluster.until(() => !isOut(node, 1), 'nothing is left of it');
    const records = await node.engine.scan({ ...quarantinesRange(), limit: 1, bytesMax: 1e6 });
    assert.deepEqual(records.entries, []);
    await cluster.changeMembers(1, { type: 'add-learner', replicaId: 31, storeId });
    await cluster.until(() => store.shard(1)?.replicaId === 31, 'a sound one takes its place');
    await cluster.changeMembers(1, { type: 'promote', replicaId: 31 });
    await cluster.put('b', 'new');
    await cluster.run(1000);
    const leader = await cluster.leaderOf(1);
    assert.equal(
      await cluster.stateOf(storeId, leader.shard.meta),
      await cluster.stateOf(leader.node.storeId, leader.shard.meta),
    );
    assert.equal(await cluster.get('x'), 'old');
    assert.deepEqual(cluster.failures, []);
  }
});

test('a crash at any write of a replacement leaves a quarantined replica, or none', async () => {
  for (let at = 1; at <= 8; at += 1) {
    const cluster = await twoShards();
    const { storeId } = followerOf(cluster, 1);
    await cluster.flip(storeId, data('a'));
    await cluster.put('a', 'new');
    const node = (): TestNode => cluster.nodes.get(storeId) ?? assert.fail('The store runs');
    await cluster.until(() => isOut(node(), 1), 'the damage is noticed');
    await cluster.run(100);
    await cluster.changeMembers(1, { type: 'remove', replicaId: 9 + storeId });
    const meta = () => cluster.leader(1)?.shard.meta;
    await cluster.until(() => meta()?.replicas.length === 2, 'it is removed');
    const crashing = node().disk.writes + at;
    cluster.fate = (write) =>
      write.storeId === storeId && write.number === crashing ? 'crash-after' : 'done';
    node().store.acceptProof(meta() ?? assert.fail('Somebody leads'));
    await cluster.run(1000);
    cluster.fate = () => 'done';
    cluster.kill(storeId);
    await cluster.add(storeId);
    await cluster.run(500);
    assert.equal(node().store.shard(1), undefined);
    if (isOut(node(), 1)) node().store.acceptProof(meta() ?? assert.fail('Somebody leads'));
    await cluster.until(() => !isOut(node(), 1), 'it ends all the same');
    await cluster.run(500);
    const left = (await cluster.diskOf(storeId)).split('\n');
    const ofShard = left.filter((line) => line.startsWith('020000000000000001'));
    assert.deepEqual(
      ofShard.map((line) => line.slice(18, 20)),
      ['04'],
      'Only the copy of the tombstone is left',
    );
    assert.deepEqual(cluster.failures, []);
  }
});

test('lesson 23: a replica with a corrupt vote or tombstone grants no vote', async () => {
  const meta = shardMeta(7, ['70@1', '71@2', '72@4'], { start: 'm' });
  const vote = {
    type: 'vote',
    from: 70,
    to: 72,
    term: 9,
    last: { term: 8, index: 8 },
    isTransfer: false,
  } as const;
  for (const kind of ['vote', 'tombstone']) {
    const cluster = new StoreCluster();
    const node = await cluster.add(4);
    node.store.receive(envelope(meta, vote));
    await cluster.run(100);
    const hardState = node.engine.get(hardStateKey(7)) ?? assert.fail('The vote is on disk');
    assert.equal(decodeHardState(hardStateKey(7), hardState).vote, 70);
    if (kind === 'vote') {
      cluster.kill(4);
      await cluster.flip(4, hardStateKey(7));
    } else {
      const value = Buffer.from('not a record');
      const operations = [metaKey(7), metaCopyKey(7)].map(
        (key) => ({ type: 'put', key, value }) as const,
      );
      cluster.kill(4);
      const other = await cluster.add(4);
      await cluster.settle(other.store.writeDurably(operations));
    }
    const again = kind === 'vote' ? await cluster.add(4) : cluster.nodes.get(4);
    assert.ok(again);
    const answers: string[] = [];
    cluster.allow = ({ message }) => answers.push(message.type) < 0;
    again.store.receive(envelope(meta, { ...vote, from: 71, term: 9 }));
    await cluster.run(500);
    assert.deepEqual(answers, []);
    assert.equal(again.store.replica(7), undefined);
    assert.equal(again.store.quarantined()[0]?.replicaId, 72);
    assert.deepEqual(cluster.failures, []);
    // It held nothing that others would have to stay away from.
    again.store.receive(envelope(shardMeta(8, ['80@1', '81@4']), { ...vote, to: 81 }));
    assert.notEqual(again.store.replica(8), undefined);
    // Its group removes it, and there is room for the next one.
    const proof = { ...meta, epoch: { generation: 1, confVersion: 2 } };
    again.store.acceptProof({ ...proof, replicas: meta.replicas.slice(0, 2) });
    await cluster.until(() => !isOut(again, 7), 'it is gone');
    again.store.receive(envelope(meta, vote));
    await cluster.run(500);
    assert.equal(again.store.replica(7), undefined, 'Its id never comes back');
  }
});

for (const [what, spoil] of Object.entries(SPOILT_STAGINGS)) {
  test(`lesson 23: a snapshot with ${what} leaves no partial replica`, async () => {
    await installDamaged(spoil);
  });
}

test('lesson 23: a snapshot that is corrupted during its installation leaves no partial replica', async () => {
  const cluster = await twoShards();
  const node = await cluster.add(4);
  const get = node.engine.get.bind(node.engine);
  node.engine.get = (key) => {
    const value = get(key);
    const isStaged = Buffer.from(key).equals(stagingKey(1, 0));
    if (isStaged && value !== undefined) value[20] = (value[20] ?? 0) ^ 1;
    return value;
  };
  await cluster.changeMembers(1, { type: 'add-learner', replicaId: 30, storeId: 4 });
  await cluster.until(() => isOut(node, 1), 'the damage is noticed');
  assert.equal(String.fromCharCode(...(node.store.quarantined()[0]?.meta.end ?? [])), 'm');
  assert.equal(node.store.shard(1), undefined);
  await cluster.put('x', 'new');
  assert.deepEqual(cluster.failures, []);
});

async function installDamaged(spoil: (cluster: StoreCluster) => Promise<void>): Promise<void> {
  const cluster = await twoShards();
  await cluster.add(4);
  let isArmed = true;
  cluster.fate = ({ storeId }) => {
    const node = cluster.nodes.get(4);
    const meta = storeId === 4 && isArmed ? node?.engine.get(metaKey(1)) : undefined;
    // The snapshot was accepted: `applying` is on disk, the staged chunks are still to be read.
    if (meta === undefined) return 'done';
    isArmed = false;
    return 'crash-before';
  };
  await cluster.changeMembers(1, { type: 'add-learner', replicaId: 30, storeId: 4 });
  await cluster.until(() => cluster.nodes.get(4) === undefined, 'it dies while it installs');
  cluster.fate = () => 'done';
  await spoil(cluster);
  const node = await cluster.add(4);
  assert.ok(isOut(node, 1));
  await cluster.run(3000);
  assert.equal(node.store.shard(1), undefined);
  assert.ok((await cluster.stagedKeys(4)) > 0, 'What is left of it is kept');
  await cluster.changeMembers(1, { type: 'remove', replicaId: 30 });
  const meta = () => cluster.leader(1)?.shard.meta;
  await cluster.until(() => meta()?.replicas.length === 3, 'it is removed');
  node.store.acceptProof(meta() ?? assert.fail('Somebody leads'));
  await cluster.until(() => !isOut(node, 1), 'nothing is left of it');
  assert.equal(await cluster.stagedKeys(4), 0);
  await cluster.changeMembers(1, { type: 'add-learner', replicaId: 31, storeId: 4 });
  await cluster.until(() => node.store.shard(1)?.keys === 3, 'a sound one takes its place');
  assert.deepEqual(cluster.failures, []);
}

test('lesson 23: a scan that reaches a corrupt record fails instead of returning fewer keys', async () => {
  const cluster = await twoShards();
  const { node } = await cluster.leaderOf(1);
  const key = dataKey(Buffer.from('b'));
  const value = Buffer.from('not a record');
  await cluster.settle(node.store.writeDurably([{ type: 'put', key, value }]));
  const scan = {
    start: Buffer.alloc(0),
    end: Buffer.alloc(0),
    limit: 10,
    reverse: false,
    keysOnly: true,
  };
  const request = { shardId: 1, generation: 1, scan };
  await assert.rejects(cluster.settle(node.kv.reads.scan(request, node.clock.now() + 5000)));
  const next = await cluster.leaderOf(1);
  assert.notEqual(next.node, node);
  const deadline = next.node.clock.now() + 5000;
  const { items } = await cluster.settle(next.node.kv.reads.scan(request, deadline));
  assert.equal(items.length, 3);
});

test('a store starts although no record of a removed replica can be read, and keeps its other keys', async () => {
  const cluster = await twoShards();
  const { storeId, store } = followerOf(cluster, 1);
  await cluster.put('a', 'kept');
  await cluster.run(2000);
  const value = Buffer.from('not a record');
  const keys = [metaKey(7), metaCopyKey(7), garbageKey(7)];
  await cluster.settle(store.writeDurably(keys.map((key) => ({ type: 'put', key, value }))));
  for (let start = 0; start < 2; start += 1) {
    cluster.kill(storeId);
    const again = await cluster.add(storeId);
    await cluster.run(3000);
    assert.deepEqual(
      again.store.quarantined().map(({ meta }) => meta.id),
      [7],
    );
    assert.equal(again.store.shard(1)?.replicaId, 9 + storeId);
    assert.notEqual(again.engine.get(dataKey(Buffer.from('a'))), undefined);
  }
  assert.equal(await cluster.get('a'), 'kept');
  assert.deepEqual(cluster.failures, []);
});
