// nginx and HAProxy as gRPC proxies in front of a node.

import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { createKeyspace } from '../compatibility/etcd/cluster.ts';
import { findProgram } from '../harness/programs.ts';
import { type ProxyName, startProxy } from '../harness/proxy-process.ts';

interface Route {
  readonly port: number;
  /** HOST:PORT. */
  readonly node: string;
  readonly keyspace: string;
}

interface GrpcProxy {
  readonly name: ProxyName;
  configure(route: Route): string;
}

/** Both reuse their connections to the node. Neither retries, which would hide a failure. */
const PROXIES: readonly GrpcProxy[] = [
  {
    name: 'nginx',
    configure: ({ port, node, keyspace }) => `
      upstream node { server ${node}; keepalive 8; }
      server {
        listen 127.0.0.1:${port} http2;
        client_max_body_size 0;
        location / {
          grpc_pass grpc://node;
          grpc_next_upstream off;
          grpc_set_header matrixkv-keyspace ${keyspace};
        }
      }`,
  },
  {
    name: 'haproxy',
    configure: ({ port, node, keyspace }) => `
      global
        maxconn 100
      listen etcd
        mode http
        retries 0
        http-reuse always
        timeout connect 1m
        timeout client 1h
        timeout server 1h
        bind 127.0.0.1:${port} proto h2
        http-request set-header matrixkv-keyspace ${keyspace}
        server node ${node} proto h2\n`,
  },
];

let keyspaces = 0;

/**
 * Runs a client in a subtest for each route: directly on the keyspace `default`, which must exist,
 * and behind each proxy on a new keyspace.
 */
export async function onEachRoute(
  t: TestContext,
  nodeUrl: string,
  runClient: (url: string) => Promise<unknown>,
): Promise<void> {
  const direct = t.test('directly', async () => void (await runClient(nodeUrl)));
  const proxied = PROXIES.map(({ name, configure }) => {
    const { skip } = findProgram(name);
    return t.test(`behind ${name}`, { skip }, async (t) => {
      keyspaces += 1;
      const keyspace = `proxied-${keyspaces}`;
      await createKeyspace([nodeUrl], keyspace);
      const node = new URL(nodeUrl).host;
      const { port, proxy } = await startProxy(t, name, (free) =>
        configure({ port: free, node, keyspace }),
      );
      // nginx reports a frame that it rejects, even if the client retries.
      await runClient(`http://127.0.0.1:${port}`).finally(() =>
        assert.doesNotMatch(proxy.output(), /\[error\]/),
      );
    });
  });
  await Promise.all([direct, ...proxied]);
}
