// Who may read the files that a node and `mkv` create.

import assert from 'node:assert/strict';
import { chmod, readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { MKV } from '../../harness/local-cluster.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { startProgram } from '../../harness/started-processes.ts';

/** The directory and everything in it. */
async function pathsIn(directory: string): Promise<readonly string[]> {
  const names = await readdir(directory, { recursive: true });
  return ['', ...names].map((name) => join(directory, name));
}

async function openToOthers(directory: string): Promise<readonly string[]> {
  const open: string[] = [];
  for (const path of await pathsIn(directory)) if ((await stat(path)).mode & 0o007) open.push(path);
  return open;
}

test('other users cannot read a data directory or the files of mkv, whatever the umask', async (t) => {
  process.umask(0o000);
  const nodes = await PlainNodes.prepare({ nodes: 1 });
  t.after(() => nodes.close());
  const directory = nodes.dataDirectory(0);
  const mkv = async (...args: readonly string[]): Promise<string> => {
    const program = startProgram([MKV, ...args], { environment: { MKV_ENDPOINT: nodes.url(0) } });
    assert.equal((await program.ended).code, 0, program.output());
    return program.output();
  };
  await nodes.start(0);
  await nodes.untilReady([0], 60_000);
  assert.match(await mkv('--timeout=60s', 'lock', 'l', '--', 'sh', '-c', 'umask'), /^0000$/m);
  await nodes.stop(0);
  await mkv('recover', 'collect', directory, '--to', join(directory, 'report'));
  assert.deepEqual(await openToOthers(directory), []);

  // As an earlier release has left it, on a volume with `fsGroup`.
  for (const path of await pathsIn(directory)) {
    if (!path.endsWith('report')) await chmod(path, (await stat(path)).isFile() ? 0o664 : 0o2775);
  }
  await nodes.start(0);
  await nodes.untilReady([0], 60_000);
  await nodes.stop(0);
  assert.deepEqual(await openToOthers(directory), []);
  assert.equal((await stat(directory)).mode & 0o7777, 0o2770);
});
