// What signals do to the long-running programs: docs/reference/signals.md.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { after, before, describe, test } from 'node:test';
import { FORWARDED_SIGNALS } from '../../src/telemetry/signals.ts';
import { MKV } from './local-cluster.ts';
import { MkvNode, untilOutput } from './mkv-node.ts';
import { assertGracefulExit, startServer } from './server-process.ts';
import { type Started, startProgram } from './started-processes.ts';
import { makeDirectory, removeDirectory } from './temporary-directory.ts';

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
