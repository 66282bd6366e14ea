import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { InFlightMap } from './in-flight.ts';
import { SeededRandom } from './random.ts';

test('it holds the same entries as a Map, in the same order', () => {
  const random = new SeededRandom(1);
  const [ours, model] = [new InFlightMap<number, number>(), new Map<number, number>()];
  for (let step = 0; step < 5000; step += 1) {
    const key = random.below(40);
    if (random.below(2) === 0) assert.equal(ours.delete(key), model.delete(key));
    else for (const map of [ours, model]) map.set(key, step);
    assert.deepEqual(ours.entries(), [...model]);
  }
});

/** The bytes that reach the old generation while 20,000 short-lived entries pass the map. */
function promotedBytes(map: 'Map' | 'InFlightMap'): number {
  const program = `
    import { getHeapSpaceStatistics } from 'node:v8';
    import { InFlightMap } from '${import.meta.resolve('./in-flight.ts')}';
    const old = () => getHeapSpaceStatistics().find((one) => one.space_name === 'old_space');
    const map = new ${map}();
    map.set(-1, []);
    gc();
    gc();
    const before = old().space_used_size;
    for (let id = 0; id < 20_000; id += 1) {
      map.set(id, new Array(100).fill(id));
      map.delete(id - 3);
    }
    console.log(String(old().space_used_size - before));`;
  const flags = ['--expose-gc', '--max-semi-space-size=1', '--input-type=module'];
  return Number(execFileSync(process.execPath, [...flags, '--eval', program]));
}

test('finished entries die in minor GCs, unlike those of a Map', () => {
  assert.ok(promotedBytes('InFlightMap') < promotedBytes('Map') / 5);
});
