// Uses a keyspace with etcd's clients for Python, Java and Node. Each program in smoke/ takes the
// URL of a node, and fails at the first wrong result.

import { join } from 'node:path';
import { after, test } from 'node:test';
import { onEachRoute } from '../../grpc/proxies.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { createKeyspace, startCluster } from './cluster.ts';
import { need, pipInstall, run } from './programs.ts';

const SMOKE = join(import.meta.dirname, 'smoke');
const PRINT_PYTHON = 'import sys; assert sys.version_info >= (3, 15); print(sys.executable)';
const BUILD_CLASSPATH = 'org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath';
/** It includes the first download. */
const OPTIONS = { timeout: 600_000 };
const directory = await makeDirectory();
after(() => removeDirectory(directory));
const endpoints = await startCluster();
const [endpoint = ''] = endpoints;
await createKeyspace(endpoints, 'default');

test('the clients for Python work', OPTIONS, async (t) => {
  const python = await need('Python 3.15 or newer', ['python3', '-c', PRINT_PYTHON]);
  const requirements = join(SMOKE, 'requirements.txt');
  const installed = await pipInstall({ python, directory: join(directory, 'pip'), requirements });
  // Optimization would remove the assertions.
  const environment = { ...installed, PYTHONOPTIMIZE: '' };
  for (const client of ['aetcd', 'etcd3gw']) {
    await t.test(client, async () => {
      await run([python, join(SMOKE, `smoke_${client}.py`), endpoint], environment);
    });
  }
});

test('jetcd for Java works', OPTIONS, async (t) => {
  await need('a JDK 25 or newer', ['javac', '--release', '25', '--version']);
  await need('Maven', ['mvn', '--version']);
  const classpath = join(directory, 'classpath');
  const flags = ['--batch-mode', '--quiet', `--file=${join(SMOKE, 'pom.xml')}`];
  await run(['mvn', ...flags, 'validate', BUILD_CLASSPATH, `-Dmdep.outputFile=${classpath}`]);
  const java = ['java', '--class-path', `@${classpath}`, join(SMOKE, 'SmokeJetcd.java')];
  await onEachRoute(t, endpoint, (url) => run([...java, url]));
});

test('etcd3 for Node works', OPTIONS, async (t) => {
  const flags = ['--ignore-scripts', '--no-audit', '--prefer-offline', `--prefix=${directory}`];
  await run(['npm', 'install', ...flags, 'etcd3@1.1.2', '@grpc/grpc-js@1.14.7']);
  const environment = { NODE_PATH: join(directory, 'node_modules') };
  const node = [process.execPath, join(SMOKE, 'smoke-etcd3.cjs')];
  await onEachRoute(t, endpoint, (url) => run([...node, url], environment));
});
