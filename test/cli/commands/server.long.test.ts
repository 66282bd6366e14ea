// `mkv server` as a supervisor sees it: signals, exit codes and the runtime flags of the node.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { after, before, describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { RUNTIME_FLAGS } from '../../../src/cli/runtime-flags.ts';
import { findFreePorts } from '../../harness/free-ports.ts';
import {
  assertGracefulExit,
  assertNoOrphanAfterKill,
  startServer,
} from '../../harness/server-process.ts';
import { startCommand } from '../../harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';

const MKV = fileURLToPath(new URL('../../../bin/mkv.js', import.meta.url));
const WITH_EXECVE = [process.execPath, MKV];
/** As on Windows and under Node 20 in a clone, the node runs as a child process. */
const WITHOUT_EXECVE = [
  process.execPath,
  '--import=data:text/javascript,delete process.execve',
  MKV,
];

let directory: string;
before(async () => {
  directory = await makeDirectory();
});
after(() => removeDirectory(directory));

test('mkv server replaces itself with the node, which gets the runtime flags', async () => {
  const server = await startServer({ mkv: WITH_EXECVE, directory });
  if (process.platform === 'linux') {
    const args = (await readFile(`/proc/${server.pid}/cmdline`, 'utf8')).split('\0');
    assert.deepEqual(args.slice(1, 1 + RUNTIME_FLAGS.length), RUNTIME_FLAGS);
  }
  server.signal('SIGTERM');
  await assertGracefulExit(server);
});

test('mkv server prints the help of the node', async () => {
  const help = startCommand([...WITH_EXECVE, 'server', '--help']);
  assert.equal((await help.ended).code, 0);
  assert.match(help.output(), /Usage: mkv server .*--initial-prophet.*Exit codes/s);
});

test('mkv rejects an option before `server`', async () => {
  const server = startCommand([...WITH_EXECVE, '--timeout', '5s', 'server', '--name', 'solo']);
  assert.equal((await server.ended).code, 2);
  assert.match(server.output(), /No option may precede `server`/);
});

describe('mkv server without execve', () => {
  const mkv = WITHOUT_EXECVE;

  test('exits with the code and the message of the node', async () => {
    const server = startCommand([...mkv, 'server', '--no-such-option']);
    assert.equal((await server.ended).code, 2);
    assert.match(server.output(), /^Unknown option '--no-such-option'/);
  });

  test('forwards SIGTERM', async () => {
    const server = await startServer({ mkv, directory });
    server.signal('SIGTERM');
    await assertGracefulExit(server);
  });

  test('shuts down gracefully when both processes get SIGTERM, as under systemd', async () => {
    const server = await startServer({ mkv, directory, isDetached: true });
    process.kill(-server.pid, 'SIGTERM');
    await assertGracefulExit(server);
  });

  test('leaves no node behind after SIGKILL', async () => {
    await assertNoOrphanAfterKill(await startServer({ mkv, directory }));
  });

  test('honors --exit-with-parent', async () => {
    const flags = ['--name', 'solo', '--cluster-id', 'test', '--data-dir', `${directory}/parent`];
    const port = await findFreePorts(3);
    const [listen, http, prophet] = [0, 1, 2].map((offset) => `127.0.0.1:${port + offset}`);
    flags.push(`--listen=${listen}`, `--http=${http}`, `--initial-prophet=other=${prophet}`);
    const emptyInput = ['sh', '-c', 'exec "$@" </dev/null', 'sh'];
    const server = startCommand([...emptyInput, ...mkv, 'server', ...flags, '--exit-with-parent']);
    assert.equal((await server.ended).code, 0, server.output());
  });
});
