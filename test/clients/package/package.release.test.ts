// The package as its users have it: packed, installed in an empty project, compiled against, and
// called from TypeScript and JavaScript while its own `mkv` runs the cluster.

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { ISOLATED_AWS_ENVIRONMENT } from '../../../src/lib/backup/testing/aws-isolation.ts';
import { mustRun, runTool } from '../../chaos/tools.ts';
import { LocalCluster } from '../../harness/local-cluster.ts';
import { assertGracefulExit, startServer } from '../../harness/server-process.ts';
import { startCommand } from '../../harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { Relay } from '../library/relay.ts';
import { runAdapterPrograms } from './adapter-programs.ts';
import { runKeyvSuite, runLevelSuite } from './compliance-suites.ts';
import { readGuide } from './guide.ts';
import { type InstalledPackage, installPackage, link } from './installed-package.ts';
import { runKeyvLibraries } from './keyv-libraries.ts';
import { runLevelLibraries } from './level-libraries.ts';
import { installTestRunners } from './test-runners.ts';

const COMPILER = fileURLToPath(
  new URL('../../../node_modules/typescript/bin/tsc', import.meta.url),
);
const PEERS = ['abstract-level', 'keyv'];
const STRICT = { strict: true, skipLibCheck: false, types: ['node'] };

const JAVASCRIPT = `
const { connect } = require('matrixkv/client');

async function main() {
  const kv = await connect({ endpoints: [process.argv[2]] });
  const first = await kv.compareAndSet('js', { version: 0, value: 'one' });
  const second = await kv.compareAndSet('js', { version: first.version, value: Buffer.from('two') });
  const items = await Array.fromAsync(kv.scan({ prefix: 'js' }));
  console.log(second.applied, (await kv.get('js')).text, items.length);
  await kv.close();
}

main();
`;

/** Statements that need `assert`, `connect`, `MatrixError` and `endpoints`. */
const CALLS = `
for (const endpoint of endpoints) {
  const kv = await connect({ endpoints: [endpoint], discover: false, waitForReady: false });
  const key = Buffer.from('bytes');
  for (const value of [Buffer.from('a'), new TextEncoder().encode('a'), Uint8Array.of(97), 'a']) {
    await kv.put(key, value, { signal: new AbortController().signal });
    await kv.batch([{ type: 'put', key, value }]);
    assert.equal((await kv.get(key)).text, 'a');
  }
  assert.ok((await kv.get(key)).value instanceof Uint8Array);
  for await (const item of kv.scan({ prefix: key })) assert.equal(item.name, 'bytes');
  // Neither of these may be taken for the range of all keys.
  for (const range of [key, { from: key }]) {
    await assert.rejects(kv.count(range), (error) => error instanceof MatrixError);
  }
  assert.equal(await kv.deleteRange({ prefix: key }), 1);
  await kv.close();
}
`;
const IMPORTS = `
import assert from 'node:assert/strict';
import { connect, MatrixError } from 'matrixkv/client';
`;
const REQUIRES = `
const assert = require('node:assert/strict');
const { connect, MatrixError } = require('matrixkv/client');
`;

const ADAPTER_TYPES = `
import type { AbstractLevel } from 'abstract-level';
import { Keyv } from 'keyv';
import type { Client, GetManyOptions, Snapshot } from 'matrixkv/client';
import { KeyvMatrix } from 'matrixkv/keyv';
import { MatrixLevel } from 'matrixkv/level';

new Keyv({ store: new KeyvMatrix({ endpoints: [] }) });
new Keyv(new KeyvMatrix({ endpoints: [] }));
const db: AbstractLevel<Buffer, string, number> = new MatrixLevel('a', { endpoints: [] });
db.get('key', { snapshot: new MatrixLevel('a', { endpoints: [], snapshots: true }).snapshot() });
async function read(client: Client, options: GetManyOptions = { atomic: true }) {
  await using snapshot: Snapshot = await client.snapshot({ prefix: 'a' });
  // @ts-expect-error
  snapshot.put('a', '');
  return [await snapshot.getMany(['a']), await client.getMany(['a'], options)];
}
// @ts-expect-error
new KeyvMatrix({});
// @ts-expect-error
new MatrixLevel<string, number>('a', { endpoints: [] }).put('key', 'text');
`;

