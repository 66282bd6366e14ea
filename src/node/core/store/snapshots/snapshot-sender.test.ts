import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NOOP_OBSERVER } from '../../../../lib/kernel/observer.ts';
import { shardKinds } from '../../../wiring/shard-kinds.ts';
import { encodeConfChange } from '../../shard/conf-change.ts';
import { decodeHeader } from '../../shard/snapshot-codec.ts';
import { ReplicaRig, TRIO_SHARD } from '../../shard/testing/replica-harness.ts';
import { SnapshotSender } from './snapshot-sender.ts';

/** The index and configuration version that replica 10 sends after entry 6 removed a replica. */
async function snapshotsAfterRemovalOf(replicaId: number): Promise<[number, number][]> {
  const rig = await ReplicaRig.open(TRIO_SHARD);
  const data = encodeConfChange({ type: 'remove', epoch: TRIO_SHARD.epoch, replicaId });
  rig.replica.receive({
    type: 'append',
    from: 11,
    to: 10,
    term: 6,
    commit: 6,
    previous: { term: 5, index: 5 },
    entries: [{ term: 6, index: 6, kind: 'conf', data }],
  });
  await rig.settle();

  const sent: [number, number][] = [];
  const sender = new SnapshotSender({
    ...shardKinds(),
    engine: rig.engine,
    clock: { now: () => 0, wallNow: () => 0, after: () => ({ cancel() {} }), soon() {} },
    observer: NOOP_OBSERVER,
    enqueue: () => {},
    recordCorrupted: () => {},
    lifecycle: { splitAt: () => undefined, snapshotDelivered: () => {} },
    stream: async (_to, { header }) => {
      const { last, meta } = decodeHeader(header);
      sent.push([last.index, meta.epoch.confVersion]);
    },
  });
  sender.send(rig.replica, 11);
  return sent;
}

test('a snapshot carries the configuration of its index', async () => {
  assert.deepEqual(await snapshotsAfterRemovalOf(12), [[6, 2]]);
});

test('a replica that has applied its own removal sends no snapshot', async () => {
  assert.deepEqual(await snapshotsAfterRemovalOf(10), []);
});
