// A location in a real directory: overlapping commands, and a full disk.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { runMkv } from '../../../src/cli/testing/run-mkv.ts';
import { createBackup } from '../../../src/lib/backup/create/create-backup.ts';
import { DirectoryStore } from '../../../src/lib/backup/stores/directory-store.ts';
import { MemoryCluster } from '../../../src/lib/backup/testing/memory-cluster.ts';
import { WITHOUT_KEYSPACES } from '../../../src/lib/backup/testing/without-keyspaces.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { SystemRandom } from '../../../src/lib/kernel/random.ts';
import { mustRun, runTool } from '../../chaos/tools.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { describeOverlaps } from './overlap-suite.ts';

const root = await makeDirectory();
after(() => removeDirectory(root));

const ports = { clock: new SystemClock(), random: new SystemRandom() };
const newPath = (): string => join(root, randomBytes(8).toString('hex'));

describeOverlaps('a directory', async () => new DirectoryStore({ path: newPath(), ...ports }));

for (const [lacking, fillerBytes] of [
  ['blocks', 2 ** 20],
  ['inodes', 0],
] as const) {
  test(`prune and delete free a disk that has no ${lacking} left`, async (t) => {
    const disk = newPath();
    await mkdir(disk);
    const options = ['-t', 'tmpfs', '-o', 'size=1m,nr_inodes=64'];
    const mounted = await runTool(['mount', ...options, 'matrixkv-test', disk]);
    if (mounted.code !== 0) return t.skip(`Cannot mount a tmpfs: ${mounted.output.trim()}`);
    t.after(() => mustRun(['umount', disk]));
    const location = join(disk, 'location');
    const cluster = new MemoryCluster(ports.clock);
    const backUp = async (): Promise<string> => {
      cluster.write(utf8('key'), randomBytes(100_000));
      const store = new DirectoryStore({ path: location, ...ports });
      return (
        await createBackup({ ...WITHOUT_KEYSPACES, store, ...ports, snapshots: cluster.snapshots })
      ).backup.name;
    };
    const onFullDisk = async (command: string, ...args: string[]): Promise<unknown> => {
      await assert.rejects(async () => {
        for (;;)
          await writeFile(join(disk, randomBytes(8).toString('hex')), Buffer.alloc(fillerBytes));
      }, /ENOSPC/);
      await assert.rejects(backUp(), { code: 'DISK_FULL' });
      const result = await runMkv(['backup', command, location, ...args, '-o', 'json'], {
        environment: {},
      });
      assert.equal(result.code, 0, result.notes);
      return JSON.parse(result.out);
    };
    const [a, b = '', c, failed] = [await backUp(), await backUp(), await backUp(), await backUp()];
    await rm(join(location, 'backups', `${failed}.json`));
    // A copy of a location may lack the empty folder.
    await rm(join(location, 'locks'), { recursive: true });

    assert.partialDeepStrictEqual(await onFullDisk('verify', '--all'), { failed: [] });
    const nothingOld = { deleted: [], deletedChunks: 1 };
    assert.partialDeepStrictEqual(await onFullDisk('prune', '--keep=3'), nothingOld);
    assert.partialDeepStrictEqual(await onFullDisk('prune', '--keep=2'), { deleted: [a] });
    assert.partialDeepStrictEqual(await onFullDisk('delete', b), { kept: [c], deletedChunks: 1 });
    assert.partialDeepStrictEqual(await onFullDisk('verify'), { intact: [{ name: c }] });
  });
}

test('a read-only directory is reported as a denial by the storage', async (t) => {
  const path = newPath();
  await mkdir(path);
  const mounted = await runTool(['mount', '-t', 'tmpfs', 'matrixkv-test', path]);
  if (mounted.code !== 0) return t.skip(`Cannot mount a tmpfs: ${mounted.output.trim()}`);
  t.after(() => mustRun(['umount', path]));
  const { snapshots } = new MemoryCluster(ports.clock);
  await createBackup({
    ...WITHOUT_KEYSPACES,
    store: new DirectoryStore({ path, ...ports }),
    ...ports,
    snapshots,
  });
  await mustRun(['mount', '-o', 'remount,ro', path]);
  const { code, notes } = await runMkv(['backup', 'prune', path, '--keep=1'], { environment: {} });
  assert.match(notes, /EROFS/);
  assert.doesNotMatch(notes, /whoami/);
  assert.equal(code, 8);
});
