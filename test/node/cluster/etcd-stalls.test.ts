// A node's own stall ends no call that waits at it, and is not mistaken for the loss of a leader.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { Lock } from '../../../src/lib/wire/gen/etcd/lock_pb.ts';
import { KV, Lease } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { ALL, startKeyspaces } from './keyspace-cluster.ts';

const { cluster, native, create, begin, call, stream, watch } = await startKeyspaces(
  {},
  { isPausable: true },
);
await create('k');
for (const ID of [1n, 2n]) await call(Lease.methods.leaseGrant, { ID, TTL: 3000 });

for (const node of ['n1', 'n2', 'n4'])
  for (const stallMs of [3000, 12_000])
    test(`a stall of ${node} for ${stallMs} ms ends no watch, renewals or waiting lock`, async () => {
      await native.lead('n1');
      const target = { node, requiresLeader: true };
      const name = utf8(`${node}-${stallMs}`);
      const [holder, waiter] = [stream(Lock.methods.lock), stream(Lock.methods.lock, target)];
      holder.send({ name, lease: 1n });
      await cluster.settle(holder.ended);
      waiter.send({ name, lease: 2n });
      const watching = await watch(ALL, target);
      await cluster.run(3000);
      // On n4, these wait for a probe of the leader when the stall begins.
      const renewals = stream(Lease.methods.leaseKeepAlive, target);
      const read = begin(KV.methods.range, ALL, target);
      const { clock } = cluster.member(node);
      clock.pause();
      await cluster.run(stallMs);
      clock.resume();
      await cluster.run(5000);
      const ends = [waiter, watching, renewals].map(({ ended }) => ended);
      assert.equal(await Promise.race([...ends, 'open']), 'open');
      await read;
      await call(Lock.methods.unlock, { key: holder.responses[0]?.key });
      await cluster.settle(waiter.ended);
      for (const { abort } of [watching, renewals]) abort();
    });
