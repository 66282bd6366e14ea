// What signals do to the long-running programs: docs/reference/signals.md.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { type FileHandle, open, readFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { after, before, describe, type TestContext, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { FORWARDED_SIGNALS } from '../../../src/lib/telemetry/signals.ts';
import { FakeApiServer } from '../../deploy/operator/fake-api-server.ts';
import { redirecting } from '../../harness/broken-outputs.ts';
import { findFreePorts } from '../../harness/free-ports.ts';
import { MKV } from '../../harness/local-cluster.ts';
import { MkvNode, untilOutput } from '../../harness/mkv-node.ts';
import { assertGracefulExit, startServer } from '../../harness/server-process.ts';
import { type Started, type StartOptions, startProgram } from '../../harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { until } from '../../harness/until.ts';

const OPERATOR = fileURLToPath(new URL('../../../src/operator/main.ts', import.meta.url));
const LINUX_ONLY = { skip: process.platform !== 'linux' && 'Some signals exist only on Linux' };
const WITHOUT_EFFECT = 'USR1 USR2 ALRM VTALRM PROF IO PWR STKFLT PIPE XFSZ WINCH URG CHLD CONT';
/** Makes bin/mkv.js take this Node for an old one, and start the pinned one as a child. */
const OLD_NODE =
  '--import=data:text/javascript,process.channel||Object.defineProperties(process,' +
  '{versions:{value:{node:"20"}},execPath:{value:""}})';

let node: MkvNode;
let directory: string;
before(async () => {
  [node, directory] = await Promise.all([MkvNode.start(), makeDirectory()]);
  await node.ok(['set', 'k', 'listed']);
});
after(() => Promise.all([node.close(), removeDirectory(directory)]));

function sendStraySignals(program: Started): void {
  for (const name of WITHOUT_EFFECT.split(' ')) program.signal(`SIG${name}` as NodeJS.Signals);
}

describe('signals', { ...LINUX_ONLY, concurrency: true }, () => {
  test('a node that logs to a file ignores stray signals and SIGHUP, and stops on SIGXCPU', async (t) => {
    const log = `${directory}/log`;
    const toFile = ['sh', '-c', 'exec "$@" 2>"$0"', log];
    const server = await startServer({ mkv: [...toFile, process.execPath, MKV], directory });
    t.after(() => server.signal('SIGKILL'));
    sendStraySignals(server);
    server.signal('SIGHUP');
    server.signal('SIGXCPU');
    await assertGracefulExit(server);
    assert.doesNotMatch(await readFile(log, 'utf8'), /Debugger|inspector/);
  });

  for (const [name, flags] of Object.entries({ mkv: [], 'the launcher of mkv': [OLD_NODE] })) {
    test(`${name} ignores stray signals`, async (t) => {
      const watch = startProgram([...flags, MKV, 'watch', 'k', '--initial', '-e', node.url]);
      t.after(() => watch.signal('SIGKILL'));
      await untilOutput(watch, /^(initial|put)/m);
      sendStraySignals(watch);
      await node.ok(['set', 'k', `after ${name}.`]);
      await untilOutput(watch, new RegExp(`after ${name}\\.`));
      watch.signal('SIGHUP');
      assert.equal((await watch.ended).code, 0);
      assert.doesNotMatch(watch.output(), /Debugger|inspector/);
    });
  }

  test('mkv stops when its launcher is killed', async () => {
    const watch = startProgram([OLD_NODE, MKV, 'watch', 'k', '--initial', '-e', node.url]);
    await untilOutput(watch, /^(initial|put)/m);
    watch.signal('SIGKILL');
    // The pipes close only when the child has exited too.
    assert.equal((await watch.ended).signal, 'SIGKILL');
    assert.match(watch.output(), /--token/);
  });

  test('the launcher forwards the same signals as mkv', async () => {
    const names = /FORWARDED_SIGNALS = '(.*)'/.exec(await readFile(MKV, 'utf8'))?.[1] ?? '';
    assert.deepEqual(
      names.split(' ').map((name) => `SIG${name}`),
      FORWARDED_SIGNALS,
    );
  });
});

