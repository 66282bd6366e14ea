// Each rule gets a file that breaks it, because a broken check also reports no problems.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkProject } from './tidy-checks.ts';

const CODE = 'const a = 1;\n';

function problemsOf(texts: Record<string, string>): readonly string[] {
  const files = { 'src/lib/kernel/good.ts': "import './other.ts';\n", ...texts };
  return checkProject(Object.entries(files).map(([path, text]) => ({ path, text })));
}

function assertRejected(path: string, text: string, expected: RegExp): void {
  const problems = problemsOf({ [path]: text });
  assert.equal(problems.length, 1, problems.join('\n'));
  assert.match(problems[0] ?? '', expected);
}

for (const [path, specifier, expected] of [
  ['src/lib/kernel/a.ts', '../wire/grpc/grpc.ts', /kernel must not import lib\/wire/],
  ['src/node/core/raft/a.ts', '../storage/engine.ts', /raft must not import node\/core\/storage/],
  [
    'src/node/prophet/a.ts',
    '../core/shard/replica.ts',
    /prophet must not import node\/core\/shard/,
  ],
  [
    'src/node/server/http/a.ts',
    '../../core/store/store.ts',
    /server must not import node\/core\/store/,
  ],
  [
    'src/node/core/store/a.ts',
    '../../features/kv/kv-leader.ts',
    /core must not import the feature node\/features\/kv/,
  ],
  [
    'src/node/core/routing/a.ts',
    '../../../lib/auth/policy.ts',
    /core must not import the feature lib\/auth/,
  ],
  [
    'src/node/server/routes/a.ts',
    '../../features/kv/kv-service.ts',
    /servers must not import the feature node\/features\/kv/,
  ],
  [
    'src/node/features/etcd/client/a.ts',
    '../../../server/failure.ts',
    /etcd must not import node\/server/,
  ],
  [
    'src/node/features/kv/keys/a.ts',
    '../server/operations.ts',
    /kv must not import node\/features\/kv\/server/,
  ],
  ['src/operator/a.ts', '../node/main.ts', /operator must not import node\/main/],
  ['src/node/wiring/node.ts', '../../../scripts/tidy.ts', /wiring must not import \.\.\/scripts/],
  ['src/node/core/store/a.ts', '../raft/leader.ts', /leader\.ts is internal to node\/core\/raft/],
  ['src/node/core/storage/a.ts', './testing/memory-engine.ts', /is test code/],
  ['src/node/core/storage/a.ts', './upgrade/order-marker.ts', /only .* may import/],
] as const) {
  test(`${path} must not import ${specifier}`, () => {
    assertRejected(path, `import {\n  a,\n} from '${specifier}';\n`, expected);
    assertRejected(path, `const a = await import('${specifier}');\n`, expected);
    assertRejected(path, `import '${specifier}';\n`, expected);
  });
}

for (const [path, specifier] of [
  ['src/node/core/raft/a.ts', '../../../lib/kernel/ids.ts'],
  ['src/node/core/raft/a.ts', './leader.ts'],
  ['src/node/prophet/a.ts', '../core/shard/model/state-machine.ts'],
  ['src/node/core/store/a.ts', '../raft/raft.ts'],
  ['src/node/wiring/node.ts', '../core/store/store.ts'],
  ['src/lib/kernel/a.test.ts', '../../node/main.ts'],
  ['src/node/core/raft/testing/a.ts', '../../storage/engine.ts'],
] as const) {
  test(`${path} may import ${specifier}`, () => {
    assert.deepEqual(problemsOf({ [path]: `import { a } from '${specifier}';\n` }), []);
  });
}

test('every source file belongs to a module', () => {
  assertRejected('src/stray.ts', CODE, /belongs to no module/);
  assertRejected('src/node/stray/a.ts', CODE, /belongs to no module/);
});

test('two subfolders of a module must not import each other', () => {
  const oneWay = { 'src/node/core/store/a/one.ts': "import '../b/two.ts';\n" };
  assert.deepEqual(problemsOf(oneWay), []);
  const bothWays = { ...oneWay, 'src/node/core/store/b/three.ts': "import '../a/four.ts';\n" };
  assert.match(
    problemsOf(bothWays)[0] ?? '',
    /store\/a and node\/core\/store\/b import each other/,
  );
});

test('examples/own-store has at most 300 lines in all its files', () => {
  const files = { 'examples/own-store/a.ts': CODE.repeat(299), 'examples/own-store/b.ts': CODE };
  assert.deepEqual(problemsOf(files), []);
  assert.deepEqual(problemsOf({ ...files, 'examples/own-store/c.ts': CODE }), [
    'examples/own-store: has 301 lines, and may have 300',
  ]);
});

test('examples/own-store reaches no feature, not even a type through another file', () => {
  const direct = "import '../../src/node/features/kv/a.ts';\n";
  assertRejected('examples/own-store/a.ts', direct, /must not reach the feature/);
  const wiring = { 'src/node/wiring/a.ts': "import type { A } from '../features/kv/a.ts';\n" };
  assert.deepEqual(problemsOf(wiring), []);
  const example = { 'examples/own-store/a.ts': "import '../../src/node/wiring/a.ts';\n" };
  assert.deepEqual(problemsOf({ ...wiring, ...example }), [
    'src/node/wiring/a.ts: examples/own-store must not reach the feature src/node/features/kv/a.ts',
  ]);
});

test('files and folders have descriptive names', () => {
  assertRejected('src/lib/kernel/index.ts', CODE, /"index"/);
  assertRejected('test/helpers/a.test.ts', CODE, /"helpers"/);
  assert.deepEqual(problemsOf({ 'src/lib/kernel/log-index.ts': CODE }), []);
});

test('comments mark no unfinished work and fit 100 columns', () => {
  assertRejected('src/lib/kernel/a.ts', `${CODE}// ${'TO'}DO later\n`, /a\.ts:2: finish the work/);
  assertRejected('test/a.ts', `// ${'a'.repeat(98)}\n`, /wrap the comment/);
  assert.deepEqual(problemsOf({ 'test/a.ts': `// ${'a'.repeat(97)}\n` }), []);
});

test('the check fails when it finds no source', () => {
  assert.deepEqual(checkProject([]), ['Found no imports in src']);
});
