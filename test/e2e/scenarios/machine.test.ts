// A Node fails together with its volume, and the spare store takes over. When the Node returns, it
// must delete its stale replicas.

import { test } from 'node:test';
import {
  askPod,
  busiestStore,
  DOWN_AFTER_MS,
  machineOf,
  readShards,
  readStores,
  type Shard,
  type Store,
  thinShards,
  untilTrue,
} from '../database.ts';
import { seconds, underLoad } from '../load.ts';
import { startMachine, stopMachine } from '../machines.ts';
import { needsMachines } from '../session.ts';

/**
 * Guards against hangs. Shorter than the default store timeout, so the configured one must apply.
 */
const MARGIN_MS = 180_000;
const CLEAN_MS = 180_000;

test('a Node fails and returns later', needsMachines(), async (context) => {
  await underLoad({ context }, async ({ tell, loadMachine }) => {
    const store = await busiestStore({ notOn: loadMachine });
    const machine = await machineOf(store.name);
    await stopMachine(machine);
    try {
      const tookMs = await untilTrue('the others have three replicas of each shard', {
        withinMs: DOWN_AFTER_MS + MARGIN_MS,
        problem: async () => {
          const others = (await readStores()).filter(
            ({ id, state }) => id !== store.id && state === 'up',
          );
          return await thinShards(others);
        },
      });
      tell(
        `the spare has taken over after ${seconds(tookMs)}, including the store timeout of ${seconds(DOWN_AFTER_MS)}`,
      );
    } finally {
      await startMachine(machine);
    }
    const cleanMs = await untilTrue('its stale replicas are deleted', {
      withinMs: CLEAN_MS,
      problem: () => staleShards(store),
    });
    tell(`stale replicas deleted ${seconds(cleanMs)} after its start`);
  });
});

/** Lists the shards that a store still holds although they are no longer placed on it. */
async function staleShards({ id, name }: Store): Promise<string> {
  const path = '/v1/shards?local=true';
  const held = (await askPod<{ readonly shards: readonly Shard[] }>(name, path)).shards;
  const placed = (await readShards())
    .filter(({ replicas }) => replicas.some(({ storeId }) => storeId === id))
    .map((shard) => shard.id);
  return held
    .filter((shard) => !placed.includes(shard.id))
    .map((shard) => `shard ${shard.id}`)
    .join(', ');
}
