// Three real nodes that start with release 0.2.0, and the tools of their administrator.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { request } from 'node:http';
import { request as requestTls } from 'node:https';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { type Client, connect } from '../../../src/client/connect.ts';
import type { TlsFiles } from '../../../src/lib/tls/directory.ts';
import { findFreePorts } from '../../harness/free-ports.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import type { Started } from '../../harness/started-processes.ts';
import { until } from '../../harness/until.ts';
import { loadModule } from '../formats/release-modules.ts';
import { Mkv, NEW, nodeOf, OLD, PATIENCE_MS } from './release.ts';

export const NODES = [0, 1, 2];

/** By default, the administrator calls the client port of the first node. */
export interface Route {
  readonly node?: number;
  readonly port?: number;
  /** The directory of a certificate. `nobody` has none. */
  readonly as?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

export class Cluster implements AsyncDisposable {
  /** Whether it has TLS and `--auth`. */
  readonly isProtected: boolean;
  readonly nodes: PlainNodes;
  /** Bound to the keyspace `bound`, on the first node. */
  readonly boundPort: number;
  readonly urls: readonly string[];
  readonly oldMkv: Mkv;
  readonly mkv: Mkv;

  /** Starts no node. */
  static async prepare({ isProtected }: { readonly isProtected: boolean }): Promise<Cluster> {
    const nodes = await PlainNodes.prepare({ nodes: NODES.length });
    const cluster = new Cluster(nodes, await findFreePorts(1), isProtected);
    if (isProtected) {
      await cluster.oldMkv.ok('certs authority');
      await cluster.issue('node * --host 127.0.0.1');
      await cluster.issue('admin');
    }
    return cluster;
  }

  private constructor(nodes: PlainNodes, boundPort: number, isProtected: boolean) {
    this.isProtected = isProtected;
    this.nodes = nodes;
    this.boundPort = boundPort;
    this.urls = nodes.urls().map((url) => (isProtected ? url.replace('http', 'https') : url));
    const tls = isProtected && { MKV_TLS_DIR: this.path('admin') };
    const environment = { MKV_ENDPOINT: this.urls.join(), ...tls };
    this.oldMkv = new Mkv(OLD, this.path(), environment);
    this.mkv = new Mkv(NEW, this.path(), environment);
  }

  /** In the working directory of `mkv`. */
  path(name = ''): string {
    return join(dirname(this.nodes.dataDirectory(0)), name);
  }

  issue(certificate: string): Promise<string> {
    return this.oldMkv.ok(`certs ${certificate} --cluster-id process-test`);
  }

  filesOf(name: string): TlsFiles {
    const read = (file: string): string => readFileSync(this.path(`${name}/${file}`), 'utf8');
    return { cert: read('tls.crt'), key: read('tls.key'), ca: read('ca.crt') };
  }

  /** `security` replaces the cluster's flags for TLS and authentication. */
  start(index: number, release: string, security?: readonly string[]): Started {
    const usual = this.isProtected ? ['--tls-dir', this.path('shared'), '--auth'] : [];
    const bound = index === 0 ? ['--etcd-listen', `127.0.0.1:${this.boundPort}=bound`] : [];
    return this.nodes.startRelease(nodeOf(release), index, [...(security ?? usual), ...bound]);
  }

  /** The rolling upgrade of docs/operate/three-machines.md, for one node. */
  async restart(index: number, release: string, security?: readonly string[]): Promise<void> {
    const { storeId } = JSON.parse(await this.send('GET /v1/health', undefined, { node: index }));
    await this.untilResponse(`GET /v1/stores/${storeId}/safety`, /"canRestart": ?true/, index);
    assert.equal((await this.nodes.stop(index)).code, 0);
    this.start(index, release, security);
    await this.untilReady([index]);
  }

  async untilReady(indexes: readonly number[]): Promise<void> {
    for (const index of indexes) await this.untilResponse('GET /readyz', /^(?!\d{3} )/, index);
  }

  async untilVersion(version: number, node = 0): Promise<void> {
    await this.untilResponse('GET /v1/cluster', new RegExp(`"clusterVersion":${version}\\b`), node);
  }

  async untilResponse(line: string, expected: RegExp, node = 0): Promise<void> {
    await until({ what: `${line} matches ${expected}`, withinMs: PATIENCE_MS }, async () => {
      if (!this.nodes.isRunning(node)) return `a node: ${this.nodes.output(node)}`;
      const response = await this.send(line, undefined, { node });
      return expected.test(response) ? '' : `more than ${response}`;
    });
  }

  /** Returns the body, after the status if that is an error. */
  async send(line: string, body?: string | Buffer, route: Route = {}): Promise<string> {
    const [method, path] = line.split(' ');
    const { node = 0, port = new URL(this.nodes.url(node)).port, as = 'admin' } = route;
    const headers = { 'content-type': 'application/json', ...route.headers };
    const options = { host: '127.0.0.1', port, method, path, headers, agent: false };
    const sent = this.isProtected
      ? requestTls({
          ...options,
          ...this.#tlsOf(as),
          servername: '',
          checkServerIdentity: () => undefined,
        })
      : request(options);
    const [response] = await once(sent.end(body), 'response');
    return (response.statusCode < 400 ? '' : `${response.statusCode} `) + (await text(response));
  }

  /** Calls etcd's JSON gateway. The keyspace '' sends no header. */
  etcd(keyspace: string, [path, json]: readonly [string, object], route: Route = {}) {
    const headers = { ...(keyspace && { 'matrixkv-keyspace': keyspace }), ...route.headers };
    return this.send(`POST /v3/${path}`, JSON.stringify(json), { ...route, headers });
  }

  /** Returns the value of the one key that `put` writes, or the error. */
  async get(keyspace: string, route: Route = {}): Promise<string> {
    const response = await this.etcd(keyspace, ['kv/range', { key: btoa('key') }], route);
    return response.startsWith('{') ? atob(JSON.parse(response).kvs?.[0].value ?? '') : response;
  }

  async put(keyspace: string, value: string): Promise<void> {
    const pair = { key: btoa('key'), value: btoa(value) };
    assert.match(await this.etcd(keyspace, ['kv/put', pair]), /^\{/);
  }

  /** Its key holds its name. */
  async createKeyspace(name: string): Promise<void> {
    assert.match(await this.send('POST /v1/keyspaces', JSON.stringify({ name })), /^\{/);
    await this.put(name, name);
  }

  /** Like `etcdctl user add` and `user grant-role`. The password is the name. */
  async addEtcdUser(keyspace: string, name: string, role: string): Promise<void> {
    assert.match(await this.etcd(keyspace, ['auth/user/add', { name, password: name }]), /^\{/);
    assert.match(await this.etcd(keyspace, ['auth/user/grant', { user: name, role }]), /^\{/);
  }

  async connect(release: string, as = 'admin'): Promise<Client> {
    const open: typeof connect =
      release === NEW ? connect : (await loadModule(release, 'client/connect.ts'))['connect'];
    const tls = this.isProtected && { tls: this.filesOf(as) };
    return await open({ endpoints: this.urls, timeoutMs: 60_000, ...tls });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.nodes.close();
  }

  #tlsOf(as: string): Partial<TlsFiles> {
    return { ...(as !== 'nobody' && this.filesOf(as)), ca: this.filesOf('admin').ca };
  }
}
