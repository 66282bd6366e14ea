// Clients that write must barely notice the loss of a node.

import { test } from 'node:test';
import { must } from '../../../src/lib/kernel/assert.ts';
import { busiestStore, dataPods, NAMESPACE, untilTrue } from '../database.ts';
import { isReady, kubectl, type Pod } from '../kubernetes.ts';
import { seconds, underLoad } from '../load.ts';
import { killProgram } from '../machines.ts';
import { needsMachines } from '../session.ts';

const BACK_MS = 120_000;

test('the pod of the busiest leader is deleted', async (context) => {
  await underLoad({ context }, async ({ tell }) => {
    const pod = await busiestPod();
    await kubectl('delete', 'pod', pod.metadata.name, '-n', NAMESPACE, '--wait=false');
    tell(
      `another pod is ready after ${seconds(await untilBack(pod, ({ metadata }) => metadata.uid))}`,
    );
  });
});

test('the process of the busiest leader is killed', needsMachines(), async (context) => {
  await underLoad({ context }, async ({ tell }) => {
    const pod = await busiestPod();
    await killProgram(pod);
    tell(`the pod is ready again after ${seconds(await untilBack(pod, containerOf))}`);
  });
});

async function busiestPod(): Promise<Pod> {
  const { name } = await busiestStore();
  const pods = await dataPods();
  return must(
    pods.find(({ metadata }) => metadata.name === name),
    `${name} has no pod`,
  );
}

function containerOf({ status }: Pod): string | undefined {
  return status.containerStatuses?.[0]?.containerID;
}

/** Waits until a pod with the same name but a different `identityOf` is ready. */
function untilBack(old: Pod, identityOf: (pod: Pod) => string | undefined): Promise<number> {
  const { name } = old.metadata;
  const problem = async (): Promise<string> => {
    const pod = (await dataPods()).find(({ metadata }) => metadata.name === name);
    if (pod === undefined) return 'there is none';
    if (identityOf(pod) === identityOf(old)) return 'it is still the old one';
    return isReady(pod) ? '' : 'it is not ready';
  };
  return untilTrue(`${name} is back`, { withinMs: BACK_MS, problem });
}
