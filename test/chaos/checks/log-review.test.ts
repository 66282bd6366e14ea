import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, test } from 'node:test';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { reviewLogs } from './log-review.ts';

describe('the log review', () => {
  let directory = '';
  beforeEach(async () => {
    directory = await makeDirectory();
  });
  afterEach(async () => {
    await removeDirectory(directory);
  });

  async function review(...lines: readonly string[]): Promise<readonly string[]> {
    const path = join(directory, 'node0.log');
    await writeFile(path, lines.map((line) => `${line}\n`).join(''));
    return await reviewLogs([{ node: 'node0', path }]);
  }

  function entry(level: string, msg: string): string {
    return JSON.stringify({ level, msg });
  }

  test('reports each kind of error once', async () => {
    const damaged = entry('error', 'Replica is corrupt and was quarantined');
    const found = await review(entry('info', 'x'), damaged, damaged, entry('warn', 'y'));
    assert.deepEqual(found, [
      `node0 logged: Replica is corrupt and was quarantined (2 times)\n    ${damaged}`,
    ]);
  });

  test('ignores errors that faults explain', async () => {
    const found = await review(
      entry('error', 'Too many stores are down; re-replication is paused'),
      entry('error', 'Disk is nearly full: delete keys or enlarge the volume'),
      'Cannot write to storage /x/db, so the node must stop: IO error: No space left on device',
      '',
    );
    assert.deepEqual(found, []);
  });

  test('reports output that is not a log line', async () => {
    const [found, ...more] = await review('TypeError: x is undefined', '    at y (z.ts:1:2)');
    assert.match(
      found ?? '',
      /^node0 logged: a line that is not a log record \(2 times\)\n +TypeError: x/,
    );
    assert.deepEqual(more, []);
  });
});
