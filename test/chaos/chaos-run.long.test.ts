// The gate's chaos run: a short one with real nodes, most kinds of faults and all workloads.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { HistoryReader } from '../../src/lib/verify/history-file.ts';
import { INVARIANT_NAMES } from '../../src/lib/verify/invariants/workload-names.ts';
import { checkLinearizable } from '../../src/lib/verify/linearizable.ts';
import { startProgram } from '../harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../harness/temporary-directory.ts';
import { FAULT_KINDS } from './faults/fault.ts';

const MAIN = fileURLToPath(new URL('main.ts', import.meta.url));
/** Seven of `KINDS` in twenty seconds. */
const SEED = 4_550;
const KINDS = FAULT_KINDS.filter((kind) => kind !== 'split').join(',');

test('a chaos run of twenty seconds passes, and reports its results', {
  timeout: 240_000,
}, async (t) => {
  const directory = await makeDirectory();
  t.after(() => removeDirectory(directory));
  const history = join(directory, 'history.jsonl');
  const args = ['--duration', '20s', '--seed', String(SEED), '--history', history];
  const run = startProgram([MAIN, ...args, '--faults', KINDS]);
  const { code } = await run.ended;
  const output = run.output();
  t.diagnostic(output);
  assert.equal(code, 0, output);
  assert.match(output, /^Verdict: linearizable/m);
  assert.match(output, /^Healthy again after /m);
  for (const name of INVARIANT_NAMES) assert.match(output, new RegExp(`^${name} +passed`, 'm'));
  assert.match(output, /^Repeat: npm run chaos -- --duration 20s --seed 4550 --nodes 4 /m);
  // The file is the whole history, and anybody can judge it again.
  const reader = new HistoryReader();
  for (const line of (await readFile(history, 'utf8')).split('\n')) reader.push(line);
  const operations = reader.finish();
  assert.equal(`${operations.length}`, /\((\d+) operations/.exec(output)?.[1]);
  assert.equal(checkLinearizable(operations).type, 'linearizable');
});
