// A managed upgrade drains one Node after another and discards its local volumes. It asks only the
// PodDisruptionBudget, which must work while no operator runs. Only a Node with several data pods
// needs the operator.

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { must } from '../../../src/lib/kernel/assert.ts';
import { OPERATOR_NAMESPACE, RELEASE } from '../chart.ts';
import {
  createDatabase,
  dataPods,
  deleteDatabase,
  fill,
  isReplicatedOn,
  machineOf,
  NAME,
  NAMESPACE,
  readShards,
  readStores,
  untilTrue,
} from '../database.ts';
import { isReady, kubectl } from '../kubernetes.ts';
import { seconds, underLoad } from '../load.ts';
import { needsMachines } from '../session.ts';
import { noteFault } from '../timeline.ts';

/** With no spare store, every shard needs every pod. */
const PODS = [0, 1, 2].map((ordinal) => `${NAME}-data-${ordinal}`);
const WORKERS = 4;
const REPAIR_MS = 240_000;

test(
  'Nodes are drained one after another, and lose their data volumes',
  needsMachines(),
  async (context) => {
    const setUp = async (): Promise<void> => {
      await createDatabase({ dataPods: PODS.length });
      await fill(24);
    };
    await underLoad({ context, setUp, noFailuresAt: ['library'] }, async ({ tell }) => {
      await using _ = await stopOperator();
      let repair = Promise.resolve();
      for (const pod of PODS) {
        const machine = await machineOf(pod);
        await Promise.all([drain(context, machine), repair]);
        await kubectl('delete', 'pvc', `data-${pod}`, '-n', NAMESPACE);
        await kubectl('delete', 'pod', pod, '-n', NAMESPACE);
        await kubectl('uncordon', machine);
        repair = untilReplicated(pod).then((tookMs) =>
          tell(`${pod} ready after ${seconds(tookMs)}`),
        );
      }
      await repair;

      // An unhealthy pod uses up the budget, but can itself be evicted.
      const [broken = ''] = PODS;
      const machine = await machineOf(broken);
      await kubectl('set', 'image', '-n', NAMESPACE, `pod/${broken}`, 'node=localhost/missing:1');
      await kubectl('wait', '-n', NAMESPACE, `pod/${broken}`, '--for=condition=Ready=false');
      await drain(context, machine);
      await kubectl('uncordon', machine);
    });
  },
);

test('a Node with two data pods is drained', needsMachines(), async (context) => {
  // Later scenarios lose a Node, and need the spare store on a Node of its own.
  context.after(deleteDatabase);
  const setUp = async (): Promise<void> => {
    await createDatabase({ dataPods: WORKERS + 1 });
    await fill(8);
  };
  await underLoad({ context, setUp, noFailuresAt: ['library'] }, async () => {
    const machines = (await dataPods()).map(({ spec }) => spec.nodeName);
    const shared = machines.find((one, at) => machines.indexOf(one) !== at);
    const machine = must(shared, 'Two pods share a Node');
    await drain(context, machine);
    await kubectl('uncordon', machine);
  });
});

/** The load has no controller, so it must stay. */
async function drain(context: TestContext, machine: string): Promise<void> {
  context.after(() => kubectl('uncordon', machine));
  using _ = noteFault(`drain ${machine}`);
  const selector = `--pod-selector=app.kubernetes.io/instance=${NAME}`;
  await kubectl('drain', machine, selector, `--timeout=${REPAIR_MS}ms`);
}

/** The budget allows the next eviction once the pod is Ready, so no replica may be missing then. */
async function untilReplicated(pod: string): Promise<number> {
  const tookMs = await untilTrue(`${pod} is ready`, {
    withinMs: REPAIR_MS,
    problem: async () =>
      (await dataPods()).some((one) => one.metadata.name === pod && isReady(one)) ? '' : pod,
  });
  // The next pod may be stopping already, so liveness and leaders prove nothing. Its volume is
  // intact: only the earlier stores of a pod, which have lower ids, have lost their replicas.
  const stores = (await readStores()).toSorted((a, b) => a.id - b.id);
  const intact = new Set(new Map(stores.map(({ name, id }) => [name, id])).values());
  const thin = (await readShards()).filter((shard) => !isReplicatedOn(intact, shard));
  assert.deepEqual(thin, [], `${pod} is ready, but shards lack a replica`);
  return tookMs;
}

async function stopOperator(): Promise<AsyncDisposable> {
  const deployment = [`deployment/${RELEASE}`, '-n', OPERATOR_NAMESPACE];
  const replicas = await kubectl('get', ...deployment, '-o', 'jsonpath={.spec.replicas}');
  const scale = async (count: string): Promise<void> => {
    await kubectl('scale', ...deployment, `--replicas=${count}`);
  };
  await scale('0');
  return { [Symbol.asyncDispose]: () => scale(replicas) };
}
