// Runs Go tests against the nodes, and reports each as a subtest.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { promisify } from 'node:util';
import { startCommand } from '../../harness/started-processes.ts';

export const GO_MODULE = join(import.meta.dirname, 'go');

export interface GoTests {
  readonly endpoints: readonly string[];
  readonly module: string;
  /** The packages and flags of `go test`. */
  readonly args: readonly string[];
  readonly environment?: NodeJS.ProcessEnv;
  /** For each reason, the tests that must not start. README.md must name all skipped ones. */
  readonly skipped?: Readonly<Record<string, readonly string[]>>;
}

/** A line of `go test -json`. */
interface Report {
  readonly Action: string;
  readonly Package?: string;
  readonly Test?: string;
  readonly Output?: string;
}

interface Result {
  readonly name: string;
  /** `pass`, `fail` or `skip`, unless the test has not ended. */
  action: string;
  /** Without the lines that announce the start and the end. */
  readonly log: string[];
}

const { ETCD_RUN: RUN = '' } = process.env;
const ENDS = ['pass', 'fail', 'skip'];

/** Returns its standard output. */
export async function go(...args: readonly string[]): Promise<string> {
  return (await promisify(execFile)('go', args)).stdout.trim();
}

/** Returns the log of all tests. */
export async function runGoTests(t: TestContext, tests: GoTests): Promise<readonly string[]> {
  const { endpoints, module, args, environment, skipped = {} } = tests;
  const flags = ['-json', '-count=1', '-vet=off', '-timeout=30m', '-ldflags=-s -w'];
  const selection = [`-run=${RUN}`, `-skip=^(${Object.values(skipped).flat().join('|')})$`];
  const program = startCommand(['go', 'test', '-C', module, ...flags, ...selection, ...args], {
    environment: { ...environment, MATRIXKV_ENDPOINTS: endpoints.join(',') },
  });
  const { code } = await program.ended;
  const { results, otherOutput } = parse(program.output());
  for (const [reason, names] of Object.entries(skipped))
    results.push(...names.map((name) => ({ name, action: 'skip', log: [reason] })));
  // Go reports a test as passed even if all its subtests were skipped.
  for (const parent of results.filter(({ action }) => action === 'pass')) {
    const children = results.filter(({ name }) => name.startsWith(`${parent.name}/`));
    if (children.length === 0 || children.some(({ action }) => action !== 'skip')) continue;
    parent.action = 'skip';
    parent.log.push(...children.flatMap(({ log }) => log));
  }
  for (const { name, action, log } of results) {
    // A subtest that has passed is only counted.
    if (name.includes('/') && action === 'pass') continue;
    const reason = action === 'skip' && (log.at(-1)?.replace(/^\S+\.go:\d+: /, '') ?? true);
    await t.test(name, { skip: reason }, () => assert.ok(action === 'pass', log.join('\n')));
  }
  t.diagnostic(`tests: ${count(results.filter(({ name }) => !name.includes('/')))}`);
  t.diagnostic(`subtests: ${count(results.filter(({ name }) => name.includes('/')))}`);
  assert.equal(code, 0, otherOutput);
  if (tests.skipped !== undefined) await assertSkipsAreListed(results);
  assert.ok(results.some(({ action }) => action === 'pass'));
  return results.flatMap(({ log }) => log);
}

async function assertSkipsAreListed(results: readonly Result[]): Promise<void> {
  const manual = await readFile(join(import.meta.dirname, 'README.md'), 'utf8');
  const unlisted = results
    .filter(({ action }) => action === 'skip')
    .map(({ name }) => name.replace(/\/.*/, ''))
    .filter((name) => !manual.includes(`\`${name}\``));
  assert.deepEqual(unlisted, [], 'README.md must list every skipped test');
}

function parse(output: string): { results: Result[]; otherOutput: string } {
  const results = new Map<string, Result>();
  let otherOutput = '';
  for (const line of output.split('\n')) {
    const report: Report = line.startsWith('{') ? JSON.parse(line) : { Output: `${line}\n` };
    const { Action: action, Test: name, Output: text = '' } = report;
    if (name === undefined) {
      otherOutput += text;
      continue;
    }
    const key = `${report.Package} ${name}`;
    const result = results.get(key) ?? { name, action, log: [] };
    results.set(key, result);
    if (ENDS.includes(action)) result.action = action;
    if (!/^\s*(?:===|---|$)/.test(text)) result.log.push(text.trim());
  }
  return { results: [...results.values()], otherOutput };
}

function count(results: readonly Result[]): string {
  return ENDS.map((end) => `${end} ${results.filter(({ action }) => action === end).length}`).join(
    ', ',
  );
}
