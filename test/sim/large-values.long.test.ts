// Values as large as can be configured, where everything about a shard has to carry them: its log,
// and a snapshot for a replica that was away.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { WriteResult } from '../../src/lib/api/kv/kv-types.ts';
import { must } from '../../src/lib/kernel/assert.ts';
import { SeededRandom } from '../../src/lib/kernel/random.ts';
import { dataKey } from '../../src/node/core/storage/keys.ts';
import { CALM_NETWORK, NOTHING_LOST } from './faults/fault-plan.ts';
import { makeRealNode, USUAL_SETTINGS } from './world/real-node.ts';
import { Scheduler } from './world/scheduler.ts';
import { World } from './world/world.ts';

const NAMES = ['one', 'two', 'three'];
const VALUE_BYTES = 3 * 2 ** 20;
const WRITES = 8;

test('a replica that was down gets a snapshot with values of megabytes', async () => {
  const scheduler = new Scheduler();
  const world = new World({
    scheduler,
    random: new SeededRandom(1),
    names: NAMES,
    makeNode: makeRealNode({ ...USUAL_SETTINGS, shardCapacityBytes: 2 ** 30, logEntriesMax: 2 }),
    plan: {
      faults: [{ atMs: 5_000, fault: { type: 'crash', node: 'three', downMs: 10_000 } }],
      disk: { writeMicrosMin: 500, writeMicrosMax: 2_000, slowPerMille: 0 },
      network: CALM_NETWORK,
      lossiness: NOTHING_LOST,
      driftsPpm: [],
      wallErrorMsMax: 0,
    },
  });
  world.start();
  await scheduler.run({ untilMs: 6_000 });
  const keys = Array.from({ length: WRITES }, (_, at) => Buffer.from(`key ${at}`));
  for (const [at, key] of keys.entries()) {
    const written = await put(world, scheduler, { key, value: Buffer.alloc(VALUE_BYTES, at) });
    assert.ok(written.applied);
  }
  const hasAll = (name: string): boolean => {
    const disk = must(world.disks().get(name), `There is a machine ${name}`);
    return keys.every((key) => disk.get(dataKey(key)) !== undefined);
  };
  // Writes are answered when they are committed, which is before they are on the disk of the
  // leader.
  await scheduler.run({ untilMs: scheduler.now() + 1_000 });
  assert.deepEqual(NAMES.map(hasAll), [true, true, false]);
  await scheduler.run({ untilMs: 30_000 });
  assert.ok(hasAll('three'));
});

async function put(
  world: World,
  scheduler: Scheduler,
  request: { readonly key: Uint8Array; readonly value: Uint8Array },
): Promise<WriteResult> {
  const endpoint = must(world.targets()[0]?.endpoint(), 'The first machine runs');
  const { kv, clock } = endpoint;
  let result: WriteResult | undefined;
  const writing = kv.put(request, { deadline: clock.now() + 5_000 }).then((written) => {
    result = written;
  });
  await scheduler.run({
    untilMs: scheduler.now() + 6_000,
    until: () => result !== undefined,
  });
  await writing;
  return must(result, 'The write has ended');
}
