// A Node is permanently lost, together with its local volume. The store is replaced on another
// Node, even though the operator is killed during the replacement.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  busiestStore,
  conditionOf,
  DATA_PODS,
  machineOf,
  missingReplicas,
  readCluster,
  readStores,
  untilTrue,
} from '../database.ts';
import { kubectl } from '../kubernetes.ts';
import { seconds, underLoad } from '../load.ts';
import { startMachine, stopMachine } from '../machines.ts';
import { killLeader } from '../operator-pods.ts';
import { needsMachines } from '../session.ts';

const NOTICE_MS = 180_000;
const REPLACE_MS = 300_000;

test('a Node is lost permanently', needsMachines(), async (context) => {
  await underLoad({ context }, async ({ tell, loadMachine }) => {
    const lost = await busiestStore({ notOn: loadMachine });
    const machine = await machineOf(lost.name);
    await stopMachine(machine);
    try {
      await kubectl('delete', 'node', machine);
      await untilTrue('the status says that a volume cannot be reached', {
        withinMs: NOTICE_MS,
        problem: async () => {
          const { message = '' } = conditionOf(await readCluster(), 'Degraded') ?? {};
          return message.includes('is gone') ? '' : message;
        },
      });
      await killLeader();
      const tookMs = await untilTrue('a new store replaces it, and each shard has three replicas', {
        withinMs: REPLACE_MS,
        problem: () => missingReplicas(DATA_PODS),
      });
      tell(`replaced after ${seconds(tookMs)} more`);
      const store = (await readStores()).find(
        ({ name, state }) => name === lost.name && state === 'up',
      );
      assert.notEqual(store?.id, lost.id);
    } finally {
      await startMachine(machine);
    }
  });
});