describe('The packed package', () => {
  let directory: string;
  let installed: InstalledPackage;
  let cluster: LocalCluster;
  let address: string;
  let grpcProxy: Relay;
  before(async () => {
    directory = await makeDirectory();
    installed = await installPackage(directory);
    cluster = await LocalCluster.prepare(1, installed.mkv);
    address = `127.0.0.1:${cluster.port}`;
    await cluster.start();
    grpcProxy = await Relay.open({ targetPort: cluster.port, isGrpcOnly: true });
  });
  after(async () => {
    grpcProxy?.[Symbol.dispose]();
    await cluster?.close();
    await removeDirectory(directory);
  });

  /** Compiles the examples of the guide, and says where the program is. */
  async function compileGuide(
    options: Readonly<Record<string, unknown>>,
    page?: string,
  ): Promise<string> {
    const { program } = await readGuide(page);
    await writeFile(join(directory, 'guide.ts'), program.replaceAll('127.0.0.1:8080', address));
    const project = join(directory, 'tsconfig.json');
    const compilerOptions = { ...STRICT, ...options, outDir: 'out' };
    await writeFile(project, JSON.stringify({ compilerOptions, files: ['guide.ts'] }));
    await mustRun([process.execPath, COMPILER, '--project', project]);
    return join(directory, 'out', 'guide.js');
  }

  /** `CALLS` over the native protocol, and over gRPC. */
  function callsTo(endpoints = [address, grpcProxy.address]): string {
    return `const endpoints = ${JSON.stringify(endpoints)};${CALLS}`;
  }

  /** Bundles a program as an ES module, and says where it is. */
  async function bundle(contents: string, external: string[] = []): Promise<string> {
    const outfile = join(directory, 'bundle.mjs');
    const stdin = { contents, resolveDir: directory };
    await build({ stdin, outfile, external, bundle: true, platform: 'node', format: 'esm' });
    return outfile;
  }

  test('contains the programs and the type declarations of the client, but no sources', () => {
    const code = installed.files.filter((path) => /\.[cm]?[jt]s$/.test(path));
    const wanted =
      /^(?:bin|dist)\/.*\.js$|^dist\/(?:commonjs\/)?(?:adapters|client|lib\/(?:api|kernel))\/.*\.d\.ts$/;
    assert.ok(code.length > 0);
    assert.deepEqual(
      code.filter((path) => !wanted.test(path) || /\.test\.|\/testing\//.test(path)),
      [],
    );
  });

  test('serves the web console', async () => {
    const html = await (await fetch(`${cluster.url(0)}/console/`)).text();
    const files = [...html.matchAll(/(?:src|href)="([^"]+)"/g)].map(([, name]) => name);
    assert.deepEqual(files, ['icon.svg', 'console.css', 'console.js']);
    for (const name of files) {
      assert.equal(
        (await fetch(`${cluster.url(0)}/console/${name}`, { method: 'HEAD' })).status,
        200,
        name,
      );
    }
  });

  test('contains every declaration file that another one imports', async () => {
    const home = join(directory, 'node_modules', 'matrixkv');
    const missing: string[] = [];
    for (const path of installed.files.filter((file) => file.endsWith('.d.ts'))) {
      const text = await readFile(join(home, path), 'utf8');
      for (const [, name] of text.matchAll(/['"](\.\.?\/[^'"]+)\.[jt]s['"]/g)) {
        const imported = join(dirname(path), `${name}.d.ts`);
        if (!installed.files.includes(imported)) missing.push(`${path}: ${imported}`);
      }
    }
    assert.deepEqual(missing, []);
  });

  test('is called from TypeScript as the guide says', async () => {
    const program = await compileGuide({ module: 'nodenext', target: 'es2022' });
    const output = await mustRun([process.execPath, program]);
    assert.deepEqual(output.trimEnd().split('\n'), (await readGuide()).output);
  });

  test('has types that a bundler understands', async () => {
    await compileGuide({ module: 'esnext', moduleResolution: 'bundler' });
  });

  test('is called from JavaScript, without the optional peers', async () => {
    for (const peer of PEERS) assert.ok(!existsSync(join(directory, 'node_modules', peer)), peer);
    const program = join(directory, 'program.cjs');
    await writeFile(program, JAVASCRIPT);
    assert.equal(await mustRun([process.execPath, program, address]), 'true two 1\n');
  });

  test('has the same classes for require() and import', async () => {
    const program = join(directory, 'both.cjs');
    const check =
      "import('matrixkv/client').then((m) => assert.equal(m.MatrixError, MatrixError));";
    await writeFile(program, REQUIRES + check);
    await mustRun([process.execPath, program]);
  });

  test('has types for CommonJS', async () => {
    const folder = join(directory, 'commonjs');
    await mkdir(folder);
    const program = "import { connect } from 'matrixkv/client'; connect({ endpoints: [] });";
    await writeFile(join(folder, 'program.cts'), program);
    const compilerOptions = { ...STRICT, module: 'node16', target: 'es2022', noEmit: true };
    await writeFile(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions }));
    await mustRun([process.execPath, COMPILER, '--project', folder]);
  });

  test('works in an ES module bundle by esbuild', async () => {
    await mustRun([process.execPath, await bundle(IMPORTS + callsTo([address]))]);
  });

  test('says what such a bundle needs for gRPC, and works with that', async () => {
    const program = IMPORTS + callsTo([grpcProxy.address]);
    const { output } = await runTool([process.execPath, await bundle(program)]);
    assert.match(output, /\[UNAVAILABLE\].*mark @grpc\/grpc-js as external/);
    await mustRun([process.execPath, await bundle(program, ['@grpc/grpc-js'])]);
  });

  describe('with its optional peers', { timeout: 600_000 }, () => {
    const inProject = (...path: string[]): string => join(directory, 'runners', ...path);
    before(() => Promise.all(PEERS.map((peer) => link(directory, peer))));
    before(() => installTestRunners(inProject()), { timeout: 600_000 });

    test('has adapters that are called from TypeScript as their guide says', async () => {
      const program = await compileGuide({ module: 'nodenext', target: 'es2022' }, 'adapters.md');
      const output = await mustRun([process.execPath, program]);
      assert.deepEqual(output.trimEnd().split('\n'), (await readGuide('adapters.md')).output);
    });

    test('has adapters with types for CommonJS and Keyv 5', async () => {
      await writeFile(inProject('adapters.cts'), ADAPTER_TYPES);
      const compilerOptions = { ...STRICT, module: 'node16', target: 'es2022', noEmit: true };
      const project = inProject('tsconfig.adapters.json');
      await writeFile(project, JSON.stringify({ compilerOptions, files: ['adapters.cts'] }));
      await mustRun([process.execPath, COMPILER, '--project', project]);
    });

    test('has adapters for a loader that cannot require() an ES module', async () => {
      const node = [process.execPath, '--no-experimental-require-module'];
      await runAdapterPrograms({ project: directory, address, node });
    });

    test('serves got and cache-manager as a Map does', async () => {
      await runKeyvLibraries({ project: inProject(), address, compiler: COMPILER });
    });

    test('passes all of @keyv/test-suite', async () => {
      const counts = await runKeyvSuite({ project: inProject(), address });
      assert.deepEqual(counts, { passed: 42, failed: 0, skipped: 0 });
    });

    test('serves y-leveldb, search-index and quadstore as classic-level does', async () => {
      await runLevelLibraries({ project: inProject(), address });
    });

    for (const snapshots of [undefined, false, true]) {
      test(`passes all of abstract-level/test with snapshots: ${snapshots}`, async () => {
        const { passed, ...others } = await runLevelSuite({
          project: inProject(),
          address,
          snapshots,
        });
        assert.deepEqual(others, { failed: 0, skipped: 0 });
        assert.ok(passed > 4000, `Only ${passed} assertions ran`);
      });
    }

    test('works with the default setup of Jest', async () => {
      const calls = `test('calls', async () => {${callsTo()}}, 60_000);`;
      await writeFile(inProject('jest.test.js'), REQUIRES + calls);
      const options = [
        '--config',
        inProject('package.json'),
        '--cacheDirectory',
        inProject('cache'),
        'jest.test',
      ];
      await mustRun([process.execPath, inProject('node_modules/jest/bin/jest.js'), ...options]);
    });

    test('works under Vitest with jsdom', async () => {
      const calls = `test('calls', async () => {${callsTo()}}, 60_000);`;
      await writeFile(
        inProject('vitest.test.mts'),
        `import { test } from 'vitest';${IMPORTS}${calls}`,
      );
      const options = ['run', 'vitest.test', '--root', inProject(), '--environment', 'jsdom'];
      await mustRun([process.execPath, inProject('node_modules/vitest/vitest.mjs'), ...options]);
    });
  });

  test('runs a node with `mkv server`', async () => {
    const server = await startServer({ mkv: [process.execPath, installed.mkv], directory });
    server.signal('SIGTERM');
    await assertGracefulExit(server);
  });

  test('makes a backup, and loads the AWS SDK for an S3 location', async () => {
    const mkv = [process.execPath, installed.mkv, '--endpoint', address, 'backup'];
    assert.match(await mustRun([...mkv, 'create', join(directory, 'backups')]), /Created backup/);
    // The SDK rejects this region before it connects.
    const environment = {
      ...ISOLATED_AWS_ENVIRONMENT,
      AWS_ACCESS_KEY_ID: 'id',
      AWS_SECRET_ACCESS_KEY: 'secret',
      AWS_REGION: 'no region',
    };
    const s3 = ['s3://backups', '--s3-endpoint', cluster.url(0)];
    const list = startCommand([...mkv, 'list', ...s3], { environment });
    await list.ended;
    assert.match(list.output(), /the region is missing or invalid/);
  });

  test('provides mkv, which finds its other programs', async () => {
    const help = await mustRun([process.execPath, installed.mkv, 'recover', '--help']);
    assert.match(help, /mkv recover/);
  });
});
