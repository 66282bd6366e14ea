// What programs must not notice while nodes stop, leaders move and addresses cannot be reached: no
// call fails, and none takes much longer, in simulated time.

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { Client } from '../../../src/client/client.ts';
import type { Dial } from '../../../src/client/ports.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { Error as ErrorMessage } from '../../../src/lib/wire/gen/matrixkv/v1/shard_pb.ts';
import { encodeError } from '../../../src/lib/wire/protobuf/error-codec.ts';
import { NodeCluster } from '../../node/cluster/node-cluster.ts';
import { SimulatedClock } from '../../sim/world/simulated-clock.ts';

const CALLERS = 20;
const CALM_MS = 100;

/**
 * Calls all the time while something happens. Rejects if any call does; says how long the slowest
 * took.
 */
async function slowestDuring(
  { cluster, kv }: { readonly cluster: NodeCluster; readonly kv: Client },
  disturb: () => Promise<unknown>,
): Promise<number> {
  let slowestMs = 0;
  let isOver = false;
  const call = async (caller: number): Promise<void> => {
    const key = `key of ${caller}`;
    for (let round = 0; !isOver; round += 1) {
      const begunMs = cluster.scheduler.now();
      const written = await kv.put(key, `${round}`);
      assert.equal((await kv.get(key))?.version, written.version);
      slowestMs = Math.max(slowestMs, cluster.scheduler.now() - begunMs);
    }
  };
  const calls = Promise.all(Array.from({ length: CALLERS }, (_, caller) => call(caller)));
  // Whoever waits for it hears of a failure, later.
  calls.catch(() => {});
  await cluster.run(CALM_MS);
  await disturb();
  await cluster.run(CALM_MS);
  isOver = true;
  await cluster.settle(calls);
  return slowestMs;
}

async function clusterWithClient(
  nodes: number,
  endpoints: readonly string[],
): Promise<{ readonly cluster: NodeCluster; readonly kv: Client }> {
  const cluster = await NodeCluster.start(nodes);
  await cluster.leader();
  return { cluster, kv: cluster.client('client', endpoints) };
}

/** A client that is connected to all endpoints, through a NAT that can drop its connections. */
async function clientBehindNat(cluster: NodeCluster, endpoints: readonly string[]) {
  const ports: string[] = [];
  const dial: Dial = (address, events) => {
    const port = `port ${ports.length}`;
    ports.push(port);
    return cluster.dialFrom(port)(address, events);
  };
  const clock = new SimulatedClock({ scheduler: cluster.scheduler });
  const kv = new Client(
    { clock, random: new SeededRandom(1), dial },
    { endpoints, discover: false },
  );
  // While no node responds, the client dials one after the other.
  cluster.isCut = ({ to }) => ports.includes(to);
  const ready = kv.ready();
  await cluster.until(() => ports.length === endpoints.length, 'all endpoints are dialled');
  cluster.isCut = () => false;
  await cluster.settle(ready);
  await cluster.run(CALM_MS);
  const dropConnections = (): void => {
    const dropped = [...ports];
    cluster.isCut = ({ from, to }) => dropped.includes(from) || dropped.includes(to);
  };
  return { kv, ports, dropConnections };
}

describe('Client behind a NAT', () => {
  for (const endpoints of [['n1'], ['n1', 'n2', 'n3']]) {
    test(`writes within 5 s after its connections to ${endpoints} were dropped`, async () => {
      const cluster = await NodeCluster.start(3);
      const { kv, dropConnections } = await clientBehindNat(cluster, endpoints);
      for (const key of ['first', 'second']) {
        dropConnections();
        const options = { timeoutMs: 5000, onlyIf: { type: 'absent' } } as const;
        assert.equal((await cluster.settle(kv.put(key, '1', options))).applied, true);
      }
    });
  }

  test('replaces a dropped connection although each call times out early', async () => {
    const cluster = await NodeCluster.start(3);
    const { kv, dropConnections } = await clientBehindNat(cluster, ['n1']);
    dropConnections();
    await assert.rejects(cluster.settle(kv.get('a', { timeoutMs: 300 })), { code: 'TIMEOUT' });
    await cluster.run(600);
    assert.equal(await cluster.settle(kv.get('a', { timeoutMs: 300 })), undefined);
  });

  test('keeps its connection to a node that responds to pings and has no leader', async () => {
    const cluster = await NodeCluster.start(3);
    const { kv, ports } = await clientBehindNat(cluster, ['n1']);
    cluster.isCut = ({ from, to }) => from.startsWith('n') && to.startsWith('n');
    await assert.rejects(cluster.settle(kv.put('a', '1')), { code: 'TIMEOUT' });
    assert.equal(ports.length, 1);
  });
});

