// A partitioned Node keeps running, and its stale state must not affect any result.

import { test } from 'node:test';
import { busiestStore, machineOf, readStores, untilTrue } from '../database.ts';
import { seconds, underLoad } from '../load.ts';
import { cutOff, reconnect } from '../machines.ts';
import { needsMachines } from '../session.ts';

const NOTICE_MS = 60_000;

test('a Node is partitioned and reconnected', needsMachines(), async (context) => {
  await underLoad({ context }, async ({ tell, loadMachine }) => {
    const store = await busiestStore({ notOn: loadMachine });
    const machine = await machineOf(store.name);
    await cutOff(machine);
    try {
      const tookMs = await untilTrue(`${store.name} is reported down and leads no shard`, {
        withinMs: NOTICE_MS,
        problem: async () => {
          const { state, leaders } =
            (await readStores()).find(({ id }) => id === store.id) ?? store;
          return state === 'up' || leaders > 0 ? `it is ${state} and leads ${leaders}` : '';
        },
      });
      tell(`reported down after ${seconds(tookMs)}`);
    } finally {
      await reconnect(machine);
    }
  });
});
