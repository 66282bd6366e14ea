import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NO_FACTS } from '../../../src/lib/kernel/cluster/membership.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { decodeIdent } from '../../../src/node/integrity/disk-identity/ident.ts';
import { OwnIdentity } from '../../../src/node/integrity/disk-identity/own-identity.ts';
import { Scheduler } from '../../sim/world/scheduler.ts';
import { SimulatedClock } from '../../sim/world/simulated-clock.ts';
import { NodeCluster } from './node-cluster.ts';

const STARTS = 25;

test('an older copy of a disk is rejected however often it is started', async () => {
  const cluster = await NodeCluster.start(3);
  await cluster.run(2_000);
  const older = cluster.member('n3').state.clone();
  await cluster.run(5 * 60_000);
  await cluster.settle(cluster.member('n3').node.stop());
  for (let start = 1; start <= STARTS; start += 1) {
    await assert.rejects(cluster.killAndRestart('n3', older), { code: 'LEFT_BEHIND' });
    await cluster.run(1_000);
  }
});

test('an incarnation is announced only once it is durable, and no older one is written after it', async () => {
  const written: { readonly value: Uint8Array; readonly done: () => void }[] = [];
  const told: number[] = [];
  const identity = new OwnIdentity({
    ident: {
      clusterId: 'c',
      name: 'a',
      nonce: Buffer.alloc(16, 1),
      facts: NO_FACTS,
      storeId: 1,
      incarnation: 5,
      earlier: [4],
    },
    clock: new SimulatedClock({ scheduler: new Scheduler() }),
    random: new SeededRandom(1),
    transport: { identify: ({ incarnation }) => told.push(incarnation) },
    write: ([operation]) =>
      new Promise((done) => {
        if (operation?.type === 'put') written.push({ value: operation.value, done });
      }),
  });
  const renewal = identity.renew();
  assert.equal(identity.start.incarnation, 5);
  // The disk is proved while the number is on its way there.
  void identity.write();
  const [next, proof] = written;
  assert.deepEqual(proof?.value, next?.value);
  assert.deepEqual(told, []);
  next?.done();
  await renewal;
  const { incarnation, earlier } = identity.start;
  assert.deepEqual([told, earlier], [[incarnation], [5, 4]]);
});

test('a store id that arrives while a new incarnation is being written is persisted with it', async () => {
  const written: Uint8Array[] = [];
  const identity = new OwnIdentity({
    ident: {
      clusterId: 'c',
      name: 'a',
      nonce: Buffer.alloc(16, 1),
      facts: NO_FACTS,
      storeId: 0,
      incarnation: 5,
      earlier: [4],
    },
    clock: new SimulatedClock({ scheduler: new Scheduler() }),
    random: new SeededRandom(1),
    transport: { identify: () => {} },
    write: async ([operation]) => {
      if (operation?.type === 'put') written.push(operation.value);
    },
  });
  await Promise.all([identity.renew(), identity.become(7)]);
  const last = decodeIdent(written.at(-1) ?? assert.fail('Nothing was written'));
  assert.deepEqual([last.storeId, last.earlier], [7, [5, 4]]);
  assert.equal(identity.storeId, 7);
  assert.equal(identity.start.incarnation, last.incarnation);
});
