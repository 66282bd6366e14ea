// However a keyspace is full, Kubernetes gets back to writing without a person. The calls are those
// of k8s.io/apiserver/pkg/storage/etcd3 in 1.34 to 1.37.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import type { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { Compare_CompareTarget, KV } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { isLogKey } from '../../../src/node/core/storage/keys.ts';
import { toEtcdError } from '../../../src/node/features/etcd/etcd-error.ts';
import { MARKERS_MAX } from '../../../src/node/features/etcd/leader/compaction-marker.ts';
import { startKeyspaces } from './keyspace-cluster.ts';

const MIB = 2 ** 20;
const MARKER = utf8('compact_rev_key');

const keysOf = (count: number, length: number) =>
  Array.from({ length: count }, (_, at) => utf8(String(at).padEnd(length, 'x')));

const isNoSpace = (error: MatrixError) => toEtcdError(error).failure === 'noSpace';
const putOf = (value: { key: Uint8Array; value?: Uint8Array; ignoreValue?: boolean }) =>
  ({ request: { case: 'requestPut', value } }) as const;
const getOf = (key: Uint8Array) => ({ request: { case: 'requestRange', value: { key } } }) as const;

const markerTxn = (version: number, revision: number) => ({
  compare: [{ key: MARKER, targetUnion: { case: 'version', value: version } as const }],
  success: [putOf({ key: MARKER, value: utf8(String(revision)) })],
  failure: [getOf(MARKER)],
});

const LIMITS = {
  quota: { quotaBytes: MIB / 16, keys: keysOf(4, 4000) },
  index: { quotaBytes: 128 * MIB, keys: keysOf(128, 4000) },
  memory: { indexMemoryBytes: MIB / 4, keys: keysOf(128, 4) },
  disk: { diskBytes: MIB / 16, keys: keysOf(4, 4000) },
};

interface Limits {
  /** What each transaction updates. */
  readonly keys: readonly Uint8Array[];
  readonly quotaBytes?: number;
  readonly indexMemoryBytes?: number;
  /** The disks are full while the keyspace is this large. */
  readonly diskBytes?: number;
  readonly retentionMs?: number;
}

async function start(limits: Limits) {
  const { keys, quotaBytes = 128 * MIB, retentionMs = 0, diskBytes, ...config } = limits;
  const world = await startKeyspaces(config);
  const { cluster, call, status } = world;
  await world.create('k', { quotaBytes, retentionMs });
  const measureDisks = async () => {
    if (diskBytes === undefined) return;
    const usedPercent = (await status()).sizeBytes >= diskBytes ? 95 : 10;
    for (const member of cluster.members.values()) member.usedPercent = usedPercent;
    await cluster.run(3000);
  };
  /** Ends with writes that are smaller than the compactor's. */
  const fill = async (nextKeys = () => keys) => {
    const smaller = [keysOf(8, 4000), ...[4000, 200, 10, 1].map((length) => keysOf(1, length))];
    for (const next of [nextKeys, ...smaller.map((some) => () => some)]) {
      const write = async () => {
        for (;;) {
          await call(KV.methods.txn, { success: next().map((key) => putOf({ key })) });
          await measureDisks();
        }
      };
      await assert.rejects(write, isNoSpace);
    }
  };
  /** Each call of the result is one round of kube-apiserver's `runCompactLoop`. */
  const startCompactor = () => {
    let [version, revision] = [0, 0];
    return async () => {
      const older = revision;
      const { succeeded, header, responses } = await call(
        KV.methods.txn,
        markerTxn(version, older),
      );
      const { response } = responses[0] ?? assert.fail();
      revision = header?.revision ?? 0;
      version =
        response.case === 'responseRange' ? Number(response.value.kvs[0]?.version) : version + 1;
      if (succeeded && older > 0) await call(KV.methods.compact, { revision: older });
      await cluster.run(5000);
      await measureDisks();
    };
  };
  /** What the keyspace is full of, in its status and in the reports of the nodes. */
  const reachedLimits = async () => {
    const { nodes } = await cluster.settle(cluster.member('n4').node.admin.stats());
    const reported = nodes.flatMap(({ keyspaces }) => keyspaces.flatMap(({ full }) => full));
    assert.deepEqual((await status()).full, reported);
    return reported;
  };
  return { ...world, reachedLimits, fill, measureDisks, startCompactor };
}

