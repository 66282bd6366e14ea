// A machine that nobody reaches goes on by itself: what it believes must not be taken for true.

import { test } from 'node:test';
import { busiestStore, machineOf, readStores, untilTrue } from '../database.ts';
import { seconds, underLoad } from '../load.ts';
import { cutOff, reconnect } from '../machines.ts';
import { needsMachines } from '../session.ts';

const NOTICE_MS = 60_000;

test('a machine is cut off, and connected again', needsMachines(), async (context) => {
  await underLoad({ context }, async ({ tell, loadMachine }) => {
    const store = await busiestStore({ notOn: loadMachine });
    const machine = await machineOf(store.name);
    await cutOff(machine);
    try {
      const tookMs = await untilTrue(`${store.name} is missed, and leads nothing`, {
        withinMs: NOTICE_MS,
        problem: async () => {
          const { state, leaders } =
            (await readStores()).find(({ id }) => id === store.id) ?? store;
          return state === 'up' || leaders > 0 ? `it is ${state} and leads ${leaders}` : '';
        },
      });
      tell(`missed after ${seconds(tookMs)}`);
    } finally {
      await reconnect(machine);
    }
  });
});
