// A single-node cluster that `mkv server` runs, and the behavior that a supervisor relies on.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { findFreePorts } from './free-ports.ts';
import { type Started, startCommand } from './started-processes.ts';
import { until } from './until.ts';

const WITHIN_MS = 60_000;

export interface ServerOptions {
  /** The command up to and including `mkv`. */
  readonly mkv: readonly string[];
  readonly directory: string;
  /** Starts the server in its own process group. */
  readonly isDetached?: boolean;
}

/** Configures the node with both flags and environment variables, and waits until it is ready. */
export async function startServer({ mkv, directory, ...rest }: ServerOptions): Promise<Started> {
  const port = await findFreePorts(2);
  const [http, peers] = [`127.0.0.1:${port}`, `127.0.0.1:${port + 1}`];
  const flags = [
    '--name',
    'solo',
    '--cluster-id',
    'test',
    '--data-dir',
    join(directory, `solo-${port}`),
    '--listen',
    peers,
    '--http',
    http,
    '--initial-prophet',
    `solo=${peers}`,
    '--ballast',
    '0',
  ];
  const environment = { MATRIXKV_ROLES: 'prophet,data', MATRIXKV_MAX_REPLICAS: '1' };
  const server = startCommand([...mkv, 'server', ...flags], { environment, ...rest });
  await until({ what: 'the node is ready', withinMs: WITHIN_MS }, async () => {
    if (!server.isRunning()) return `a running node: ${server.output()}`;
    const response = await fetch(`http://${http}/readyz`);
    const text = await response.text();
    return response.ok ? '' : text;
  });
  return server;
}

export async function assertGracefulExit(server: Started): Promise<void> {
  assert.deepEqual(await server.ended, { code: 0, signal: undefined }, server.output());
  assert.match(server.output(), /Node has stopped/);
}

/** The node inherits the output pipes, so they close only after the node has exited too. */
export async function assertNoOrphanAfterKill(server: Started): Promise<void> {
  server.signal('SIGKILL');
  await until({ what: 'the node exits', withinMs: WITHIN_MS }, () =>
    server.isRunning() ? server.output() : '',
  );
}
