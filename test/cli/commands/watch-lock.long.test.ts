// `mkv watch` and `mkv lock` as processes, against a real node.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { runMkv } from '../../../src/cli/testing/run-mkv.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { formatToken } from '../../../src/node/features/kv/watch/watch-token.ts';
import { MKV } from '../../harness/local-cluster.ts';
import { MkvNode, untilOutput } from '../../harness/mkv-node.ts';
import { isAlive } from '../../harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { pause } from '../../harness/until.ts';

let node: MkvNode;
before(async () => {
  node = await MkvNode.start();
});
after(() => node.close());

test('watch lists keys, prints changes safely, and resumes with the token of Ctrl-C', async () => {
  await node.ok(['set', 'w/old', 'one']);
  const watch = node.spawn(['watch', '--prefix', 'w/', '--initial']);
  await untilOutput(watch, /w\/old/);
  await node.ok(['set', 'outside', 'v']);
  await node.ok(['set', 'w/\n', '\u001b[2J\u009b\u202eü']);
  await node.ok(
    ['batch', '-'],
    '{"writes":[{"type":"put","key":"dy9i","value":"/w==","encoding":"base64"}]}',
  );
  await node.ok(['set', 'w/brief', '', '--ttl', '1ms']);
  await untilOutput(watch, /delete/);
  watch.signal('SIGINT');
  assert.equal((await watch.ended).code, 0);
  const events = watch
    .output()
    .split('\n')
    .filter((line) => /^[a-z]/.test(line));
  assert.deepEqual(
    events.map((line) => line.replace(/ \d+/, '')),
    [
      'initial "w/old" "one"',
      String.raw`put "w/\n" "\u001b[2J\u009b\u202eü"`,
      'put "w/b" 0xff',
      'put "w/brief" ""',
      'delete "w/brief"',
    ],
  );

  const { version } = JSON.parse(await node.ok(['delete', 'w/old', '-o', 'json']));
  const option = /--token=\S+/.exec(watch.output())?.[0] ?? '';
  const resumed = node.spawn(['watch', '--prefix', 'w/', '--initial', option, '-o', 'json']);
  await untilOutput(resumed, /\n/);
  resumed.signal('SIGTERM');
  assert.equal((await resumed.ended).code, 0);
  const lines = resumed.output().trimEnd().split('\n');
  const [{ token, ...event }, last, ...rest] = lines.map((line) => JSON.parse(line));
  assert.deepEqual([event, rest], [{ type: 'delete', key: 'w/old', version }, []]);
  assert.deepEqual([typeof token, Object.keys(last)], ['string', ['token']]);
});

test('watch loses nothing to a slow reader, and exits quietly when the pipe closes', async (t) => {
  const args = [MKV, 'watch', '--start', 'p', '--end', 'q', '--initial', '-o', 'json'];
  await node.ok(['set', 'p0', 'v']);
  const child = spawn(process.execPath, [...args, '-e', node.url, '--timeout=60s']);
  t.after(() => child.kill('SIGKILL'));
  const [closed, notes] = [once(child, 'close'), text(child.stderr)];
  await once(child.stdout, 'readable');
  const keys = ['p0', 'p1', 'p2', 'p3', 'p4'];
  for (const key of keys.slice(1)) await node.ok(['set', key, '-'], 'v'.repeat(2 ** 20));
  const received: string[] = [];
  for await (const line of createInterface({ input: child.stdout })) {
    if (received.push(JSON.parse(line).key) === keys.length) break;
  }
  assert.deepEqual(received, keys);
  child.stdout.destroy();
  await node.ok(['set', 'p5', 'v']);
  assert.deepEqual([await closed, await notes], [[0, null], '']);
});

test('watch prints no more while its output is pending', async () => {
  for (const key of ['s1', 's2', 's3']) await node.ok(['set', key, '-'], 'v'.repeat(2 ** 20));
  const calls: string[] = [];
  const brokenPipe = Object.assign(new Error('broken pipe'), { code: 'EPIPE' });
  const flush = async (): Promise<Error | undefined> => {
    await pause(200);
    calls.push('written');
    return calls.filter((call) => call === 'out').length >= 2 ? brokenPipe : undefined;
  };
  const output = { out: () => void calls.push('out'), flush };
  const environment = { MKV_ENDPOINT: node.url };
  const { code } = await runMkv(['watch', '--prefix', 's', '--initial'], { environment, output });
  assert.equal(code, 0);
  assert.match(calls.join(), /^(written,)*out,(written,)+out(,written)+$/);
});

