import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

/** Threads wake the event loop with a write, and several wake-ups can share one. */
const TOLERANCES = { allocatedBytes: 0.1, messages: 0.02, systemCalls: 0.4, fsyncs: 0.02 };

const OPTIONS = { encoding: 'utf8', timeout: 280_000 } as const;

const skip = process.platform !== 'linux' && 'Needs /proc';

test('no operation costs more than its budget', { skip, timeout: 300_000 }, () => {
  const program = join(import.meta.dirname, 'main.ts');
  const measured = JSON.parse(execFileSync(process.execPath, [program], OPTIONS));
  const budget = JSON.parse(readFileSync(join(import.meta.dirname, 'budget.json'), 'utf8'));
  const excesses = Object.keys(measured).flatMap((workload) =>
    Object.entries(TOLERANCES).flatMap(([unit, tolerance]) => {
      const [cost, allowed] = [measured[workload][unit], budget[workload][unit]];
      const isWithin = Number.isFinite(cost) && cost <= allowed * (1 + tolerance);
      return isWithin ? [] : [`${workload}: ${cost} ${unit} instead of ${allowed}`];
    }),
  );
  assert.deepEqual(Object.keys(measured), Object.keys(budget));
  assert.deepEqual(excesses, [], `${excesses.join('\n')}\nSee docs/reference/performance.md.`);
});
