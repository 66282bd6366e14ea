import assert from 'node:assert/strict';
import { test } from 'node:test';
import { messageBytes } from '../../../../lib/wire/streams/frame-queue.ts';
import { toShardRequest } from '../../../core/routing/shard-operation.ts';
import { KeyspaceAddresses } from '../keyspace-addresses.ts';
import { KEYSPACE } from './keyspace-operations.ts';

test('the long key of a keyspace does not count against the send queue of a forwarded call', () => {
  const call = { case: 'describe', value: true } as const;
  const request = { name: 'shop', call, range: new KeyspaceAddresses().of('shop') };
  const bytes = messageBytes(toShardRequest(KEYSPACE, request, { shardId: 1, generation: 1 }));
  assert.ok(bytes < 256, `It counts as ${bytes} bytes`);
});
