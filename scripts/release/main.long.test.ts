// The input checks. The e2e scenario `artifacts` builds and installs a release.

import assert from 'node:assert/strict';
import { mkdtempDisposable, readdir, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { mustRun } from '../../test/chaos/tools.ts';

const RELEASE = [process.execPath, join(import.meta.dirname, 'main.ts')];

for (const [what, repository, message] of [
  ['a folder that is not empty', 'localhost:5000/team/kv', /is not empty/],
  ['a repository without a registry', 'team/kv', /Expected a registry/],
  ['a repository with a tag', 'registry.example/kv:1', /without a tag/],
] as const) {
  test(`npm run release rejects ${what}, and keeps the user's files`, async () => {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'matrixkv-output-'));
    await writeFile(join(folder.path, 'notes'), '');
    const options = ['--image-repository', repository, '--output', folder.path];
    await assert.rejects(mustRun([...RELEASE, ...options]), message);
    assert.deepEqual(await readdir(folder.path), ['notes']);
  });
}
