import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { test } from 'node:test';
import { CommandProcesses } from './command-processes.ts';
import { markEnvironment, newMark } from './process-mark.ts';
import { PS_TABLE, systemProcessTable } from './process-table.ts';

const NEEDS_PS = { skip: !existsSync('/bin/ps') && 'This test needs ps' };

for (const [name, table] of Object.entries({ system: systemProcessTable(), ps: PS_TABLE })) {
  test(`the ${name} table finds orphans and children without the mark`, NEEDS_PS, async () => {
    const [outer, inner] = [newMark(), newMark()];
    const processes = new CommandProcesses({ table, mark: outer, ownerPid: process.pid });
    const script = `(sleep 100 &); env -i sh -c 'echo; exec sleep 100' & wait`;
    const env = markEnvironment(markEnvironment(process.env, outer), inner);
    const child = spawn('sh', ['-c', script], { env });
    await once(child.stdout, 'data');
    assert.ok(processes.list().some(({ pid }) => pid === child.pid));
    // The child without the mark becomes an orphan, and is known only from the look above.
    child.kill('SIGKILL');
    await once(child, 'exit');
    const left = processes.list();
    assert.ok(left.length > 0);
    // The pipe closes when the last process has exited.
    await Promise.all([processes.end(0), once(child.stdout.resume(), 'close')]);
    assert.deepEqual(
      left.filter(({ pid }) => table.find(pid) !== undefined),
      [],
    );
  });
}
