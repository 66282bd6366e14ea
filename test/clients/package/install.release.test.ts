// Both ways to get the package, in a project outside of the repository, as npm itself does it; and
// the package on each Node that its users may have. All that npm fetches it has at hand after `npm
// ci`, but for the other Nodes.

import assert from 'node:assert/strict';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { objectIn, parseObject, stringIn } from '../../../src/lib/kernel/json-reader.ts';
import { mustRun } from '../../chaos/tools.ts';
import {
  assertGracefulExit,
  assertNoOrphanAfterKill,
  startServer,
} from '../../harness/server-process.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { takeFirstSteps } from './first-steps.ts';
import { makeGitSource } from './git-source.ts';
import { installNode } from './other-nodes.ts';
import { packWorkTree, REPOSITORY } from './work-tree.ts';

/**
 * The first is the oldest that package.json names; on the one that runs the tests all others do.
 */
const OLDER_NODES = [20, 22, 24];
const LEVEL = 'abstract-level@3.1.1';
const KEYV_5 = 'keyv@5.6.0';
/** It needs Node.js 22. */
const KEYV_6 = 'keyv@6.2.0';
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
    const { client, get } = await takeFirstSteps(project, process.execPath);
    assert.deepEqual([client, get], ['hello\n', 'hello']);
    const home = await readdir(join(project, 'node_modules', 'matrixkv'));
    assert.ok(!home.includes('src'), home.join(', '));
  });

  test('works on every supported Node version when it is packed', PATIENCE, async (context) => {
    const manifest = parseObject(await readFile(join(REPOSITORY, 'package.json'), 'utf8'));
    assert.equal(stringIn(objectIn(manifest, 'engines'), 'node'), `>=${OLDER_NODES[0]}`);
    const project = await install('packed', [await packWorkTree(directory), LEVEL, KEYV_5]);
    for (const major of OLDER_NODES) {
      await context.test(`Node ${major}`, async () => {
        const node = await installNode(major, directory);
        const { local, client, get } = await takeFirstSteps(project, node);
        assert.deepEqual([client, get], ['hello\n', 'hello']);
        assert.doesNotMatch(local, /Warning/);

        const mkv = [node, join(project, 'node_modules', '.bin', 'mkv')];
        const server = await startServer({ mkv, directory });
        server.signal('SIGTERM');
        await assertGracefulExit(server);
        assert.doesNotMatch(server.output(), /Warning/);
        await assertNoOrphanAfterKill(await startServer({ mkv, directory }));
      });
    }
  });
});
