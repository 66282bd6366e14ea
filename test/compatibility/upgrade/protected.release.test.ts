// The upgrade of a cluster with TLS and `--auth`.

import assert from 'node:assert/strict';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { createSecureContext } from 'node:tls';
import { SUPPORTED_CLUSTER_VERSION } from '../../../src/lib/kernel/cluster/cluster-version.ts';
import { GrpcLoad } from '../formats/grpc-load.ts';
import { LibraryLoad } from '../formats/library-load.ts';
import { BACKUP_STEPS } from './backup-steps.ts';
import { Cluster, NODES } from './cluster.ts';
import { PERMISSION_STEPS, PROGRAM_STEPS, utf16 } from './program-steps.ts';
import { NEW, OLD } from './release.ts';
import { CREDENTIAL_STEPS, TENANT_STEPS } from './tenant-steps.ts';
import { type Steps, testUpgrade } from './upgrade.ts';

await using cluster = await Cluster.prepare({ isProtected: true });
const { nodes, mkv, oldMkv } = cluster;

const steps: Steps = {
  async *'step 6: certificates and tokens must be UTF-8'() {
    await mkdir(cluster.path('windows'));
    await oldMkv.ok('user add windows --monitor');
    await oldMkv.ok('token create windows --file shared/token');
    for (const file of ['tls.crt', 'tls.key', 'ca.crt', 'token']) {
      const text = await readFile(cluster.path(`shared/${file}`), 'utf8');
      await writeFile(cluster.path(`windows/${file}`), utf16(text));
    }
    const flags = ['--tls-dir', cluster.path('windows'), '--auth'];
    await cluster.restart(2, OLD, flags);
    await oldMkv.ok('whoami --tls-dir windows --token-file windows/token');
    await nodes.stop(2);
    assert.equal((await cluster.start(2, NEW, flags).ended).code, 2);
    assert.match(nodes.output(2), /tls.crt .*save it as UTF-8/);
    cluster.start(2, OLD);
    await cluster.untilReady([2]);
    yield;
    await mkv.fails('whoami --tls-dir windows', /save it as UTF-8/);
    await mkv.fails('whoami --token-file windows/token', /save it as UTF-8/);
    assert.match(await mkv.ok('whoami --token-file shared/token'), /windows/);
  },
  ...TENANT_STEPS,
  ...CREDENTIAL_STEPS,
  ...BACKUP_STEPS,
  ...PROGRAM_STEPS,
  ...PERMISSION_STEPS,
};

// No call of the client libraries may fail, nor one of a gRPC client whose node is running.
await testUpgrade(cluster, steps, async () => {
  const native = ['writer-', 'native-'].map((prefix) => `--read ${prefix} --write ${prefix}`);
  await oldMkv.ok(`user add load --keyspace default ${native.join(' ')}`);
  await cluster.issue('user load');
  await using stack = new AsyncDisposableStack();
  const library = new LibraryLoad();
  for (const release of [OLD, NEW]) library.add(stack.use(await cluster.connect(release, 'load')));
  stack.defer(() => library.stop());
  const tls = createSecureContext(cluster.filesOf('load'));
  const grpc = stack.adopt(new GrpcLoad(cluster.urls, tls), (load) => load.close());
  for (const index of NODES) {
    await grpc.whileRestarting(index, () => cluster.restart(index, NEW));
    if (index === NODES.at(-1)) await cluster.untilVersion(SUPPORTED_CLUSTER_VERSION);
    await grpc.pass(`node${index} is upgraded`);
  }
  await Promise.all([grpc.finish(), library.stop()]);
  assert.deepEqual(library.failures, []);
  assert.ok(library.writes > 0);
});

await test('step 19: authentication can be turned off only after `mkv unprotect`', async () => {
  const flags = ['--tls-dir', cluster.path('shared'), '--tls', 'prefer', '--unprotected'];
  await cluster.untilResponse('GET /v1/health', /"protected": ?true/);
  await nodes.stop(0);
  cluster.start(0, NEW, flags);
  await cluster.untilResponse('GET /readyz', /^503 .*mkv unprotect/s);
  assert.match(await cluster.get('other', { as: 'nobody' }), /^503 .*mkv unprotect/);
  await mkv.ok('unprotect');
  await cluster.untilReady([0]);
  for (const index of NODES.slice(1)) await cluster.restart(index, NEW, flags);
  for (const node of NODES)
    assert.equal(await cluster.get('other', { node, as: 'nobody' }), 'other');
});
