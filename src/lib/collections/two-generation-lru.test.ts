import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../kernel/bytes.ts';
import { generateBytes, SeededRandom } from '../kernel/random.ts';
import { TwoGenerationLru } from './two-generation-lru.ts';

const filled = (number: number): Buffer => Buffer.alloc(200, `${number} `);

test('TwoGenerationLru keeps recently used entries, and evicts the rest to stay within its budget', () => {
  const map = new TwoGenerationLru(10_000);
  map.set(utf8('used'), filled(-1));
  for (let number = 0; number < 1000; number += 1) {
    map.set(utf8(`new ${number}`), filled(number));
    assert.deepEqual(map.get(utf8('used')), filled(-1), `after ${number}`);
  }
  const kept = Array.from({ length: 1000 }, (_, number) => map.get(utf8(`new ${number}`)));
  assert.equal(kept[0], undefined);
  assert.deepEqual(kept[999], filled(999));
  assert.ok(kept.filter((value) => value !== undefined).length < 100);
});

test('TwoGenerationLru returns the latest value or nothing, and never mutates a returned value', () => {
  const random = new SeededRandom(1);
  const map = new TwoGenerationLru(3_000);
  const expected = new Map<string, Buffer>();
  const given: [Buffer, Buffer | undefined][] = [];
  // The first two have one hash. Short entries use up the slots before the memory.
  const draw = (): string => ['k4uzx', 'kf2ad', ''][random.below(20)] ?? `${random.below(300)}`;
  for (let step = 1; step <= 50_000; step += 1) {
    const name = draw();
    if (step % 9_000 === 0) {
      map.clear();
      expected.clear();
    } else if (random.below(5) === 0) {
      map.delete(utf8(name));
      expected.delete(name);
    } else {
      const value = Buffer.from(
        generateBytes(random, step % 2_000 === 1 ? 4_000 : random.below(3)),
      );
      map.set(utf8(name), value);
      expected.set(name, value);
    }
    const asked = draw();
    const found = map.get(utf8(asked));
    if (found !== undefined) given.push([found, expected.get(asked)]);
  }
  assert.ok(given.length > 10_000, `Only ${given.length} were found`);
  for (const [found, value] of given) assert.deepEqual(found, value);
});
