// Concurrent small writes share a call to the leader, and nothing else (ADR 0070).

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { Compare_CompareTarget, KV, Maintenance } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { toEtcdError } from '../../../src/node/features/etcd/etcd-error.ts';
import { KeyspaceLeader } from '../../../src/node/features/etcd/leader/keyspace-leader.ts';
import { KeyspaceWrites } from '../../../src/node/features/etcd/leader/keyspace-writes.ts';
import { SessionTable } from '../../../src/node/features/machine/sessions.ts';
import { GOODPUT_PART_MIN, measureGoodput } from '../../sim/clients/overload.ts';
import { chargeThreadTime, showThreadTime, stopCharging } from '../../sim/keyspaces/thread-time.ts';
import { SimulatedClock } from '../../sim/world/simulated-clock.ts';
import { startKeyspaces, type Target } from './keyspace-cluster.ts';

const { cluster, create, status, begin, call, put } = await startKeyspaces();
await create('k');
await put('first', '');
const { shardId } = await status();

const putOf = (key: string) =>
  ({ request: { case: 'requestPut', value: { key: utf8(key) } } }) as const;
const write = (key: string, target?: Target) => begin(KV.methods.put, { key: utf8(key) }, target);
const versionOf = async (key: string) =>
  (await call(KV.methods.range, { key: utf8(key) })).kvs[0]?.version ?? 0;

/** What each client gets: `ok`, or the name of its failure. */
async function endingsOf(calls: readonly Promise<unknown>[]): Promise<unknown[]> {
  const results = await cluster.settle(Promise.allSettled(calls));
  return results.map((one) =>
    one.status === 'fulfilled' ? 'ok' : toEtcdError(one.reason).failure,
  );
}

/** The result returns the size of each group that leaders have received. */
function watchGroups(t: TestContext): () => number[] {
  const { mock } = t.mock.method(KeyspaceWrites.prototype, 'runGroup');
  return () => mock.calls.map((one) => one.arguments[0].writes.length);
}

/** Leaders apply groups, but their responses are lost. */
function loseResponses(t: TestContext, onLost = (): void => {}): void {
  const { runGroup } = KeyspaceWrites.prototype;
  const lose = async function (this: KeyspaceWrites, ...sent: Parameters<typeof runGroup>) {
    await runGroup.apply(this, sent);
    onLost();
    throw new MatrixError('OUTCOME_UNKNOWN', 'The response is lost');
  };
  t.mock.method(KeyspaceWrites.prototype, 'runGroup', lose);
}

for (const node of ['n1', 'n2', 'n3', 'n4']) {
  test(`each write of a group on ${node} has its own revision and outcome`, async (t) => {
    const before = await put('object', '', { node });
    const groups = watchGroups(t);
    const key = utf8('object');
    const targetUnion = { case: 'modRevision', value: before } as const;
    const update = {
      compare: [{ key, target: Compare_CompareTarget.MOD, targetUnion }],
      success: [putOf('object')],
      failure: [{ request: { case: 'requestRange', value: { key } } }],
    } as const;
    const calls = [
      write('lone', { node }),
      begin(KV.methods.txn, update, { node }),
      begin(KV.methods.txn, update, { node }),
      begin(KV.methods.put, { key, lease: 7n }, { node }),
      begin(KV.methods.deleteRange, { key, prevKv: true }, { node }),
    ] as const;
    assert.deepEqual(await endingsOf(calls), ['ok', 'ok', 'ok', 'leaseNotFound', 'ok']);
    assert.deepEqual(groups(), [4]);
    const [won, lost, deleted] = await Promise.all([calls[1], calls[2], calls[4]]);
    assert.deepEqual([won.succeeded, won.header?.revision], [true, before + 2]);
    assert.deepEqual([lost.succeeded, lost.header?.revision], [false, before + 2]);
    assert.partialDeepStrictEqual(lost.responses[0]?.response.value, {
      kvs: [{ modRevision: before + 2 }],
    });
    assert.equal(deleted.header?.revision, before + 3);
    assert.equal(deleted.prevKvs[0]?.modRevision, before + 2);
  });
}

test('a lone write reaches a local leader before the event loop turns', async (t) => {
  const { leader } = await call(Maintenance.methods.status, {});
  const members = [...cluster.members.values()];
  const node = members.find((one) => one.node.admin.storeId === Number(leader))?.name ?? '';
  const { mock } = t.mock.method(KeyspaceWrites.prototype, 'runTransaction');
  for (const count of [1, 2]) {
    const lone = write('lone', { node });
    // The simulated event loop stands still meanwhile.
    await new Promise(setImmediate);
    assert.equal(mock.callCount(), count);
    await cluster.settle(lone);
  }
});

test('a keyspace has more light writes in flight, unless it has a neighbor', async (t) => {
  await create('neighbor');
  const groups = watchGroups(t);
  const firstGroupOf = async (valueBytes: number) => {
    const before = groups().length;
    const request = { key: utf8('many'), value: new Uint8Array(valueBytes) };
    await cluster.settle(
      Promise.all(Array.from({ length: 600 }, () => begin(KV.methods.put, request))),
    );
    // The first write leaves alone.
    return 1 + (groups()[before] ?? 0);
  };
  assert.deepEqual([await firstGroupOf(100), await firstGroupOf(5000)], [512, 128]);
  await put('near', '', { keyspace: 'neighbor' });
  assert.equal(await firstGroupOf(100), 32);
});

