// Each rule gets a file that breaks it, because a broken check also reports no problems.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkProject } from './tidy-checks.ts';

const CODE = 'const a = 1;\n';

function problemsOf(texts: Record<string, string>): readonly string[] {
  const files = { 'src/kernel/good.ts': "import './other.ts';\n", ...texts };
  return checkProject(Object.entries(files).map(([path, text]) => ({ path, text })));
}

function assertRejected(path: string, text: string, expected: RegExp): void {
  const problems = problemsOf({ [path]: text });
  assert.equal(problems.length, 1, problems.join('\n'));
  assert.match(problems[0] ?? '', expected);
}

for (const [path, specifier, expected] of [
  ['src/kernel/a.ts', '../wire/grpc/grpc.ts', /kernel must not import wire/],
  ['src/node/raft/a.ts', '../storage/engine.ts', /raft must not import node\/storage/],
  ['src/node/prophet/a.ts', '../shard/replica.ts', /prophet must not import node\/shard/],
  ['src/node/server/http/a.ts', '../../store/store.ts', /server must not import node\/store/],
  ['src/node/store/a.ts', '../kv/kv-leader.ts', /core must not import the feature node\/kv/],
  ['src/node/routing/a.ts', '../../auth/policy.ts', /core must not import the feature auth/],
  ['src/operator/a.ts', '../node/node.ts', /operator must not import node\/node/],
  ['src/node/node.ts', '../../scripts/tidy.ts', /node must not import \.\.\/scripts/],
  ['src/node/store/a.ts', '../raft/leader.ts', /leader\.ts is internal to node\/raft/],
  ['src/node/storage/a.ts', './testing/memory-engine.ts', /is test code/],
] as const) {
  test(`${path} must not import ${specifier}`, () => {
    assertRejected(path, `import {\n  a,\n} from '${specifier}';\n`, expected);
    assertRejected(path, `const a = await import('${specifier}');\n`, expected);
    assertRejected(path, `import '${specifier}';\n`, expected);
  });
}

for (const [path, specifier] of [
  ['src/node/raft/a.ts', '../../kernel/ids.ts'],
  ['src/node/raft/a.ts', './leader.ts'],
  ['src/node/prophet/a.ts', '../shard/model/state-machine.ts'],
  ['src/node/store/a.ts', '../raft/raft.ts'],
  ['src/node/node.ts', './store/store.ts'],
  ['src/kernel/a.test.ts', '../node/node.ts'],
  ['src/node/raft/testing/a.ts', '../../storage/engine.ts'],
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
  const oneWay = { 'src/node/store/a/one.ts': "import '../b/two.ts';\n" };
  assert.deepEqual(problemsOf(oneWay), []);
  const bothWays = { ...oneWay, 'src/node/store/b/three.ts': "import '../a/four.ts';\n" };
  assert.match(problemsOf(bothWays)[0] ?? '', /store\/a and node\/store\/b import each other/);
});

test('files and folders have descriptive names', () => {
  assertRejected('src/kernel/index.ts', CODE, /"index"/);
  assertRejected('test/helpers/a.test.ts', CODE, /"helpers"/);
  assert.deepEqual(problemsOf({ 'src/kernel/log-index.ts': CODE }), []);
});

test('comments mark no unfinished work and fit 100 columns', () => {
  assertRejected('src/kernel/a.ts', `${CODE}// ${'TO'}DO later\n`, /a\.ts:2: finish the work/);
  assertRejected('test/a.ts', `// ${'a'.repeat(98)}\n`, /wrap the comment/);
  assert.deepEqual(problemsOf({ 'test/a.ts': `// ${'a'.repeat(97)}\n` }), []);
});

test('the check fails when it finds no source', () => {
  assert.deepEqual(checkProject([]), ['Found no imports in src']);
});