describe('Client', () => {
  const hangs: Readonly<Record<string, (cluster: NodeCluster, name: string) => void>> = {
    'is paused': (cluster, name) => {
      cluster.isCut = ({ from, to }) => from === name || to === name;
    },
    'is cut off from the other nodes': (cluster, name) => {
      cluster.isCut = ({ from, to }) => [from, to].includes(name) && ![from, to].includes('client');
    },
  };
  for (const [what, hang] of Object.entries(hangs)) {
    test(`leaves a leader that ${what} after one attempt timeout`, async () => {
      const { cluster, kv } = await clusterWithClient(3, ['n1', 'n2', 'n3']);
      const { name } = await cluster.leader();
      const slowestMs = await slowestDuring({ cluster, kv }, async () => hang(cluster, name));
      assert.ok(slowestMs < 2200, `${slowestMs}`);
    });
  }

  test("reports a node's reason, unless the node has been silent for an attempt timeout", async () => {
    const cluster = await NodeCluster.start(1);
    const value = ErrorMessage.decode(encodeError(new MatrixError('UNAVAILABLE', 'Restart me')));
    let rejections = 0;
    const dial: Dial = (address, events) =>
      cluster.dialFrom('client')(address, {
        onDrain: () => events.onDrain(),
        onEnd: () => events.onEnd(),
        onClose: (error) => events.onClose(error),
        onFrame: (frame) => {
          const answers = frame.answers.flatMap((answer) => {
            if (answer.result.case !== 'get') return [answer];
            return rejections-- > 0
              ? [{ ...answer, result: { case: 'error' as const, value } }]
              : [];
          });
          events.onFrame({ ...frame, answers });
        },
      });
    const clock = new SimulatedClock({ scheduler: cluster.scheduler });
    const kv = new Client({ clock, random: new SeededRandom(1), dial }, { endpoints: ['n1'] });
    await cluster.settle(kv.put('a', '1'));
    for (const [timeoutMs, text] of [
      [1000, /Restart me$/],
      [5000, /No response from n1/],
    ] as const) {
      rejections = 1;
      await assert.rejects(cluster.settle(kv.get('a', { timeoutMs })), { code: 'TIMEOUT', text });
    }
  });

  test('is unaffected by a graceful shutdown of its node', async () => {
    const { cluster, kv } = await clusterWithClient(3, ['n1', 'n2', 'n3']);
    const leader = await cluster.leader();
    const slowestMs = await slowestDuring({ cluster, kv }, async () => {
      await cluster.settle(leader.node.stop());
      cluster.members.delete(leader.name);
    });
    assert.ok(slowestMs < 500, `${slowestMs}`);
  });

  test('follows a leader change', async () => {
    const { cluster, kv } = await clusterWithClient(3, ['n1']);
    const slowestMs = await slowestDuring({ cluster, kv }, async () => {
      for (const name of ['n1', 'n2', 'n3', 'n1']) {
        const { admin } = cluster.member(name).node;
        const context = { deadline: cluster.member(name).clock.now() + 5_000 };
        const [shard] = await cluster.settle(admin.shards({ isLocal: true }, context));
        assert.ok(shard !== undefined);
        const transfer = { shardId: shard.id, storeId: admin.storeId };
        if (shard.leaderStoreId !== admin.storeId) {
          await cluster.settle(admin.transferLeader(transfer, context));
        }
      }
    });
    assert.ok(slowestMs < 500, `${slowestMs}`);
  });

  test('stays with the reachable node when responses point to unreachable ones', async () => {
    const { cluster, kv } = await clusterWithClient(4, ['n4']);
    const isOpen = (address: string): boolean => address === 'client' || address === 'n4';
    cluster.isCut = ({ from, to }) =>
      (from === 'client' || to === 'client') && !(isOpen(from) && isOpen(to));
    const slowestMs = await slowestDuring({ cluster, kv }, async () => {
      for (let round = 0; round < 5; round += 1) {
        cluster.disconnect('client', 'n4');
        await cluster.run(CALM_MS);
      }
    });
    assert.ok(slowestMs < 500, `${slowestMs}`);
  });

  test('does not wait for a node that accepts the connection and never sends its greeting', async () => {
    const { cluster, kv } = await clusterWithClient(3, ['n1', 'n2']);
    cluster.isCut = ({ from, to }) => from === 'n1' && to === 'client';
    const begunMs = cluster.scheduler.now();
    assert.equal(await cluster.settle(kv.get('a', { timeoutMs: 500 })), undefined);
    assert.ok(cluster.scheduler.now() - begunMs < 500);
  });

  test('leaves an unresponsive node, however short the timeouts of its calls are', async () => {
    const { cluster } = await clusterWithClient(3, ['n1']);
    const { name: leader } = await cluster.leader();
    const others = [...cluster.members.keys()].filter((name) => name !== leader);
    const kv = cluster.client('caller', [leader, ...others]);
    await cluster.settle(kv.put('a', '1'));
    cluster.isCut = ({ from, to }) => from === leader && to === 'caller';
    const timeoutMs = 100;
    await assert.rejects(cluster.settle(kv.get('a', { timeoutMs })), { code: 'TIMEOUT' });
    // This one may still go to the only node that is connected.
    await cluster.settle(kv.get('a', { timeoutMs }).catch(() => {}));
    assert.equal((await cluster.settle(kv.get('a', { timeoutMs })))?.text, '1');
  });

  test('completes its calls on an overloaded node while other clients compete', async () => {
    const { cluster, kv } = await clusterWithClient(3, ['n1']);
    // The nodes of this cluster take 1000 calls at a time, and send the others away for a second.
    const others = Array.from({ length: 3 }, (_, at) => cluster.client(`client ${at}`, ['n1']));
    const keys = Array.from({ length: 1_500 }, (_, at) => `${at}`);
    const calls = [kv, ...others].map((client) => client.getMany(keys, { timeoutMs: 2_500 }));
    await cluster.settle(Promise.all(calls));
  });
});
