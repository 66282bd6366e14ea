// nginx and HAProxy as gRPC proxies in front of a node.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { must } from '../../src/lib/kernel/assert.ts';
import { createKeyspace } from '../compatibility/etcd/cluster.ts';
import { findFreePorts } from '../harness/free-ports.ts';
import { findProgram } from '../harness/programs.ts';
import { startCommand } from '../harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';

interface Route {
  readonly port: number;
  /** HOST:PORT. */
  readonly node: string;
  readonly keyspace: string;
  readonly directory: string;
}

interface GrpcProxy {
  /** The path of the configuration follows them. */
  readonly flags: readonly string[];
  configure(route: Route): string;
}

/** Both reuse their connections to the node. Neither retries, which would hide a failure. */
const PROXIES: Readonly<Record<string, GrpcProxy>> = {
  nginx: {
    flags: ['-e', 'stderr', '-c'],
    configure: ({ port, node, keyspace, directory }) => `
      daemon off;
      master_process off;
      pid ${directory}/pid;
      events {}
      http {
        access_log off;
        ${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${directory}/${name};`).join(' ')}
        upstream node { server ${node}; keepalive 8; }
        server {
          listen 127.0.0.1:${port} http2;
          client_max_body_size 0;
          location / {
            grpc_pass grpc://node;
            grpc_next_upstream off;
            grpc_set_header matrixkv-keyspace ${keyspace};
          }
        }
      }`,
  },
  haproxy: {
    flags: ['-db', '-f'],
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
};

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
  const proxied = Object.entries(PROXIES).map(([name, { flags, configure }]) => {
    const { path, skip } = findProgram(name);
    return t.test(`behind ${name}`, { skip }, async (t) => {
      keyspaces += 1;
      const keyspace = `proxied-${keyspaces}`;
      await createKeyspace([nodeUrl], keyspace);
      const [port, directory] = await Promise.all([findFreePorts(1), makeDirectory()]);
      const file = join(directory, 'configuration');
      await writeFile(file, configure({ port, node: new URL(nodeUrl).host, keyspace, directory }));
      const proxy = startCommand([must(path, 'The proxy was found'), ...flags, file]);
      t.after(async () => {
        proxy.signal('SIGKILL');
        await proxy.ended;
        await removeDirectory(directory);
      });
      await until({ what: `${name} listens`, withinMs: 60_000 }, async () => {
        assert.ok(proxy.isRunning(), proxy.output());
        const socket = connect(port, '127.0.0.1');
        await once(socket, 'connect');
        socket.destroy();
        return '';
      });
      // nginx reports a frame that it rejects, even if the client retries.
      await runClient(`http://127.0.0.1:${port}`).finally(() =>
        assert.doesNotMatch(proxy.output(), /\[error\]/),
      );
    });
  });
  await Promise.all([direct, ...proxied]);
}
