// Three real nodes with TLS, authentication and the default keyspace.

import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import {
  TestAuthority,
  type TestCredentials,
  writeTlsDirectory,
} from '../../src/lib/tls/testing/test-authority.ts';
import { PlainNodes } from '../harness/plain-nodes.ts';
import { makeDirectory, removeDirectory } from '../harness/temporary-directory.ts';
import { eventually } from '../harness/until.ts';

export const CALL_MS = 30_000;

const PROBE = import.meta.resolve('./memory-probe.ts');
const FLAGS = [
  '--auth',
  '--create-default-keyspace',
  // The number of shards must not depend on the speed of the machine.
  '--split-load=0',
  '--merge-after=0s',
  // The Raft logs and the cache of the keyspace fill within the warm-up.
  '--log-entries-max=10',
  '--index-memory=2MiB',
];

export class SecureCluster {
  readonly urls: readonly string[];
  /** The sockets of `memory-probe.ts`. */
  readonly probes: readonly string[];
  /** The administrator's certificate. */
  readonly tls: TestCredentials;

  private constructor(fields: Pick<SecureCluster, 'urls' | 'probes' | 'tls'>) {
    this.urls = fields.urls;
    this.probes = fields.probes;
    this.tls = fields.tls;
  }

  static async start(cleanup: AsyncDisposableStack): Promise<SecureCluster> {
    const directory = cleanup.adopt(await makeDirectory(), removeDirectory);
    const authority = await TestAuthority.create();
    await writeTlsDirectory(directory, await authority.issue('matrixkv://process-test/node'));
    const flags = [...FLAGS, `--tls-dir=${directory}`];
    const environment = { NODE_OPTIONS: `--import=${PROBE}`, MEMORY_PROBE_DIRECTORY: directory };
    const start = { environment, outputFile: join(directory, 'nodes.log') };
    const nodes = await PlainNodes.prepare({ nodes: 3, flags, start });
    cleanup.defer(() => nodes.close());
    const started = await Promise.all(nodes.urls().map((_, index) => nodes.start(index)));
    const cluster = new SecureCluster({
      urls: nodes.urls().map((url) => url.replace('http:', 'https:')),
      probes: started.map(({ pid }) => join(directory, `${pid}.sock`)),
      tls: await authority.issue('matrixkv://process-test/admin'),
    });
    for (const node of cluster.urls.keys()) {
      await eventually(`node${node} serves the keyspace`, async () =>
        (await cluster.fetch(node, '/v3/kv/range', { key: btoa('a') })).includes('header'),
      );
    }
    return cluster;
  }

  /** Any number selects a node. */
  url(node: number): string {
    return this.urls[node % this.urls.length] ?? '';
  }

  /** Sends a request on a new connection: a POST if it has a body. Rejects unless it succeeds. */
  async open(node: number, path: string, body?: object): Promise<IncomingMessage> {
    const method = body === undefined ? 'GET' : 'POST';
    const options = { ...this.tls, method, agent: false, signal: AbortSignal.timeout(CALL_MS) };
    const sent = request(`${this.url(node)}${path}`, options);
    // A later error also ends the response.
    sent.on('error', () => {});
    const [response] = await once(sent.end(JSON.stringify(body)), 'response');
    if (response.statusCode !== 200) throw new Error(await text(response));
    return response;
  }

  async fetch(node: number, path: string, body?: object): Promise<string> {
    return await text(await this.open(node, path, body));
  }
}
