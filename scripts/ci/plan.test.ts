import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { describeResults, type PlanContext, runPlan } from './plan.ts';
import type { Step, StepResult } from './step.ts';

async function run(steps: readonly Step[], context: Partial<PlanContext> = {}) {
  const saved: string[] = [];
  const results = await runPlan(steps, {
    write: () => {},
    signal: new AbortController().signal,
    earlier: new Map(),
    onResult: ({ outcome }) => saved.push(outcome),
    ...context,
  });
  return { results, saved, outcomes: results.map(({ outcome }) => outcome) };
}

test('the steps after a failure run, and every result is saved', async () => {
  const { outcomes, saved, results } = await run([
    { name: 'a', command: 'echo cause; false; true' },
    { name: 'b', command: 'true', needs: [() => 'Go is missing'] },
    { name: 'c', command: 'true' },
  ]);
  assert.deepEqual(outcomes, ['failed', 'skipped', 'passed']);
  assert.deepEqual(saved, outcomes);
  assert.match(describeResults(results, 61), /^=== a failed\ncause\n\nSTEP/);
  assert.match(describeResults(results, 61), /^all +1:01\n\nSkipped:\n {2}b: Go is missing$/m);
});

test('a step that has passed keeps its result and skips, and one that failed runs again', async () => {
  const passed = { name: 'a', outcome: 'passed', seconds: 5, skips: ['No helm'] } as const;
  const earlier = new Map<string, StepResult>([
    ['a', passed],
    ['b', { name: 'b', outcome: 'failed' }],
  ]);
  const steps = ['a', 'b'].map((name) => ({ name, command: 'false' }));
  const { results } = await run(steps, { earlier });
  assert.deepEqual(results[0], { ...passed, outcome: 'passed earlier' });
  assert.equal(results[1]?.outcome, 'failed');
});

test('an interrupted step has not passed, even if it exits with 0', async () => {
  // Not a trap: Bash can spin forever if the signal arrives while it starts a command.
  const program =
    "process.on('SIGINT', () => process.exit(0)); console.log('ready'); setInterval(() => {}, 1e3)";
  const stop = new AbortController();
  const { outcomes, saved } = await run(
    [
      { name: 'a', command: `exec '${process.execPath}' --eval "${program}"` },
      { name: 'b', command: 'true' },
    ],
    { signal: stop.signal, write: (text) => text.includes('ready') && stop.abort() },
  );
  assert.deepEqual(outcomes, ['interrupted', 'not run']);
  assert.deepEqual(saved, ['interrupted']);
});

test('a background step runs beside the next at the lowest priority, and can fail', async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'matrixkv-plan-'));
  const file = join(directory.path, 'done');
  const command = `until [ -e '${file}' ]; do sleep 0.1; done; nice; false`;
  let output = '';
  const { outcomes } = await run(
    [
      { name: 'a', command, isBackground: true },
      { name: 'b', command: `touch '${file}'` },
    ],
    { write: (text) => (output += text) },
  );
  assert.deepEqual(outcomes, ['failed', 'passed']);
  assert.match(output, /=== a\n19\n/);
});

test('the tests and suites that node:test skips are listed', async () => {
  const tests = `const { suite, test } = require("node:test");
    test("one", { skip: "No helm" }, () => {});
    suite("two", { skip: "No helm" }, () => {});
    test("three", { skip: true }, () => {});`;
  const command = `env -u NODE_TEST_CONTEXT '${process.execPath}' --test-reporter=spec -e '${tests}'`;
  const { results } = await run([{ name: 'a', command }]);
  assert.match(describeResults(results, 0), /2 tests of a: No helm\n {2}a test of a: three\n$/);
});
