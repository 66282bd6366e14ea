// A cluster of real processes with one Prophet member, and `mkv` and the client library for it.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { get } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { type Result, runMkv } from '../../../src/cli/testing/run-mkv.ts';
import { type Client, connect } from '../../../src/client/connect.ts';
import { toHex } from '../../../src/lib/kernel/bytes.ts';
import {
  type TestAuthority,
  type TestCredentials,
  writeTlsDirectory,
} from '../../../src/lib/tls/testing/test-authority.ts';
import { findFreePorts } from '../../harness/free-ports.ts';
import { samplesIn, sumOf } from '../../harness/metric-samples.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { type Started, startProgram } from '../../harness/started-processes.ts';
import { until } from '../../harness/until.ts';

const MKV = fileURLToPath(new URL('../../../bin/mkv.js', import.meta.url));
const PEER_OFFSET = 1_000;

export const WITHIN_MS = 60_000;

export interface ClusterOptions {
  readonly id: string;
  /** The cluster keeps its files in a subdirectory. */
  readonly root: string;
  /** Issues the certificates. All nodes require TLS and credentials. */
  readonly authority: TestAuthority;
  /** Every node has a replica of every shard. */
  readonly nodes?: number;
  readonly port?: number;
  readonly flags?: readonly string[];
}

type Variables = Readonly<Record<string, string>>;

export class RealCluster {
  readonly nodes: PlainNodes;
  readonly port: number;
  /** The `--tls-dir` with the admin certificate. */
  readonly adminDirectory: string;
  readonly #admin: TestCredentials;

  private constructor(
    parts: Pick<RealCluster, 'nodes' | 'port' | 'adminDirectory'>,
    admin: TestCredentials,
  ) {
    this.nodes = parts.nodes;
    this.port = parts.port;
    this.adminDirectory = parts.adminDirectory;
    this.#admin = admin;
  }

  /** Resolves when the first node is healthy. */
  static async start(options: ClusterOptions): Promise<RealCluster> {
    const { id, root, authority, nodes: count = 1, flags = [] } = options;
    const port = options.port ?? (await findFreePorts(count));
    const [nodeDirectory, adminDirectory] = [join(root, id, 'tls'), join(root, id, 'admin')];
    const admin = await authority.issue(`matrixkv://${id}/admin`);
    await writeTlsDirectory(adminDirectory, admin);
    await writeTlsDirectory(nodeDirectory, await authority.issue(`matrixkv://${id}/node`));
    const places = Array.from({ length: count }, (_, index) => ({
      host: '127.0.0.1',
      httpPort: port + index,
      peerPort: port + PEER_OFFSET + index,
      dataDirectory: join(root, id, `node${index}`),
      flags: index === 0 ? [] : ['--roles', 'data'],
    }));
    const nodes = PlainNodes.at(places, [
      '--cluster-id',
      id,
      '--initial-prophet',
      `node0=127.0.0.1:${port + PEER_OFFSET}`,
      '--auth',
      '--tls-dir',
      nodeDirectory,
      ...flags,
    ]);
    await Promise.all(places.map((_, index) => nodes.start(index)));
    const cluster = new RealCluster({ nodes, port, adminDirectory }, admin);
    await until({ what: `cluster ${id} is healthy`, withinMs: WITHIN_MS }, async () => {
      const { code, out, notes } = await cluster.mkv(['status']);
      const isUp = flags.includes('--await-restore')
        ? /: the cluster awaits a restore\.$/m.test(notes)
        : code === 0;
      return isUp ? '' : out + notes + nodes.output(0).slice(-1_000);
    });
    return cluster;
  }

  url(index = 0): string {
    return this.nodes.url(index).replace('http', 'https');
  }

  /** Runs `mkv` in the test's process, as the admin. */
  mkv(args: readonly string[], variables: Variables = {}): Promise<Result> {
    return runMkv(args, { environment: this.#environment(variables) });
  }

  /** Like `mkv`, but expects success and parses the output. */
  async json<Value = Record<string, unknown>>(
    args: readonly string[],
    variables: Variables = {},
  ): Promise<Value> {
    const { code, out, notes } = await this.mkv([...args, '-o', 'json'], variables);
    assert.equal(code, 0, notes);
    return JSON.parse(out);
  }

  /** Runs `mkv` as a process. */
  spawnMkv(args: readonly string[], variables: Variables = {}): Started {
    return startProgram([MKV, ...args], { environment: this.#environment(variables) });
  }

  connect(): Promise<Client> {
    return connect({ endpoints: [this.url()], tls: this.#admin, timeoutMs: WITHIN_MS });
  }

  /** All keys and values, in hex. */
  async content(): Promise<Map<string, string>> {
    await using kv = await this.connect();
    const content = new Map<string, string>();
    for await (const { key, value } of kv.scan()) content.set(toHex(key), toHex(value));
    return content;
  }

  /** The sum over all nodes. */
  async metric(name: string): Promise<number> {
    const { ca, cert, key } = this.#admin;
    let sum = 0;
    for (let index = 0; index < this.nodes.count; index += 1) {
      const request = get(`${this.url(index)}/metrics`, { ca, cert, key, agent: false });
      const [response] = await once(request, 'response');
      sum += sumOf(samplesIn(await text(response)), name);
    }
    return sum;
  }

  #environment(variables: Variables): Variables {
    return { MKV_ENDPOINT: this.url(), MKV_TLS_DIR: this.adminDirectory, ...variables };
  }
}
