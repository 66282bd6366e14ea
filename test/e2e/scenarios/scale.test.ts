// The cluster scales with `kubectl scale`, like any other workload. The fifth pod shares a Node
// with another pod.

import { test } from 'node:test';
import { DATA_PODS, missingReplicas, NAME, NAMESPACE, readStores, untilTrue } from '../database.ts';
import { exists, kubectl } from '../kubernetes.ts';
import { seconds, underLoad } from '../load.ts';
import { noteFault } from '../timeline.ts';

const MOVE_MS = 240_000;
const LAST = `/api/v1/namespaces/${NAMESPACE}/persistentvolumeclaims/data-${NAME}-data-${DATA_PODS}`;

test('a data pod is added and removed', async (context) => {
  await underLoad({ context }, async ({ tell }) => {
    tell(`a fifth store is up after ${seconds(await scaleTo(DATA_PODS + 1))}`);
    const takenMs = await untilTrue('it receives replicas', {
      withinMs: MOVE_MS,
      problem: async () => {
        const last = (await readStores()).find(({ name }) => name === `${NAME}-data-${DATA_PODS}`);
        return last !== undefined && last.shards > 0 ? '' : 'a shard on it';
      },
    });
    tell(`it has its first shard ${seconds(takenMs)} later`);
    tell(`it is drained and removed after ${seconds(await scaleTo(DATA_PODS))}`);
    await untilTrue('its volume is gone', {
      withinMs: MOVE_MS,
      problem: async () => ((await exists(LAST)) ? 'its PVC' : ''),
    });
  });
});

async function scaleTo(replicas: number): Promise<number> {
  using _ = noteFault(`scale to ${replicas}`);
  await kubectl('scale', 'mkv', NAME, '-n', NAMESPACE, `--replicas=${replicas}`);
  return await untilTrue(`${replicas} stores`, {
    withinMs: MOVE_MS,
    problem: () => missingReplicas(replicas),
  });
}
