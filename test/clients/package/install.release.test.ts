// Installs the package in a project outside the repository, from Git and from a tarball.

import assert from 'node:assert/strict';
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { mustRun, runTool } from '../../chaos/tools.ts';
import {
  assertGracefulExit,
  assertNoOrphanAfterKill,
  startServer,
} from '../../harness/server-process.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { takeFirstSteps } from './first-steps.ts';
import { makeGitSource } from './git-source.ts';
import { installNode } from './other-nodes.ts';
import { packWorkTree } from './work-tree.ts';

const LEVEL = 'abstract-level@3.1.1';
const KEYV_5 = 'keyv@5.6.0';
const KEYV_6 = 'keyv@6.3.0';
const PATIENCE = { timeout: 600_000 };

describe('The package', PATIENCE, () => {
  let directory: string;
  before(async () => {
    directory = await makeDirectory();
  });
  after(() => removeDirectory(directory));

  /** An empty project that installs these. */
  async function install(name: string, what: readonly string[]): Promise<string> {
    const project = join(directory, name);
    await mkdir(project);
    await writeFile(join(project, 'package.json'), '{ "private": true }');
    // The newest npm fetches from git only if it is told to; older ones ignore the option.
    const options = ['--prefix', project, '--prefer-offline', '--allow-git=all'];
    await mustRun(['npm', 'install', ...options, ...what]);
    return project;
  }

  test('works when it is installed from a git URL', PATIENCE, async () => {
    const source = join(directory, 'source');
    await mkdir(source);
    const project = await install('from-git', [await makeGitSource(source), LEVEL, KEYV_6]);
    const { client, get } = await takeFirstSteps(project);
    assert.deepEqual([client, get], ['hello\n', 'hello']);
    const home = await readdir(join(project, 'node_modules', 'matrixkv'));
    assert.ok(!home.includes('src'), home.join(', '));
  });

  test('works when it is packed', PATIENCE, async (context) => {
    const project = await install('packed', [await packWorkTree(directory), LEVEL, KEYV_5]);
    const { local, client, get } = await takeFirstSteps(project);
    assert.deepEqual([client, get], ['hello\n', 'hello']);
    assert.doesNotMatch(local, /Warning/);

    const launcher = join(project, 'node_modules', '.bin', 'mkv');
    const mkv = [process.execPath, launcher];
    const server = await startServer({ mkv, directory });
    server.signal('SIGTERM');
    await assertGracefulExit(server);
    assert.doesNotMatch(server.output(), /Warning/);
    await assertNoOrphanAfterKill(await startServer({ mkv, directory }));

    for (const major of [20, 24]) {
      await context.test(`tells Node ${major} which version it needs`, async () => {
        const { code, output } = await runTool([await installNode(major, directory), launcher]);
        assert.equal(code, 1);
        assert.match(output, /^mkv needs Node 26 or newer, but this is v.*: install a newer/);
      });
    }
  });
});
