// Runs publish.sh with stand-ins for the programs that upload. A folder is the GitHub release.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { setSourceUrl } from './build.ts';

const FILES = ['SHA256SUMS', 'matrixkv-1.0.0.oci.tar', 'matrixkv-1.0.0.tgz'];
const PROGRAMS = {
  skopeo: 'echo skopeo >>../calls',
  jq: 'cat >/dev/null; echo registry.example/kv:1.0.0',
  npm: 'echo "npm $*" >>../calls',
  gh: `
    state=$(cat ../state) action=$2
    [ "$state" != missing ] || [ "$action" = create ] || exit 1
    shift 3
    case $action in
      view) [ "$state" = draft ] && echo true || echo false ;;
      download) cat ../assets/SHA256SUMS ;;
      edit) [[ $* != *--draft=false* ]] || echo published >../state ;;
      create | upload)
        [ "$state" != immutable ] || exit 1
        if [ "$action" = create ]; then
          [[ $* == *--draft* ]] && echo draft >../state || echo published >../state
        fi
        for file; do
          [ -f "$file" ] || continue
          [ ! -e "../assets/$file" ] || [[ $* == *--clobber* ]] || exit 1
          cp "$file" ../assets
        done ;;
    esac`,
};

async function prepare(t: TestContext, state: string, sourceUrl = 'https://github.com/team/kv') {
  const root = await mkdtemp(join(tmpdir(), 'matrixkv-publish-'));
  t.after(() => rm(root, { recursive: true }));
  for (const name of ['assets', 'bin', 'package', 'release']) await mkdir(join(root, name));
  for (const [name, script] of Object.entries(PROGRAMS))
    await writeFile(join(root, 'bin', name), `#!/usr/bin/env bash\n${script}\n`, { mode: 0o755 });
  const files = { state, calls: '', 'index.json': '{}', 'package/package.json': '{}' };
  for (const [name, text] of Object.entries(files)) await writeFile(join(root, name), text);
  setSourceUrl({ source: join(root, 'package'), sourceUrl });
  const env = {
    PATH: `${join(root, 'bin')}:${process.env['PATH']}`,
    REGISTRY_USERNAME: 'user',
    REGISTRY_PASSWORD: 'password',
    GH_REPO: 'team/kv',
    NPM_REGISTRY: 'https://npm.example',
  };
  const run = (program: string, ...args: string[]) =>
    promisify(execFile)(program, args, { cwd: root, env });
  await run('tar', '-cf', 'release/matrixkv-1.0.0.oci.tar', 'index.json');
  await run('tar', '-czf', 'release/matrixkv-1.0.0.tgz', 'package');
  await run('sh', '-c', 'cd release && sha256sum matrixkv-* >SHA256SUMS');
  return {
    root,
    publish: () => run(join(import.meta.dirname, 'publish.sh'), 'release', 'v1.0.0'),
    read: async (name: string) => (await readFile(join(root, name), 'latin1')).trim(),
  };
}

for (const state of ['missing', 'draft', 'published']) {
  test(`a release that is ${state} gets all files, and ends up published`, async (t) => {
    const { root, publish, read } = await prepare(t, state);
    if (state === 'draft') await writeFile(join(root, 'assets/matrixkv-1.0.0.tgz'), 'partial');
    await publish();
    assert.deepEqual((await readdir(join(root, 'assets'))).sort(), FILES);
    for (const file of FILES)
      assert.equal(await read(`assets/${file}`), await read(`release/${file}`));
    assert.equal(await read('state'), 'published');
  });
}

test('an immutable release is accepted only if it already has these files', async (t) => {
  const { root, publish } = await prepare(t, 'missing');
  await publish();
  await writeFile(join(root, 'state'), 'immutable');
  await publish();
  await writeFile(join(root, 'assets/SHA256SUMS'), 'of another build');
  await assert.rejects(publish());
});

test('the package is published with provenance', async (t) => {
  const { publish, read } = await prepare(t, 'missing');
  await publish();
  assert.match(await read('calls'), /^npm publish \.\/matrixkv-1\.0\.0\.tgz .*--provenance/m);
});

test('nothing is uploaded if npm would reject the provenance', async (t) => {
  const { publish, read } = await prepare(t, 'missing', 'https://github.com/team/kv-fork');
  await assert.rejects(publish(), /--source-url https:\/\/github.com\/team\/kv/);
  assert.equal(await read('calls'), '');
});
