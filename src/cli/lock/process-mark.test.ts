import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { newMark, withMarkedLimit } from './process-mark.ts';
import { readProcFile } from './process-table.ts';

const NEEDS_PRLIMIT = { skip: spawnSync('prlimit').status !== 0 && 'This test needs prlimit' };
/** Runs the real program, but gets SIGINT first if the file `prlimit.interrupt` exists. */
const WRAPPER = `#!/bin/sh
rm "$0.interrupt" && kill -INT $$
PATH=\${PATH#*:} exec prlimit "$@"`;

test(
  'withMarkedLimit() removes the mark although Ctrl-C kills prlimit',
  NEEDS_PRLIMIT,
  async (t) => {
    const directory = await mkdtemp(join(tmpdir(), 'matrixkv-mark-'));
    t.after(() => rm(directory, { recursive: true }));
    await writeFile(join(directory, 'prlimit'), WRAPPER, { mode: 0o700 });
    process.env['PATH'] = `${directory}:${process.env['PATH']}`;
    const before = readProcFile(process.pid, 'limits');
    const { isLimitMarked } = withMarkedLimit(newMark(), () =>
      writeFileSync(join(directory, 'prlimit.interrupt'), ''),
    );
    assert.deepEqual([isLimitMarked, readProcFile(process.pid, 'limits')], [true, before]);
  },
);
