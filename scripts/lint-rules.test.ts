// Runs the real Biome with the project's configuration on files that break each project rule. A
// wrong glob or an upgrade of Biome could otherwise turn a rule off unnoticed.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';

const ROOT = join(import.meta.dirname, '..');
const GLOBALS = 'noRestrictedGlobals';
const IMPORTS = 'noRestrictedImports';
const PROPERTIES = 'noJsRestrictedProperties';

const importOf = (specifier: string) => `import { a } from '${specifier}';\na();`;

/** Path, content, and the rule that must report it, if any. */
const CASES: readonly (readonly [string, string, string?])[] = [
  ['src/node/core/store/now.ts', 'Date.now();', GLOBALS],
  ['src/lib/retry/timer.ts', 'setTimeout(run, 5);', GLOBALS],
  ['src/client/indirect.ts', 'globalThis.setTimeout(run, 5);', GLOBALS],
  ['src/client/uuid.ts', 'crypto.randomUUID();', GLOBALS],
  ['src/client/bytes.ts', "import { randomBytes } from 'node:crypto';\nrandomBytes(1);", IMPORTS],
  ['src/client/timeout.ts', 'AbortSignal.timeout(5);', PROPERTIES],
  ['src/node/core/store/random.ts', 'Math.random();', PROPERTIES],
  ['src/node/core/shard/locale.ts', 'a.localeCompare(b);', PROPERTIES],
  ['src/node/config/environment.ts', 'run(process.env);', 'noProcessGlobal'],
  ['src/node/core/store/print.ts', "console.log('a');", 'noConsole'],
  ['src/node/core/store/read.ts', 'export const a = () => readFileSync(b);', 'noSyncMethods'],
  ['src/node/core/raft/async.ts', 'export async function step() {}', 'plugin'],
  ['src/node/core/raft/arrow.ts', 'run(async () => 1);', 'plugin'],
  ['src/node/core/raft/promise.ts', 'export type A = Promise<void>;', 'plugin'],
  ['src/operator/policies/await.ts', 'await run();', 'plugin'],
  ['src/node/core/raft/events.ts', importOf('node:events'), 'noNodejsModules'],
  ['src/node/core/shard/level.ts', importOf('classic-level'), IMPORTS],
  ['src/node/core/transport/grpc.ts', importOf('@grpc/grpc-js'), IMPORTS],
  ['src/cli/unknown.ts', importOf('left-pad'), IMPORTS],
  [
    'src/lib/kernel/one.ts',
    "import type { B } from './two.ts';\nexport type A = B[];",
    'noImportCycles',
  ],
  [
    'src/lib/kernel/two.ts',
    "import type { A } from './one.ts';\nexport type B = A[];",
    'noImportCycles',
  ],
  ['src/lib/kernel/clock.ts', 'setTimeout(run, 5);'],
  ['src/node/main.ts', 'process.exit(1);'],
  ['src/cli/print.ts', `${importOf('commander')}\nconsole.log(Date.now());`],
  ['src/lib/wire/grpc/client.ts', importOf('@grpc/grpc-js')],
  ['src/node/core/store/wait.ts', 'await run();'],
  ['src/node/core/raft/testing/timer.ts', 'await setTimeout(run, Math.random());'],
];

test('Biome reports each violation of a project rule, and nothing else', (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'matrixkv-lint-'));
  t.after(() => rmSync(directory, { recursive: true }));
  for (const file of ['biome.jsonc', 'scripts/no-async.grit']) {
    cpSync(join(ROOT, file), join(directory, file));
  }
  for (const [path, text] of CASES) {
    mkdirSync(dirname(join(directory, path)), { recursive: true });
    writeFileSync(join(directory, path), text);
  }
  const biome = join(ROOT, 'node_modules/@biomejs/biome/bin/biome');
  const options = ['--vcs-enabled=false', '--reporter=json', '--max-diagnostics=none'];
  const { stdout, stderr } = spawnSync(process.execPath, [biome, 'lint', ...options], {
    cwd: directory,
    encoding: 'utf8',
  });
  assert.notEqual(stdout, '', stderr);
  const { diagnostics } = JSON.parse(stdout) as {
    diagnostics: { category: string; location: { path: string } }[];
  };
  const found = diagnostics.map(
    ({ category, location }) =>
      `${location.path.replaceAll('\\', '/')} ${category.split('/').at(-1)}`,
  );
  const expected = CASES.flatMap(([path, , rule]) => (rule ? [`${path} ${rule}`] : []));
  assert.deepEqual([...new Set(found)].sort(), expected.sort());
});
