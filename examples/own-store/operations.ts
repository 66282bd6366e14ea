// What runs on the shard's leader. The router finds the leader, forwards to it, and retries. Each
// operation travels between nodes in the message of its name in peer.proto.

import { fromSession } from '../../src/lib/wire/protobuf/kv-codec.ts';
import type { ShardOperation } from '../../src/node/core/routing/shard-operation.ts';
import { dataKey } from '../../src/node/core/storage/keys.ts';
import * as access from '../../src/node/core/store/shard-access.ts';
import type { Store } from '../../src/node/core/store/store.ts';
import { encodeWrite, type Machine, toNumber, type Write } from './machine.ts';

type Leader = { store: Store; shards: access.ShardAccess<Machine> };

export const GET: ShardOperation<'get', Leader, { key: Uint8Array }, { value?: Uint8Array }> = {
  name: 'get',
  keyOf: ({ key }) => key,
  isWrite: () => false,
  // Linearizable: a majority confirms the leader, which has then applied every committed write.
  run: ({ store, shards }, { key, ...shard }, deadline) =>
    shards.whenReadable({ ...shard, range: access.pointRange(key) }, { deadline }, (replica) => {
      const read = () => replica.machine.read(dataKey(key), store.context.flushed);
      const value = shards.checked(shard.shardId, read);
      return value === undefined ? {} : { value };
    }),
  encodeRequest: ({ key }) => ({ value: { key } }),
  decodeRequest: ({ key }) => ({ key }),
  encodeResult: ({ value }) => ({ case: 'get', value: { found: value !== undefined, value } }),
  decodeResult: (result) => {
    if (result.case !== 'get') return undefined;
    return result.value.found ? { value: result.value.value } : {};
  },
};

export const PUT: ShardOperation<'put', Leader, Write, number> = {
  name: 'put',
  keyOf: ({ key }) => key,
  isWrite: () => true,
  // Resolves once a majority has the command on disk, and this replica has applied it.
  run: async ({ store, shards }, write, deadline) => {
    const leader = shards.leaderAt({ ...write, range: access.pointRange(write.key) });
    if (write.value !== undefined) store.admission.checkNotFull(leader);
    return toNumber(await shards.propose(leader, encodeWrite(write), deadline));
  },
  encodeRequest: ({ session, ...value }) => ({ value, session }),
  decodeRequest: (put, { message }) => ({ ...put, session: fromSession(message.session) }),
  encodeResult: (version) => ({ case: 'put', value: { version } }),
  decodeResult: (result) => (result.case === 'put' ? result.value.version : undefined),
};

export const DELETE: ShardOperation<'delete', Leader, Write, number> = {
  ...PUT,
  name: 'delete',
  decodeRequest: ({ key }, { message }) => ({ key, session: fromSession(message.session) }),
  encodeResult: (version) => ({ case: 'delete', value: { version } }),
  decodeResult: (result) => (result.case === 'delete' ? result.value.version : undefined),
};