/** Repeats SIGTERM at once, as npm does with a signal for its process group. */
const REPEAT_SIGNAL =
  '--import=data:text/javascript,' +
  'process.once("SIGTERM",()=>process.nextTick(process.kill,process.pid))';

function start(t: TestContext, args: readonly string[], options: StartOptions = {}): Started {
  const program = startProgram([REPEAT_SIGNAL, ...args], options);
  t.after(() => program.signal('SIGKILL'));
  return program;
}

function makePipe(name: string): string {
  execFileSync('mkfifo', [`${directory}/${name}`]);
  return `${directory}/${name}`;
}

/** Resolves when the pipe has a reader. */
async function openPipe(t: TestContext, path: string): Promise<FileHandle> {
  const writer = await open(path, 'w');
  t.after(() => writer.close());
  return writer;
}

interface Program {
  /** Resolves when the program is at work, and would stay so. */
  start(t: TestContext): Promise<Started>;
  readonly code: number;
  readonly output: RegExp;
}

const PROGRAMS: Readonly<Record<string, Program>> = {
  'the operator': {
    async start(t) {
      const api = await FakeApiServer.start();
      t.after(() => api.close());
      const flags = [`--http=127.0.0.1:${await findFreePorts(1)}`, '--lease-namespace=test'];
      const KUBECONFIG = await api.writeKubeconfig(directory);
      const operator = start(t, [OPERATOR, ...flags, '--identity=one'], {
        environment: { KUBECONFIG },
      });
      await untilOutput(operator, /caches are synced/);
      return operator;
    },
    code: 0,
    output: /Shutting down/,
  },
  'mkv backup create': {
    async start(t) {
      await node.ok(['set', 'large', '-'], 'x'.repeat(1_000_000));
      const location = `${directory}/backups`;
      const mkv = start(t, [MKV, 'backup', 'create', location, '--rate=10kB', '-e', node.url]);
      await until({ what: 'the lock', withinMs: 60_000 }, () =>
        existsSync(`${location}/locks`) ? '' : `more than: ${mkv.output()}`,
      );
      return mkv;
    },
    code: 5,
    output: /Interrupted before the backup was complete/,
  },
  'mkv restore': {
    async start(t) {
      const port = await findFreePorts(1);
      const unresponsive = createServer((socket) => socket.on('error', () => {}).resume());
      t.after(() => void unresponsive.close());
      await once(unresponsive.listen(port, '127.0.0.1'), 'listening');
      const mkv = start(t, [MKV, 'restore', directory, '--timeout=60s', '-e', `127.0.0.1:${port}`]);
      await once(unresponsive, 'connection');
      return mkv;
    },
    code: 5,
    output: /Interrupted/,
  },
  'mkv import': {
    async start(t) {
      const pipe = makePipe('input');
      const mkv = start(t, [MKV, 'import', '--timeout=60s', '-e', node.url], {
        launcher: redirecting(`<${pipe}`),
      });
      // The line exceeds the buffer of the pipe, so the write ends only once `mkv` reads.
      const line = JSON.stringify({ key: 'imported', value: 'x'.repeat(200_000) });
      await (await openPipe(t, pipe)).writeFile(`${line}\n`);
      return mkv;
    },
    code: 5,
    output: /The import was interrupted/,
  },
  'mkv recover': {
    async start(t) {
      const pipe = makePipe('report');
      const mkv = start(t, [MKV, 'recover', 'plan', pipe, '--to', `${directory}/plan`]);
      await openPipe(t, pipe);
      return mkv;
    },
    code: 5,
    output: /^$/,
  },
};

describe('stray signals have no effect, and SIGTERM stops', {
  ...LINUX_ONLY,
  concurrency: 2,
}, () => {
  for (const [name, { start, code, output }] of Object.entries(PROGRAMS)) {
    test(name, async (t) => {
      const program = await start(t);
      sendStraySignals(program);
      program.signal('SIGTERM');
      assert.deepEqual(await program.ended, { code, signal: undefined }, program.output());
      assert.match(program.output(), output);
      assert.doesNotMatch(program.output(), /Debugger|inspector/);
    });
  }
});
