import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import {
  ExchangeRequest,
  type Heartbeats,
} from '../../../lib/wire/gen/matrixkv/v1/transport_pb.ts';
import { HeartbeatColumns, readHeartbeats } from './heartbeat-columns.ts';
import type { Envelope } from './transport.ts';

const SHARD = {
  start: Buffer.from('a'),
  end: Buffer.from('b'),
  epoch: { generation: 3, confVersion: 2 },
};

function envelope(message: Envelope['message'], isKnown = true): Envelope {
  return {
    shardId: 7,
    toStoreId: 2,
    from: { replicaId: message.from, storeId: 1, role: 'voter' },
    to: { replicaId: message.to, storeId: 2, role: 'voter' },
    shard: SHARD,
    message,
    isKnown,
  };
}

const REQUEST = {
  type: 'heartbeat',
  from: 11,
  to: 12,
  term: 6,
  commit: 2 ** 40,
  readSequence: 5,
} as const;
const RESPONSE = {
  type: 'heartbeat-response',
  from: 11,
  to: 12,
  term: 6,
  readSequence: 5,
} as const;

function overTheWire(columns: HeartbeatColumns): Heartbeats {
  const frame = ExchangeRequest.decode(ExchangeRequest.encode(columns.field()));
  assert.ok(frame.heartbeats);
  return frame.heartbeats;
}

test('heartbeats and their responses round-trip through the columns', () => {
  const columns = new HeartbeatColumns();
  assert.ok(columns.add(envelope(REQUEST)));
  assert.ok(columns.add(envelope(RESPONSE)));
  const read = readHeartbeats(overTheWire(columns), 1);
  assert.deepEqual(
    read.map(({ message }) => message),
    [REQUEST, RESPONSE],
  );
  assert.deepEqual(read[0]?.from, { replicaId: 11, storeId: 1, role: 'voter' });
  assert.equal(read[0]?.toStoreId, 2);
  assert.equal(read[0]?.isKnown, true);
});

for (const field of ['memoryLimit', 'diskLimit'] as const)
  test(`a ${field} stays with its row`, () => {
    const columns = new HeartbeatColumns();
    const limits = [undefined, 0, undefined, 2 ** 33, undefined];
    for (const limit of limits)
      columns.add({ ...envelope(RESPONSE), ...(limit !== undefined && { [field]: limit }) });
    const read = readHeartbeats(overTheWire(columns), 1).map((row) => row[field]);
    assert.deepEqual(read, limits);
  });

test('hibernation is signalled in both directions, and a node without support for it stays awake', () => {
  const columns = new HeartbeatColumns();
  const messages = [
    { ...REQUEST, maySleep: true },
    { ...RESPONSE, isAsleep: true },
  ] as const;
  for (const message of messages) assert.ok(columns.add(envelope(message)));
  const wire = overTheWire(columns);
  const read = (heartbeats: Heartbeats): unknown[] =>
    readHeartbeats(heartbeats, 1).map(({ message }) => message);
  assert.deepEqual(read(wire), messages);
  assert.deepEqual(read({ ...wire, sleep: [] }), [REQUEST, RESPONSE]);
});

test('add() declines other messages, and groups that the receiver may not know', () => {
  const columns = new HeartbeatColumns();
  assert.equal(columns.add(envelope({ type: 'timeout-now', from: 1, to: 2, term: 3 })), false);
  assert.equal(columns.add(envelope(REQUEST, false)), false);
  assert.equal(columns.size, 0);
  assert.deepEqual(columns.field(), {});
});

test('readHeartbeats() rejects columns of different lengths and non-integer numbers', () => {
  const columns = new HeartbeatColumns();
  columns.add(envelope(REQUEST));
  const good = overTheWire(columns);
  for (const bad of [
    { term: [] },
    { commit: [0.5] },
    { shardId: [-1] },
    { toReplicaId: [Number.NaN] },
    { toReplicaId: [0] },
    { fromReplicaId: [0] },
  ]) {
    assert.throws(() => readHeartbeats({ ...good, ...bad }, 1), MatrixError);
  }
});
