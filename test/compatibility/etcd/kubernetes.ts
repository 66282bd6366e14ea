// Runs Kubernetes' tests of its etcd storage, with a keyspace in place of each embedded etcd.

import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { copyModule, REPLACEMENTS } from './copied-module.ts';
import { runGoTests } from './go-tests.ts';

export interface StorageTests {
  readonly endpoints: readonly string[];
  /** Of `k8s.io/apiserver`. */
  readonly version: string;
  /** The text of `go.mod` after the module's name. Go completes it from these versions. */
  readonly requirements: string;
}

const MODULE = 'matrixkv/test/etcd';
const TESTS = 'pkg/storage/etcd3';
/** The flags of test/e2e/node-image/node-image.sh, whose builds have compiled most packages. */
const BUILD = { CGO_ENABLED: '0', GOFLAGS: '-trimpath -buildvcs=false -mod=mod' };

export async function runStorageTests(t: TestContext, tests: StorageTests): Promise<void> {
  const { endpoints, version, requirements } = tests;
  const { directory, source, write, copy } = await copyModule(t, `k8s.io/apiserver@${version}`);
  await write({ path: 'go.mod', text: `module ${MODULE}\n${requirements}` });
  for (const name of ['testserver.go', `reads-1.${version.split('.')[1]}.go`])
    await copy({ from: join(REPLACEMENTS, name), to: join('testserver', name) });
  const edit = (text: string): string =>
    text
      .replace(`"k8s.io/apiserver/${TESTS}/testserver"`, `"${MODULE}/testserver"`)
      .replace('"go.etcd.io/etcd/server/v3/embed"', `embed "${MODULE}/testserver"`)
      // 100 ms for two writes with an fsync are too few on a busy machine.
      .replace('waitTimeout = 100 * waitDelay', 'waitTimeout = 3000 * waitDelay');
  for (const name of await readdir(join(source, TESTS))) {
    if (name.endsWith('.go'))
      await copy({ from: join(source, TESTS, name), to: join('etcd3', name), edit });
  }
  await runGoTests(t, { endpoints, module: directory, args: ['./etcd3'], environment: BUILD });
}
