import assert from 'node:assert/strict';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, test } from 'node:test';
import { type Started, startProgram } from '../harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../harness/temporary-directory.ts';
import { keepRunDirectory, makeRunDirectory, removeLeftovers } from './run-directory.ts';

describe('the directory of a run', () => {
  let parent = '';
  const started: Started[] = [];
  beforeEach(async () => {
    parent = await makeDirectory();
  });
  afterEach(async () => {
    for (const one of started.splice(0)) one.signal('SIGKILL');
    await removeDirectory(parent);
  });

  /** A process that stands still, as a node does whose run was killed in the middle of a pause. */
  function startFrozen(directory: string): Started {
    const wait = ['--eval', 'setInterval(() => {}, 1000)', '--'];
    const one = startProgram([...wait, '--data-dir', join(directory, 'node1')]);
    started.push(one);
    one.signal('SIGSTOP');
    return one;
  }

  /** As if its run had been killed. */
  async function orphan(directory: string): Promise<void> {
    const owner = JSON.parse(await readFile(join(directory, 'owner.json'), 'utf8'));
    // The same process id, but another process.
    await writeFile(join(directory, 'owner.json'), JSON.stringify({ ...owner, started: '1' }));
  }

  test('is removed with its processes by the next run if its own run was killed', async () => {
    const directory = await makeRunDirectory(parent);
    await mkdir(join(directory, 'node1'));
    const frozen = startFrozen(directory);
    await orphan(directory);
    assert.deepEqual(await removeLeftovers(parent), [directory]);
    assert.deepEqual(await readdir(parent), []);
    assert.equal((await frozen.ended).signal, 'SIGKILL');
  });

  test('is not removed while its run is alive, if it is kept, or if it is foreign', async () => {
    const living = await makeRunDirectory(parent);
    const frozen = startFrozen(living);
    const kept = await makeRunDirectory(parent);
    await keepRunDirectory(kept);
    const foreign = join(parent, 'matrixkv-chaos-mine');
    await mkdir(foreign);
    assert.deepEqual(await removeLeftovers(parent), []);
    assert.equal((await readdir(parent)).length, 3);
    assert.ok(frozen.isRunning());
  });
});