test('watch exits with code 9 if the changes after its token are gone', async () => {
  const range = { start: utf8('a'), end: utf8('b') };
  const token = formatToken({ clusterId: 'before-restore', range }, [{ ...range, position: 1 }]);
  const { code, notes } = await node.mkv(['watch', '--prefix=a', `--token=${token}`, '-o', 'json']);
  assert.deepEqual([code, JSON.parse(notes).code], [9, 'HISTORY_GONE']);
});

test('watch and lock reject invalid usage', async () => {
  for (const [args, message] of [
    [['watch'], /exactly one of/],
    [['watch', 'k', '--end', 'z'], /exactly one of/],
    [['watch', '--prefix', 'k', '--start', 'a'], /cannot be used with/],
    [['watch', 'k', '--token', 'nonsense'], /token/i],
    [['lock', 'k'], /missing required argument 'command'/],
    [['lock', '--show', 'k', '--', 'true'], /--show takes no command/],
    [['lock', 'k', 'ls', '-o', 'json'], /Put -- before the command/],
    [['lock', 'k', '--wait', 'long', '--', 'ls'], /from 0 to 7d/],
  ] as const) {
    const { code, notes } = await node.mkv(args);
    assert.equal(code, 2, notes);
    assert.match(notes, message);
  }
});

function lock(options: readonly string[], script: string, ...args: readonly string[]) {
  return node.spawn(['lock', ...options, '--', process.execPath, '-e', script, ...args]);
}

const PRINT_LOCK =
  'console.log(process.env.MATRIXKV_LOCK_KEY, process.env.MATRIXKV_FENCING_TOKEN, process.argv[1])';
/** Standard input closes when the test's process exits, so the command never outlives it. */
const STAY = 'process.stdin.resume()';

test('lock runs one command at a time, forwards signals, and returns the exit code', async () => {
  const first = lock(['job', '--ttl', '1h'], `${PRINT_LOCK}; ${STAY}`, '$HOME; *');
  await untilOutput(first, /\n/);
  const { version } = JSON.parse(await node.ok(['get', 'job', '-o', 'json']));
  const second = lock(['job'], `${PRINT_LOCK}; process.exitCode = 42`, 'second');
  for (const wait of ['0', '200ms']) {
    const { code, notes } = await node.mkv(['lock', 'job', '--wait', wait, '--', 'never-started']);
    assert.equal(code, 1, notes);
    assert.match(notes, /is held|not acquired in time/);
  }
  assert.equal(second.output(), '');
  first.signal('SIGTERM');
  assert.deepEqual([(await first.ended).code, first.output()], [143, `job ${version} $HOME; *\n`]);
  assert.equal((await second.ended).code, 42);
  assert.ok(Number(/^job (\d+) second\n$/.exec(second.output())?.[1]) > version);
  assert.equal((await node.mkv(['get', 'job'])).code, 1);
});

test('lock names CRLF as the reason why an existing script does not start', async (t) => {
  const directory = await makeDirectory();
  t.after(() => removeDirectory(directory));
  const script = `${directory}/job.sh`;
  await writeFile(script, '#!/bin/sh\r\ntrue\r\n', { mode: 0o755 });
  const { code, notes } = await node.mkv(['lock', 'job', '--', script]);
  assert.equal(code, 127);
  assert.match(notes, /interpreter was not found.*CRLF/);
});

test('lock releases the lock if the command cannot be started', async () => {
  for (const [program, expected] of [
    ['no-such-program', 127],
    [import.meta.dirname, 126],
  ] as const) {
    const { code, notes } = await node.mkv([
      'lock',
      'job',
      '--ttl',
      '1h',
      '--wait',
      '0',
      '--',
      program,
    ]);
    assert.equal(code, expected, notes);
    assert.match(notes, /Cannot run/);
  }
});

test('lock terminates the command when the lock is lost, even one that ignores SIGTERM', async () => {
  const script = `process.on('SIGTERM', () => console.log('ignored')); console.log(process.pid); ${STAY}`;
  const holder = lock(['lost'], script);
  await untilOutput(holder, /\n/);
  await node.ok(['delete', 'lost']);
  assert.equal((await holder.ended).code, 10);
  assert.match(holder.output(), /^\d+\nignored\nmkv: The lock was lost/);
  assert.equal(isAlive(Number.parseInt(holder.output(), 10)), false);
});
