import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

/** Threads wake the event loop with a write, and several wake-ups can share one. */
const TOLERANCES = { allocatedBytes: 0.1, messages: 0.02, systemCalls: 0.4, fsyncs: 0.02 };

const OPTIONS = { encoding: 'utf8', stdio: 'pipe', timeout: 280_000 } as const;

const skip = process.platform !== 'linux' && 'Needs /proc';

test(
  'no operation on a shard that was saturated exceeds its budget',
  { skip, timeout: 300_000 },
  () => checkBudget('budget.json', 1),
);

test('no operation on 128 shards exceeds its budget', { skip, timeout: 300_000 }, () =>
  checkBudget('budget-128.json', 128),
);

function checkBudget(file: string, shards: number): void {
  const program = join(import.meta.dirname, 'main.ts');
  const measured = JSON.parse(execFileSync(process.execPath, [program, String(shards)], OPTIONS));
  const budget = JSON.parse(readFileSync(join(import.meta.dirname, file), 'utf8'));
  const excesses = Object.keys(measured).flatMap((workload) =>
    Object.entries(TOLERANCES).flatMap(([unit, tolerance]) => {
      const [cost, allowed] = [measured[workload][unit], budget[workload][unit]];
      const isWithin = Number.isFinite(cost) && cost <= allowed * (1 + tolerance);
      return isWithin ? [] : [`${workload}: ${cost} ${unit} instead of ${allowed}`];
    }),
  );
  assert.deepEqual(Object.keys(measured), Object.keys(budget));
  assert.deepEqual(excesses, [], `${excesses.join('\n')}\nSee docs/reference/performance.md.`);
}
