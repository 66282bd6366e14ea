import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { describeResults, type PlanContext, runPlan } from './plan.ts';
import type { Step } from './step.ts';

async function run(steps: readonly Step[], context: Partial<PlanContext> = {}) {
  const saved: string[] = [];
  const results = await runPlan(steps, {
    write: () => {},
    signal: new AbortController().signal,
    passedEarlier: new Map(),
    onPassed: ({ name }) => saved.push(name),
    ...context,
  });
  return { results, saved, outcomes: results.map(({ outcome }) => outcome) };
}

test('the steps after a failure run, and only those that passed are saved', async () => {
  const { outcomes, saved, results } = await run([
    { name: 'a', command: 'false; true' },
    { name: 'b', command: 'true', needs: [() => 'Go is missing'] },
    { name: 'c', command: 'true' },
  ]);
  assert.deepEqual(outcomes, ['failed', 'skipped', 'passed']);
  assert.deepEqual(saved, ['c']);
  assert.match(describeResults(results, 61), /^all +1:01\n\nSkipped:\n {2}b: Go is missing$/m);
});

test('a step that has passed does not run again', async () => {
  const passedEarlier = new Map([['a', 5]]);
  const { results } = await run([{ name: 'a', command: 'false' }], { passedEarlier });
  assert.deepEqual(results, [{ name: 'a', outcome: 'passed earlier', seconds: 5 }]);
});

test('an interrupted step has not passed, even if it exits with 0', async () => {
  const stop = new AbortController();
  const { outcomes, saved } = await run(
    [
      { name: 'a', command: "trap 'exit 0' INT; echo ready; while true; do sleep 0.1; done" },
      { name: 'b', command: 'true' },
    ],
    { signal: stop.signal, write: (text) => text.includes('ready') && stop.abort() },
  );
  assert.deepEqual(outcomes, ['interrupted', 'not run']);
  assert.deepEqual(saved, []);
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
