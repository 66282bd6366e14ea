// A short lease outlives the hang of the node that leads its keyspace, and also Prophet.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must } from '../../../src/lib/kernel/assert.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import { PROPHET_SHARD } from '../../../src/lib/kernel/ids.ts';
import { Lease } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { startKeyspaces } from '../../node/cluster/keyspace-cluster.ts';
import { SimulatedClock } from '../world/simulated-clock.ts';

const TENANTS = 30;
const LEASE = { ID: 7n, TTL: 8 };
/** etcd's client renews a lease after a third of its TTL. */
const RENEW_MS = (LEASE.TTL * 1000) / 3;
const RENEWALS = 6;
const POLL_MS = 10;

for (const moves of [false, true]) {
  const client = moves ? 'that moves from it to another node' : 'of another node';
  test(`if a node hangs, a client ${client} renews a lease of 8 s within 1.5 s`, async () => {
    const { cluster, admin, call, stream } = await startKeyspaces(
      {},
      { nodes: 3, isPausable: true },
    );
    const clock = new SimulatedClock({ scheduler: cluster.scheduler });
    const members = [...cluster.members.values()];
    const victim = members.find(({ node }) => node.storage.store.replica(PROPHET_SHARD)?.isLeader);
    assert.ok(victim);
    const survivor = must(
      members.find((one) => one !== victim),
      'There are three nodes',
    ).name;
    const first = moves ? victim.name : survivor;
    const keyspaces = Array.from({ length: TENANTS }, (_, at) => `tenant-${at}`);
    for (const name of keyspaces) await admin((all, limit) => all.create({ name }, limit), first);
    await cluster.run(5000);
    for (const keyspace of keyspaces)
      await call(Lease.methods.leaseGrant, LEASE, { keyspace, node: first });
    assert.ok(victim.node.storage.store.shards().filter(({ isLeader }) => isLeader).length >= 5);

    victim.clock.pause();
    let longestMs = 0;
    const renew = async (keyspace: string, at: number): Promise<number[]> => {
      await sleep(clock, (at * RENEW_MS) / TENANTS);
      const { send, responses } = stream(Lease.methods.leaseKeepAlive, {
        keyspace,
        node: survivor,
      });
      for (let count = 0; count < RENEWALS; count += 1) {
        const sentAt = clock.now();
        send({ ID: LEASE.ID });
        while (responses.length === count) await sleep(clock, POLL_MS);
        longestMs = Math.max(longestMs, clock.now() - sentAt);
        await sleep(clock, RENEW_MS);
      }
      return responses.map(({ TTL }) => TTL);
    };
    const ttls = await cluster.settle(Promise.all(keyspaces.map(renew)));
    assert.deepEqual(new Set(ttls.flat()), new Set([LEASE.TTL]));
    assert.ok(longestMs <= 1500, `${longestMs} ms`);
  });
}
