// Runs nginx or HAProxy until a test ends.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { must } from '../../src/lib/kernel/assert.ts';
import { findFreePorts } from './free-ports.ts';
import { findProgram } from './programs.ts';
import { type Started, startCommand } from './started-processes.ts';
import { makeDirectory, removeDirectory } from './temporary-directory.ts';
import { until } from './until.ts';

const TEMPORARY_PATHS = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'];

/** The path of the configuration follows the flags. */
const PROGRAMS = {
  nginx: {
    flags: ['-e', 'stderr', '-c'],
    complete: (http: string, directory: string) => `
      daemon off;
      master_process off;
      pid ${directory}/pid;
      events {}
      http {
        access_log off;
        ${TEMPORARY_PATHS.map((name) => `${name}_temp_path ${directory}/${name};`).join(' ')}
        ${http}
      }`,
  },
  haproxy: { flags: ['-db', '-f'], complete: (all: string) => all },
} as const;

export type ProxyName = keyof typeof PROGRAMS;

/** For nginx, `configure` returns the content of the block `http`. */
export async function startProxy(
  t: TestContext,
  name: ProxyName,
  configure: (port: number) => string,
): Promise<{ readonly port: number; readonly proxy: Started }> {
  const { flags, complete } = PROGRAMS[name];
  const [port, directory] = await Promise.all([findFreePorts(1), makeDirectory()]);
  const file = join(directory, 'configuration');
  await writeFile(file, complete(configure(port), directory));
  const proxy = startCommand([must(findProgram(name).path, 'The proxy was found'), ...flags, file]);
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
  return { port, proxy };
}
