// Upgrades a cluster from an earlier release to this one, node by node, while the client libraries
// of both releases write and read. No call may fail, and no value may be lost. If the release has
// keyspaces, etcd and native gRPC clients run too. The argument is the commit of that release
// (docs/compatibility.md lists them):
//
//   node test/compatibility/formats/rolling-upgrade.ts c3fd86d8

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type Client, connect } from '../../../src/client/connect.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { SUPPORTED_CLUSTER_VERSION } from '../../../src/lib/kernel/cluster/cluster-version.ts';
import { isObject } from '../../../src/lib/kernel/json-reader.ts';
import { readShards } from '../../harness/cluster-views.ts';
import { callJson } from '../../harness/http-calls.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { extractSource } from '../../harness/release-source.ts';
import { until } from '../../harness/until.ts';
import { GrpcLoad } from './grpc-load.ts';
import { KeyspaceLoad } from './keyspace-load.ts';

const NODES = [0, 1, 2];
const PATIENCE_MS = 120_000;
const WRITERS_PER_CLIENT = 8;
const KEYS_PER_WRITER = 100;
const VALUE_BYTES = [20, 1_000, 5_000];
const WRITES_PER_STAGE = 5_000;

/** Each writer has its own keys, and reads each key before overwriting it. */
class Load {
  readonly values = new Map<string, string>();
  readonly failures: string[] = [];
  writes = 0;
  readonly #writers: Promise<void>[] = [];
  #isStopped = false;

  add(client: Client): void {
    for (let count = 0; count < WRITERS_PER_CLIENT; count += 1) {
      const writer = this.#write(client, `writer-${this.#writers.length}`);
      this.#writers.push(writer.catch((error: unknown) => void this.failures.push(String(error))));
    }
  }

  /** Runs the load for a fixed number of writes against the current mix of nodes. */
  async pass(stage: string): Promise<void> {
    const goal = this.writes + WRITES_PER_STAGE;
    await until({ what: stage, withinMs: PATIENCE_MS }, () =>
      this.writes >= goal || this.failures.length > 0 ? '' : `${goal - this.writes} writes`,
    );
    assert.deepEqual(this.failures, []);
    console.log(`${stage}: ${this.writes} writes and as many reads, none failed`);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#writers);
  }

  async #write(client: Client, name: string): Promise<void> {
    for (let number = 0; !this.#isStopped; number += 1) {
      const key = `${name}/${number % KEYS_PER_WRITER}`;
      assert.equal((await client.get(key))?.text, this.values.get(key), key);
      const value = `${number} `.padEnd(VALUE_BYTES[number % VALUE_BYTES.length] ?? 0, '.');
      await client.put(key, value);
      this.values.set(key, value);
      this.writes += 1;
      if (number % KEYS_PER_WRITER === 1) await this.#readAll(client, `${name}/`);
    }
  }

  /** These calls change their protocol with the cluster version. */
  async #readAll(client: Client, prefix: string): Promise<void> {
    const keys = [...this.values.keys()].filter((key) => key.startsWith(prefix)).sort();
    const expected = keys.map((key) => this.values.get(key));
    // The oldest releases cannot read several keys at one point in time.
    const many = await client.getMany(keys, { atomic: false });
    for (const items of [many, await Array.fromAsync(client.scan({ prefix }))]) {
      const found = items.map((item) => item?.text);
      assert.deepEqual(found, expected, prefix);
    }
  }
}

await using source = await extractSource(must(process.argv[2], 'An earlier commit is named'));
const checkout = source.path;
execFileSync('npm', ['ci', '--prefer-offline', '--no-audit'], { cwd: checkout, stdio: 'inherit' });
const earlier: { connect: typeof connect } = await import(
  pathToFileURL(resolve(checkout, 'src/client/connect.ts')).href
);
const flags = ['--shard-capacity', '512KiB'];
const nodes = await PlainNodes.prepare({ nodes: NODES.length, flags });
const load = new Load();
let grpc: GrpcLoad | undefined;
try {
  for (const index of NODES) nodes.startRelease(resolve(checkout, 'src/node/main.ts'), index);
  await nodes.untilReady(NODES, PATIENCE_MS);
  const endpoints = NODES.map((index) => nodes.peerAddress(index));
  const clients = [await connect({ endpoints }), await earlier.connect({ endpoints })] as const;
  for (const client of clients) load.add(client);
  const hasKeyspaces = existsSync(resolve(checkout, 'proto/etcd'));
  const tenant = hasKeyspaces ? await KeyspaceLoad.create(nodes.url(0)) : undefined;
  grpc = hasKeyspaces ? await GrpcLoad.start(nodes.urls()) : undefined;
  const pass = (stage: string) => Promise.all([load.pass(stage), grpc?.pass(stage)]);
  const withTenantAt = (index: number, work: Promise<unknown>): Promise<unknown> =>
    tenant?.during(nodes.url(index % NODES.length), work) ?? work;
  const upgrade = async (index: number): Promise<void> => {
    await nodes.stop(index);
    await nodes.start(index);
    await nodes.untilReady(NODES, PATIENCE_MS);
  };
  await withTenantAt(0, pass('Before the upgrade'));
  for (const index of NODES) {
    // A call that the earlier release lacks must wait for the last node.
    if (!('increment' in clients[1])) {
      await assert.rejects(clients[0].increment('counter', { timeoutMs: 3000 }), {
        code: 'UNSUPPORTED',
      });
    }
    await withTenantAt(
      index + 1,
      grpc?.whileRestarting(index, () => upgrade(index)) ?? upgrade(index),
    );
    await withTenantAt(index, pass(`node${index} is upgraded`));
  }
  await until({ what: 'the newest cluster version', withinMs: PATIENCE_MS }, async () => {
    const cluster = await callJson(`${nodes.url(0)}/v1/cluster`);
    const isRaised = isObject(cluster) && cluster['clusterVersion'] === SUPPORTED_CLUSTER_VERSION;
    return isRaised ? '' : JSON.stringify(cluster);
  });
  assert.equal((await clients[0].increment('counter')).value, 1n);
  await withTenantAt(0, pass('The cluster version is raised'));
  if (tenant)
    console.log(`A keyspace has served ${tenant.steps} lists, updates and events meanwhile.`);
  await grpc?.finish();
  await load.stop();
  assert.deepEqual(load.failures, []);
  for (const [key, value] of load.values) assert.equal((await clients[0].get(key))?.text, value);
  const shards = await readShards(nodes.url(0));
  console.log(`All ${load.values.size} keys in ${shards.length} shards have their last value.`);
  await Promise.all(clients.map((client) => client.close()));
} finally {
  grpc?.close();
  await load.stop();
  await nodes.close();
}