for (const [name, limits] of Object.entries(LIMITS)) {
  test(`the compactor frees a keyspace whose history has filled its ${name}`, async () => {
    const { fill, put, reachedLimits, startCompactor } = await start(limits);
    await startCompactor()();
    await fill();
    // After a restart, the first round only learns the version.
    const round = startCompactor();
    await round();
    await assert.rejects(put('a', '1'), isNoSpace);
    assert.deepEqual(await reachedLimits(), [name]);
    await round();
    assert.deepEqual(await reachedLimits(), []);
    await put('a', '1');
  });
}

for (const name of ['quota', 'memory', 'disk'] as const) {
  test(`deletes and the compactor free a keyspace whose objects fill its ${name}`, async () => {
    const { fill, call, put, startCompactor } = await start(LIMITS[name]);
    let count = 0;
    await fill(() => keysOf(4, 4000).map((key) => Uint8Array.of(1, count++, ...key)));
    const range = { key: Uint8Array.of(1), rangeEnd: Uint8Array.of(2) };
    for (const { key, modRevision } of (await call(KV.methods.range, range)).kvs) {
      const targetUnion = { case: 'modRevision', value: modRevision } as const;
      const { succeeded } = await call(KV.methods.txn, {
        compare: [{ key, target: Compare_CompareTarget.MOD, targetUnion }],
        success: [{ request: { case: 'requestDeleteRange', value: { key } } }],
        failure: [getOf(key)],
      });
      assert.ok(succeeded);
    }
    const round = startCompactor();
    await round();
    await assert.rejects(put('a', '1'), isNoSpace);
    await round();
    await put('a', '1');
  });
}

test('a full keyspace admits only the marker, and only so often without a compaction', async () => {
  const { cluster, fill, call, status } = await start(LIMITS.memory);
  await fill();
  const marker = markerTxn(0, 1);
  const other = putOf({ key: utf8('compact_rev_key2') });
  for (const change of [
    { success: [other] },
    { success: [...marker.success, other] },
    { failure: [other] },
    {
      failure: [
        {
          request: {
            case: 'requestTxn',
            value: KV.methods.txn.request.encode({ success: [other] }),
          },
        } as const,
      ],
    },
    { success: [putOf({ key: MARKER, value: new Uint8Array(21) })] },
    { success: [putOf({ key: MARKER, ignoreValue: true })] },
  ])
    await assert.rejects(call(KV.methods.txn, { ...marker, ...change }), isNoSpace);

  // A delete resets the version of the key, but not the limit.
  for (let stored = 0; stored < MARKERS_MAX; stored += 2) {
    assert.ok((await call(KV.methods.txn, marker)).succeeded);
    await call(KV.methods.deleteRange, { key: MARKER });
  }
  await assert.rejects(call(KV.methods.txn, marker), isNoSpace);
  await call(KV.methods.compact, { revision: (await status()).revision });
  await assert.rejects(call(KV.methods.txn, marker), isNoSpace);
  await cluster.run(5000);
  await call(KV.methods.txn, marker);
});

test('a full disk compacts a keyspace before its retention has passed', async () => {
  const keys = keysOf(4, 100);
  const { cluster, call, status } = await start({ keys, retentionMs: 3_600_000 });
  for (let count = 0; count < 8; count += 1)
    await call(KV.methods.txn, { success: keys.map((key) => putOf({ key })) });
  await cluster.run(20_000);
  assert.equal((await status()).compactedRevision, 0);
  for (const member of cluster.members.values()) member.usedPercent = 95;
  await cluster.run(30_000);
  const { sizeBytes, liveBytes } = await status();
  assert.ok(sizeBytes <= 2 * liveBytes, `${sizeBytes} bytes`);
});

test('an idle keyspace drops a deleted value, but keeps its last revision for watches', async () => {
  const { cluster, create, put, call, watch } = await startKeyspaces();
  await create('k', { retentionMs: 60_000 });
  const value = Buffer.from('a value that must not stay');
  await put('a', value);
  await call(KV.methods.deleteRange, { key: utf8('a') });
  await put('b', 'overwritten');
  const revision = await put('b', 'last');
  await cluster.run(5000);
  const isStored = () =>
    [...cluster.member('n1').state.records()].some(
      (record) => !isLogKey(record.key) && Buffer.from(record.value).includes(value),
    );
  assert.ok(isStored());
  for (let minutes = 0; minutes < 21; minutes += 1) await cluster.run(60_000);
  assert.ok(!isStored());
  // Clients watch from the revision of a read, and a second read would return the same one.
  const { events, responses } = await watch({ key: utf8('b'), startRevision: revision });
  await cluster.until(() => responses.length > 1, 'the watch responds');
  assert.equal(events()[0]?.kv?.modRevision, revision);
});
