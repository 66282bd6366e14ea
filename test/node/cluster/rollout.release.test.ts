// A rollout of a cluster that is laid out as on Kubernetes, under continuous load. The address of a
// deleted pod rejects nothing, so whatever is sent there waits for a timeout.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { KV } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { SimulatedClock } from '../../sim/world/simulated-clock.ts';
import { NodeCluster } from './node-cluster.ts';

const PROPHETS = ['n1', 'n2', 'n3'];
const STORES = ['n4', 'n5', 'n6', 'n7'];
const KEYS = ['a', 'b', 'c', 'd', 'e'];
const PACE_MS = 150;
/** Half the timeout of an attempt. */
const DELAY_MS_MAX = 500;

/** Runs `act` under load, and asserts that no call failed or was delayed. */
async function underLoad(act: (cluster: NodeCluster, unready: Set<string>) => Promise<void>) {
  const cluster = await NodeCluster.start(7, {
    configOf: (name) => ({
      roles: { isProphet: PROPHETS.includes(name), isData: STORES.includes(name) },
      isReadyWhenReplicated: true,
    }),
  });
  const clock = new SimulatedClock({ scheduler: cluster.scheduler });
  const limit = () => ({ deadline: clock.now() + 10_000 });
  const unready = new Set<string>();
  const random = new SeededRandom(1);
  /** Chooses a node as a Service does. */
  const anyNode = () => {
    const ready = STORES.filter((name) => !unready.has(name));
    return cluster.member(ready[random.below(ready.length)] ?? '').node;
  };
  await cluster.run(3_000);
  for (const key of KEYS.slice(1)) await cluster.settle(anyNode().admin.split(utf8(key), limit()));
  await cluster.settle(anyNode().etcd.keyspaces.create({ name: 'k' }, limit()));
  await cluster.run(15_000);

  const client = cluster.client('client', STORES);
  const etcd = (rpc: typeof KV.methods.put | typeof KV.methods.range, key: string) => {
    const method = anyNode().etcd.methods.find((one) => one.method === rpc);
    assert.ok(method !== undefined && method.kind !== 'stream');
    return method.run(rpc.request.decode(rpc.request.encode({ key: utf8(key) })) as never, {
      ...limit(),
      keyspace: 'k',
      origin: 'http://node',
      signal: new AbortController().signal,
      requiresLeader: true,
      authorize: () => {},
      keyspaceHeader: undefined,
      checkToken: undefined,
      identity: undefined,
    });
  };
  const calls: Record<string, (key: string) => Promise<unknown>> = {
    put: (key) => anyNode().kv.put({ key: utf8(`${key}1`), value: utf8(key) }, limit()),
    get: (key) => anyNode().kv.get(utf8(`${key}1`), limit()),
    'library put': (key) => client.put(`${key}2`, key),
    'library batch': (key) =>
      client.batch([
        { type: 'put', key: `${key}3`, value: key },
        { type: 'put', key: 'c4', value: key },
      ]),
    'library getMany': () => client.getMany(KEYS),
    'etcd put': (key) => etcd(KV.methods.put, key),
    'etcd range': (key) => etcd(KV.methods.range, key),
  };
  const problems: string[] = [];
  let isOver = false;
  const loops = Object.entries(calls).map(async ([name, call]) => {
    for (let round = 0; !isOver; round += 1) {
      const startedAt = clock.now();
      const what = `${name} at ${Math.round(startedAt)} ms, without ${[...unready]}`;
      await call(KEYS[round % KEYS.length] ?? '').catch((error) =>
        problems.push(`${what}: ${error}`),
      );
      const tookMs = Math.round(clock.now() - startedAt);
      if (tookMs > DELAY_MS_MAX) problems.push(`${what}: took ${tookMs} ms`);
      await sleep(clock, PACE_MS);
    }
  });
  await cluster.run(1_000);
  await act(cluster, unready);
  isOver = true;
  await cluster.settle(Promise.all(loops));
  assert.deepEqual(problems, []);
}

test('a rollout fails no call, and makes none wait for a timeout', () =>
  underLoad(async (cluster, unready) => {
    for (const name of [...PROPHETS, ...STORES]) {
      unready.add(name);
      await cluster.run(500);
      await cluster.settle(cluster.member(name).node.stop());
      await cluster.run(5);
      cluster.isCut = ({ from, to }) => from === name || to === name;
      await cluster.run(6_000);
      cluster.isCut = () => false;
      await cluster.restart(name);
      unready.delete(name);
      await cluster.run(5_000);
    }
  }));
