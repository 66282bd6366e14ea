import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8, view } from '../../../../lib/kernel/bytes.ts';
import { Coverage } from './coverage.ts';
import { checkListSize } from './list-size.ts';
import type { ShardReport } from './participant.ts';

/** Reads `start-end@version`. */
function reportOf(text: string): ShardReport {
  const [start = '', end = '', version = '1'] = text.split(/[-@]/);
  const range = { start: utf8(start), end: utf8(end) };
  const state = { shardId: 1, generation: 1, lastVersion: Number(version) };
  return { ...range, ...state, sizeBytes: 0, lockedBy: [], commits: [] };
}

const CASES = [
  ['ends at a gap', ['-b', 'c-'], '-b@1 gap at b'],
  ['finds a gap before the first key', ['b-'], 'gap at '],
  ['prefers a shard to the parts of its split', ['-a', 'a-b', '-b', 'b-c', 'b-'], '-b@1 b-@1'],
  ['prefers the newer report of a range', ['-@2', '-@3', '-@1'], '-@3'],
  ['ignores a range that does not advance', ['-b', 'b-b', 'b-a'], '-b@1 gap at b'],
] as const;

for (const [name, reports, expected] of CASES) {
  test(`walk() ${name}, in any order of the reports`, () => {
    for (const ordered of [reports, reports.toReversed()]) {
      const coverage = new Coverage();
      coverage.add(1, ordered.map(reportOf));
      const { shards, gap } = coverage.walk();
      const words = shards.map((one) => `${view(one.start)}-${view(one.end)}@${one.lastVersion}`);
      if (gap !== undefined) words.push(`gap at ${view(gap)}`);
      assert.equal(words.join(' '), expected);
    }
  });
}

test('checkListSize() accepts 100,000 shards, unless their keys are very long', () => {
  const shardsWith = (keyBytes: number) => {
    const key = new Uint8Array(keyBytes);
    return new Array(100_000).fill({ start: key, end: key });
  };
  checkListSize(shardsWith(100), 'store');
  checkListSize(shardsWith(300), 'cluster');
  const rejection = { code: 'TOO_LARGE', text: /100000 shards/ };
  assert.throws(() => checkListSize(shardsWith(300), 'store'), rejection);
  assert.throws(() => checkListSize(shardsWith(4096), 'cluster'), rejection);
});
