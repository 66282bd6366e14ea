// Prophet shrinks from two voters to one. The removed member applies its removal, and the other one
// crashes before that is on its disk. Unless it asks, it waits for a vote that nobody can give.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sleep } from '../../src/lib/kernel/clock.ts';
import { PROPHET_SHARD } from '../../src/lib/kernel/ids.ts';
import { readMeta } from '../../src/node/core/shard/shard-records.ts';
import { once, runScene } from './scenario.ts';
import type { RunSeen } from './simulation.ts';
import { SimulatedClock } from './world/simulated-clock.ts';
import { PROPHETS } from './world/topologies.ts';

const SLOW_FROM_MS = 6_000;

/** True if the last voter came back without knowing that it is the last. */
async function shrinkAndCrash({ world, scheduler }: RunSeen): Promise<boolean> {
  const clock = new SimulatedClock({ scheduler });
  const metaOf = (name: string) =>
    readMeta(world.disks().get(name) ?? assert.fail(), PROPHET_SHARD);
  const remove = async (name: string) => {
    const endpoint = world.targets()[0]?.endpoint() ?? assert.fail();
    const context = { deadline: endpoint.clock.now() + 10_000 };
    await endpoint.admin?.changeMember({ action: 'remove', name, isForced: true }, context);
    while (metaOf(name)?.state !== 'tombstone') await sleep(clock, 5);
  };
  await sleep(clock, 3_000);
  await remove('three');
  await sleep(clock, SLOW_FROM_MS - clock.now());
  await remove('two');
  world.restart('one', 100);
  return metaOf('one')?.meta.replicas.length === 2;
}

test('the last voter of Prophet learns from the removed member that it is the last', async () => {
  let hasForgotten = false;
  for (let seed = 1; !hasForgotten; seed += 1) {
    assert.ok(seed <= 20, 'No crash lost the removal');
    let script = Promise.resolve(false);
    const { prophet } = await runScene({
      seed,
      nodes: PROPHETS,
      clients: 1,
      pauseMsMax: 1_000,
      faultsMs: 15_000,
      faults: [once({ type: 'slow-disk', node: 'one', factor: 30, forMs: 5_000 }, SLOW_FROM_MS)],
      onBegin: (run) => {
        script = shrinkAndCrash(run);
      },
    });
    hasForgotten = await script;
    assert.deepEqual(
      prophet.membership?.members.map(({ name }) => name),
      ['one'],
    );
  }
});
