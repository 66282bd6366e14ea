// Runs the compliance suites of Keyv and abstract-level on the installed adapters. Each runs in a
// child process, because one needs Vitest and the other tape.

import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { mustRun } from '../../chaos/tools.ts';

export interface SuiteOptions {
  /** Has the test runners, and resolves the package and its peers. */
  readonly project: string;
  readonly address: string;
}

export interface Counts {
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
}

const KEYV_SUITE = `
import keyvTestSuite, { keyvIteratorTests } from '@keyv/test-suite';
import Keyv from 'keyv';
import { connect } from 'matrixkv/client';
import { KeyvMatrix } from 'matrixkv/keyv';
import * as test from 'vitest';

const client = await connect({ endpoints: [process.env.ADDRESS] });
test.afterAll(() => client.close());
const store = () => new KeyvMatrix({ client });
keyvTestSuite(test, Keyv, store);
keyvIteratorTests(test, Keyv, store);
`;

const LEVEL_SUITE = `
// The suite compares classes, so it needs the adapter's abstract-level, not that of quadstore.
const suite = require('../node_modules/abstract-level/test');
const { connect } = require('matrixkv/client');
const { MatrixLevel } = require('matrixkv/level');
const test = require('tape');

connect({ endpoints: [process.env.ADDRESS] }).then((client) => {
  const own = { client, snapshots: { true: true, false: false }[process.env.SNAPSHOTS] };
  let count = 0;
  const name = () => 'db-' + own.snapshots + count++;
  test.onFinish(() => client.close());
  suite({ test, factory: (options) => new MatrixLevel(name(), { ...options, ...own }) });
});
`;

/** Counts tests. Throws with the output if one fails. */
export async function runKeyvSuite({ project, address }: SuiteOptions): Promise<Counts> {
  await writeFile(join(project, 'keyv.test.mjs'), KEYV_SUITE);
  const report = join(project, 'keyv.json');
  const vitest = [process.execPath, join(project, 'node_modules/vitest/vitest.mjs'), 'run'];
  const reporters = ['--reporter=default', '--reporter=json', `--outputFile=${report}`];
  const timeouts = ['--testTimeout=60000', '--hookTimeout=60000'];
  await mustRun([...vitest, 'keyv.test', '--root', project, ...reporters, ...timeouts], {
    environment: { ADDRESS: address },
  });
  const json = JSON.parse(await readFile(report, 'utf8'));
  const [passed, failed] = [json.numPassedTests, json.numFailedTests];
  return { passed, failed, skipped: json.numTotalTests - passed - failed };
}

/** Counts assertions. Throws with the output if one fails. */
export async function runLevelSuite(
  options: SuiteOptions & { readonly snapshots: boolean | undefined },
): Promise<Counts> {
  const { project, address, snapshots } = options;
  const program = join(project, 'level-suite.cjs');
  await writeFile(program, LEVEL_SUITE);
  const environment = { ADDRESS: address, SNAPSHOTS: String(snapshots) };
  const output = await mustRun([process.execPath, program], { environment });
  const count = (pattern: RegExp): number => output.match(pattern)?.length ?? 0;
  return {
    passed: count(/^ok /gm),
    failed: count(/^not ok /gm),
    skipped: count(/# SKIP\b|^ok \d+ skip$/gm),
  };
}
