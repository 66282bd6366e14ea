// TTLs and leases end in bounded time while splits, merges, leader changes and restarts repeat.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import type { CallContext } from '../../../src/node/core/routing/call-context.ts';
import type { NodeConfig } from '../../../src/node/wiring/node-config.ts';
import { NodeCluster, type TestMember } from './node-cluster.ts';

const KEY = utf8('m');
const NAMES = ['n1', 'n2', 'n3'];
const GRACE_MS = 3000;
const POLL_MS = 100;

type Rig = Awaited<ReturnType<typeof start>>;
type Event = (rig: Rig, round: number) => Promise<unknown>;

async function start(nodes: number, config: Partial<NodeConfig> = {}) {
  const cluster = await NodeCluster.start(nodes, { configOf: () => config });
  const call = <Result>(
    work: (node: TestMember['node'], context: CallContext) => Promise<Result>,
    name = 'n1',
  ) => {
    const { node, clock } = cluster.member(name);
    return cluster.settle(work(node, { deadline: clock.now() + 30_000 }));
  };
  const exists = async () => (await call(({ kv }, context) => kv.get(KEY, context))).found;
  const put = async (kind: 'TTL' | 'lease', ttlMs: number) => {
    const grant = () => call(({ kv }, context) => kv.grant({ name: KEY, ttlMs }, context));
    const lease = kind === 'lease' ? (await grant()).id : undefined;
    const lifetime = lease === undefined ? { ttlMs } : { lease };
    await call(({ kv }, context) => kv.put({ key: KEY, value: KEY, ...lifetime }, context));
    return lease;
  };
  const split = (key: string) => call(({ admin }, context) => admin.split(utf8(key), context));
  /** For a cluster with one shard. */
  const lead = (name: string) =>
    call(async ({ admin }, context) => {
      const [shard] = await admin.shards({ isLocal: false }, context);
      await admin.transferLeader({ shardId: shard?.id ?? 0, storeId: admin.storeId }, context);
    }, name);
  const crash = async (name: string) => {
    cluster.member(name).clock.kill();
    await cluster.killAndRestart(name);
    await cluster.untilReady();
  };
  await exists();
  return { cluster, call, exists, put, split, lead, crash };
}

const nameOf = (round: number) => NAMES[round % NAMES.length] ?? '';
const transfer: Event = ({ lead }, round) => lead(nameOf(round));
const restart: Event = ({ cluster }) => cluster.restart('n1');
const crash: Event = (rig) => rig.crash('n1');
const crashLeader: Event = async (rig) => rig.crash((await rig.cluster.leader()).name);

const backUp: Event = ({ call }) =>
  call(async ({ snapshots }, context) => {
    const { id } = await snapshots.create({ isPerShard: false, pauseMaxMs: 1000 }, context);
    await snapshots.release(id, context);
  });

interface Case {
  readonly event: Event;
  readonly nodes?: number;
  readonly config?: Partial<NodeConfig>;
  readonly everyMs: number;
  readonly ttlMs: number;
  /** For a key with a TTL. A lease may take the grace period longer. */
  readonly lateMsMax: number;
}

const CASES: Readonly<Record<string, Case>> = {
  'its shard splits': {
    event: ({ split }, round) => split(`a${100 + round}`),
    everyMs: 2000,
    ttlMs: 5000,
    lateMsMax: 300,
  },
  'it is split off into new shards': {
    event: ({ split }, round) => split(`z${900 - round}`),
    everyMs: 1000,
    ttlMs: 5000,
    lateMsMax: 700,
  },
  'empty shards are split off and merged': {
    event: ({ split }, round) => split(`a${100 + round}`).catch(() => 'a merge is in progress'),
    config: { mergeAfterMs: 200, shardCapacityBytes: 2 ** 26 },
    everyMs: 2000,
    ttlMs: 12_000,
    lateMsMax: 300,
  },
  'a backup starts': { event: backUp, everyMs: 500, ttlMs: 4000, lateMsMax: 300 },
  'the leadership moves': { event: transfer, everyMs: 1000, ttlMs: 5000, lateMsMax: 700 },
  'the leader crashes': { event: crashLeader, everyMs: 2000, ttlMs: 9000, lateMsMax: 6000 },
  'the nodes restart in turn': {
    event: ({ cluster }, round) => cluster.restart(nameOf(round)),
    everyMs: 1000,
    ttlMs: 15_000,
    lateMsMax: 1500,
  },
  'a single node restarts': {
    event: restart,
    nodes: 1,
    everyMs: 6000,
    ttlMs: 15_000,
    lateMsMax: 300,
  },
  'a single node restarts within the grace period': {
    event: restart,
    nodes: 1,
    everyMs: 2000,
    ttlMs: 5000,
    lateMsMax: 700,
  },
  'a single node crashes': {
    event: crash,
    nodes: 1,
    everyMs: 2000,
    ttlMs: 9000,
    lateMsMax: 6000,
  },
};

for (const [name, { event, nodes = 3, config, everyMs, ttlMs, lateMsMax }] of Object.entries(
  CASES,
)) {
  for (const kind of ['TTL', 'lease'] as const) {
    test(`a ${kind} ends in time while ${name} every ${everyMs} ms`, async () => {
      const rig = await start(nodes, config);
      const { cluster } = rig;
      const startedAt = cluster.scheduler.now();
      const ageMs = () => cluster.scheduler.now() - startedAt;
      let limitMs = ttlMs + lateMsMax + (kind === 'lease' ? GRACE_MS : 0);
      await rig.put(kind, ttlMs);
      for (let round = 1; await rig.exists(); await cluster.run(POLL_MS)) {
        assert.ok(ageMs() < limitMs, `The key still exists after ${ageMs()} ms`);
        const beforeMs = ageMs();
        if (beforeMs < round * everyMs) continue;
        await event(rig, round++);
        await rig.exists();
        // The clock of a single node stops while the node is down.
        if (nodes === 1) limitMs += ageMs() - beforeMs;
      }
      assert.ok(ageMs() >= ttlMs, `The key is gone after ${ageMs()} ms`);
    });
  }
}

test('a rolling restart loses no time of a long TTL in a hibernating shard', async () => {
  const { cluster, call, put } = await start(3);
  const startedAt = cluster.scheduler.now();
  await put('TTL', 3_600_000);
  await cluster.run(60_000);
  for (const name of NAMES) await cluster.restart(name);
  const found = await call(({ kv }, context) => kv.get(KEY, context));
  const lostMs =
    (found.found ? (found.ttlMs ?? 0) : 0) - 3_600_000 + cluster.scheduler.now() - startedAt;
  assert.ok(lostMs >= 0 && lostMs < 1000, `The clock has lost ${lostMs} ms`);
});

test('a holder can renew after an outage, also if the new leader is replaced at once', async () => {
  const { cluster, call, exists, put, lead } = await start(3);
  const lease = await put('lease', 5000);
  assert.ok(lease !== undefined);
  await cluster.run(1000);
  cluster.isCut = () => true;
  await cluster.run(1000);
  // A write wakes the shard, so that its leader notices the outage.
  await cluster.write('n1', 'a', 'x');
  await cluster.run(10_000);
  cluster.isCut = () => false;
  assert.equal(await exists(), true);
  const { name } = await cluster.leader();
  await lead(name === 'n2' ? 'n3' : 'n2');
  await cluster.run(1500);
  await call(({ kv }, context) => kv.renew(lease, context));
  await cluster.run(4000);
  assert.equal(await exists(), true);
});
