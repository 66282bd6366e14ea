import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Watch } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { EncodedList } from '../../../src/lib/wire/protobuf/encoded-list.ts';
import { ALL, startKeyspaces } from './keyspace-cluster.ts';

test('the events that a node keeps for its watches do not retain the buffer pool', async (context) => {
  const { cluster, create, put, watch } = await startKeyspaces();
  await create('k');
  const encode = context.mock.method(Watch.methods.watch.response, 'encode');
  const watches: Awaited<ReturnType<typeof watch>>[] = [];
  for (const node of ['n1', 'n2', 'n3', 'n4'])
    watches.push(await watch({ ...ALL, prevKv: true }, { node }));
  await put('a', '1');
  await put('a', '2');
  await cluster.until(() => watches.every(({ events }) => events().length === 2), 'the events');
  const sent = encode.mock.calls.flatMap(({ arguments: [{ events }] }) =>
    events instanceof EncodedList ? [events] : [],
  );
  assert.equal(sent.length, 8);
  for (const [event] of sent) assert.ok(event?.kv && event.kv.value.buffer.byteLength < 200);
});
