// Upgrades a cluster from the last release to this one, node by node, with one rollback on the way.
// The client libraries of both releases, and etcd and native gRPC clients, write and read
// meanwhile. No call may fail, and no value may be lost. The argument is the release's commit:
//
//   node test/compatibility/formats/rolling-upgrade.ts 208e9529

import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { connect } from '../../../src/client/connect.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { SUPPORTED_CLUSTER_VERSION } from '../../../src/lib/kernel/cluster/cluster-version.ts';
import { isObject } from '../../../src/lib/kernel/json-reader.ts';
import { readShards } from '../../harness/cluster-views.ts';
import { callJson } from '../../harness/http-calls.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { until } from '../../harness/until.ts';
import { GrpcLoad } from './grpc-load.ts';
import { KeyspaceLoad } from './keyspace-load.ts';
import { LibraryLoad } from './library-load.ts';
import { installRelease, loadModule } from './release-modules.ts';

const NODES = [0, 1, 2];
const PATIENCE_MS = 120_000;

await using release = await installRelease(must(process.argv[2], 'An earlier commit is named'));
const earlierMain = resolve(release.path, 'src/node/main.ts');
const connectEarlier: typeof connect = (await loadModule(release.path, 'client/connect.ts'))[
  'connect'
];
const flags = ['--shard-capacity', '512KiB'];
const nodes = await PlainNodes.prepare({ nodes: NODES.length, flags });
const load = new LibraryLoad();
await using stack = new AsyncDisposableStack();
stack.defer(() => nodes.close());
stack.defer(() => load.stop());
for (const index of NODES) nodes.startRelease(earlierMain, index);
await nodes.untilReady(NODES, PATIENCE_MS);
const endpoints = NODES.map((index) => nodes.peerAddress(index));
const clients = [await connect({ endpoints }), await connectEarlier({ endpoints })] as const;
for (const client of clients) load.add(client);
const tenant = await KeyspaceLoad.create(nodes.url(0));
const body = JSON.stringify({ name: 'default', retentionMs: 0 });
const headers = { 'content-type': 'application/json' };
assert.ok((await fetch(`${nodes.url(0)}/v1/keyspaces`, { method: 'POST', headers, body })).ok);
const grpc = stack.adopt(new GrpcLoad(nodes.urls()), (started) => started.close());

function pass(index: number, stage: string): Promise<void> {
  return tenant.during(nodes.url(index), Promise.all([load.pass(stage), grpc.pass(stage)]));
}

async function change(index: number, how: 'upgraded' | 'rolled back'): Promise<void> {
  const restart = grpc.whileRestarting(index, async () => {
    await nodes.stop(index);
    if (how === 'upgraded') await nodes.start(index);
    else nodes.startRelease(earlierMain, index);
    await nodes.untilReady(NODES, PATIENCE_MS);
  });
  await tenant.during(nodes.url((index + 1) % NODES.length), restart);
  await pass(index, `node${index} is ${how}`);
}

await pass(0, 'Before the upgrade');
// The last node keeps the cluster version from rising.
for (const how of ['upgraded', 'rolled back'] as const)
  for (const index of NODES.slice(0, -1)) await change(index, how);
for (const index of NODES) await change(index, 'upgraded');
await until({ what: 'the newest cluster version', withinMs: PATIENCE_MS }, async () => {
  const cluster = await callJson(`${nodes.url(0)}/v1/cluster`);
  const isRaised = isObject(cluster) && cluster['clusterVersion'] === SUPPORTED_CLUSTER_VERSION;
  return isRaised ? '' : JSON.stringify(cluster);
});
await pass(0, 'The cluster version is raised');
console.log(`A keyspace has served ${tenant.steps} lists, updates and events meanwhile.`);
await grpc.finish();
await load.stop();
assert.deepEqual(load.failures, []);
for (const [key, value] of load.values) assert.equal((await clients[0].get(key))?.text, value);
const shards = await readShards(nodes.url(0));
console.log(`All ${load.values.size} keys in ${shards.length} shards have their last value.`);
await Promise.all(clients.map((client) => client.close()));
