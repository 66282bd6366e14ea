import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyspaceKey } from '../../../lib/api/keyspace/keyspace-name.ts';
import { EMPTY, keyAfter, utf8 } from '../../../lib/kernel/bytes.ts';
import { NATIVE_END } from '../../../lib/kernel/native-range.ts';
import { TxnRequest } from '../../../lib/wire/gen/etcd/rpc_pb.ts';
import { KeyspaceState } from '../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import { encodeKeyspaceCommand } from '../../features/etcd/state/commands.ts';
import { ReplicaRig, TRIO_SHARD } from './testing/replica-harness.ts';

const WINDOW_BYTES = 10_000;
const RECEIVER = 12;

/** The leader of a keyspace of 1 MB, which has just started to send a snapshot. */
async function sending() {
  const meta = { ...TRIO_SHARD, start: NATIVE_END, end: keyAfter(keyspaceKey('k')) };
  const rig = await ReplicaRig.open(meta, { logBytesMax: WINDOW_BYTES });
  const run = async (command: Parameters<typeof encodeKeyspaceCommand>[0]) => {
    rig.propose(encodeKeyspaceCommand(command));
    await rig.settle();
    await rig.acknowledge();
  };
  const write = async (count: number, valueBytes = 1000) => {
    const put = { key: utf8('a'), value: new Uint8Array(valueBytes) };
    const value = TxnRequest.encode({ success: [{ request: { case: 'requestPut', value: put } }] });
    for (let done = 0; done < count; done += 1) await run({ action: { case: 'txn', value } });
  };
  await rig.lead();
  const value = { ...KeyspaceState.decode(EMPTY), quotaBytes: 2 ** 30 };
  await run({ action: { case: 'create', value } });
  await write(20, 50_000);
  await write(10);
  const { replica } = rig;
  const { index } = replica.flushed;
  replica.snapshotStarted(RECEIVER);
  const reach = async (match: number) => {
    const { term } = replica;
    replica.receive({ type: 'append-response', from: RECEIVER, to: 10, term, index: match });
    await write(1);
  };
  return { replica, index, write, reach, truncated: () => replica.status().truncated.index };
}

test('the log of a keyspace is kept until the receiver of its snapshot has caught up', async () => {
  const { replica, index, write, reach, truncated } = await sending();
  await write(100);
  assert.ok(replica.logBytes > 10 * WINDOW_BYTES);
  assert.equal(replica.budgetedLogBytes, WINDOW_BYTES);
  // The stream times out during the installation, and the store is short of memory.
  replica.snapshotEnded(RECEIVER, false);
  replica.compactLog(100);
  await write(1);
  assert.equal(truncated(), index);
  await reach(index + 10);
  assert.equal(truncated(), index + 10);
  await reach(replica.status().lastIndex);
  await write(100);
  assert.ok(replica.logBytes <= 5 * WINDOW_BYTES, 'the usual limit applies again');
});

test('a receiver that never catches up holds at most a quarter of the size of the keyspace', async () => {
  const { replica, index, write, truncated } = await sending();
  await write(100);
  assert.equal(truncated(), index);
  await write(70);
  assert.ok(replica.logBytes <= 5 * WINDOW_BYTES);
});