test('large and costly writes are sent alone', async (t) => {
  const groups = watchGroups(t);
  const range = { key: utf8('x'), rangeEnd: utf8('y') };
  const calls = [1, 2, 3].flatMap(() => [
    begin(KV.methods.put, { key: utf8('large'), value: new Uint8Array(20_000) }),
    begin(KV.methods.put, { key: utf8('first'), ignoreValue: true }),
    begin(KV.methods.deleteRange, range),
    begin(KV.methods.txn, { compare: [range], success: [putOf('a')] }),
    begin(KV.methods.txn, { success: [...'abcdefgh'].map(putOf) }),
  ]);
  await cluster.settle(Promise.all(calls));
  assert.deepEqual(groups(), []);
});

test('the writes of a group whose response is lost are applied once', async (t) => {
  const before = await put('once', '');
  loseResponses(t);
  const responses = await cluster.settle(Promise.all([1, 2, 3].map(() => write('once'))));
  const revisions = responses.map(({ header }) => (header?.revision ?? 0) - before);
  assert.deepEqual(revisions, [1, 2, 3]);
  assert.equal(await versionOf('once'), 4);
});

test('after such a group, no rejection claims that nothing was applied', async (t) => {
  const reject = () => Promise.reject(new MatrixError('DISK_FULL', 'The disk is full'));
  loseResponses(t, () => t.mock.method(KeyspaceWrites.prototype, 'runTransaction', reject));
  assert.deepEqual(await endingsOf([1, 2, 3].map(() => write('a'))), ['ok', 'timeout', 'timeout']);
});

test('the writes of a group continue in a new session if theirs has expired', async (t) => {
  const { check } = SessionTable.prototype;
  let evicted: Uint8Array | undefined;
  const expire = function (this: SessionTable, ...sent: Parameters<typeof check>) {
    evicted ??= sent[0].clientId;
    const isEvicted = Buffer.compare(evicted, sent[0].clientId) === 0;
    return isEvicted ? ({ type: 'expired' } as const) : check.apply(this, sent);
  };
  await cluster.run(1000);
  t.mock.method(SessionTable.prototype, 'check', expire);
  assert.deepEqual(await endingsOf([1, 2, 3].map(() => write('renewed'))), ['ok', 'ok', 'ok']);
  await cluster.run(1000);
  assert.equal(await versionOf('renewed'), 3);
});

test('each write of a group has its own deadline', async () => {
  cluster.cutShards.add(shardId);
  const calls = [write('lone'), write('short', { timeoutMs: 200 }), write('long')] as const;
  let hasEnded = false;
  calls[1].catch(() => (hasEnded = true));
  await cluster.run(400);
  cluster.cutShards.clear();
  assert.ok(hasEnded);
  assert.deepEqual(await endingsOf(calls), ['ok', 'timeout', 'ok']);
  assert.equal(await versionOf('long'), 1);
});

test('a write that is late or cancelled while there is no leader is never applied', async (t) => {
  const reject = () => Promise.reject(new MatrixError('NOT_LEADER', 'There is no leader'));
  const { mock } = t.mock.method(KeyspaceLeader.prototype, 'run', reject);
  const abort = new AbortController();
  const calls = [write('lone'), write('cancelled', { signal: abort.signal }), write('patient')];
  await cluster.run(10);
  calls.push(write('late', { timeoutMs: 100 }), write('patient'));
  abort.abort();
  await cluster.run(200);
  mock.restore();
  await endingsOf(calls);
  const versions = [await versionOf('cancelled'), await versionOf('late')];
  assert.deepEqual([...versions, await versionOf('patient')], [0, 0, 2]);
});

test('a full quota or disk rejects only the writes of a group that add data', async (t) => {
  const target = { keyspace: 'full' };
  await create('full', { quotaBytes: 65_536 });
  const marker = {
    compare: [{ key: utf8('compact_rev_key'), targetUnion: { case: 'version', value: 0 } }],
    success: [putOf('compact_rev_key')],
  } as const;
  const groups = watchGroups(t);
  const burst = () =>
    endingsOf([
      write('a'.repeat(100), target),
      write('b'.repeat(100), target),
      begin(KV.methods.txn, marker, target),
      begin(KV.methods.deleteRange, { key: utf8('compact_rev_key') }, target),
    ]);
  for (const member of cluster.members.values()) member.usedPercent = 95;
  await cluster.run(3000);
  assert.deepEqual(await burst(), ['noSpace', 'noSpace', 'ok', 'ok']);
  for (const member of cluster.members.values()) member.usedPercent = 10;
  await cluster.run(3000);
  await put('x', new Uint8Array(65_536 - 1 - (await status('full')).sizeBytes), target);
  assert.deepEqual(await burst(), ['noSpace', 'noSpace', 'ok', 'ok']);
  assert.deepEqual(groups(), [3, 3]);
});

test('a keyspace keeps its goodput under ten times the puts that saturate it', async (t) => {
  const groups = watchGroups(t);
  let count = 0;
  const send = (timeoutMs: number) =>
    write('a', { timeoutMs, node: `n${1 + (count++ % 4)}` }).then(
      () => true,
      () => false,
    );
  chargeThreadTime(cluster.scheduler, () => {}, 50);
  showThreadTime();
  t.after(stopCharging);
  const clock = new SimulatedClock({ scheduler: cluster.scheduler });
  const load = { clock, clients: 128, timeoutMs: 1000, call: send };
  const { best, overloaded } = await cluster.settle(measureGoodput(load));
  assert.ok(best > 0 && overloaded >= GOODPUT_PART_MIN * best, `${overloaded} of ${best}`);
  assert.notEqual(groups().length, 0);
});
