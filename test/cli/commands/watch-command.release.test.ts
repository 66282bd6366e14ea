// `mkv watch` with a command, against a real node.

import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { after, test } from 'node:test';
import { SAME_PRESS_MS } from '../../../src/cli/interrupts.ts';
import { connect } from '../../../src/client/connect.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { MKV } from '../../harness/local-cluster.ts';
import { MkvNode, untilOutput } from '../../harness/mkv-node.ts';
import { isAlive, type Started, startProgram } from '../../harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { pause } from '../../harness/until.ts';

const node = await MkvNode.start();
const kv = await connect({ endpoints: [node.url], timeoutMs: 60_000 });
const directory = await makeDirectory();
const started: Started[] = [];
after(async () => {
  for (const watch of started) watch.signal('SIGKILL');
  await kv.close();
  await Promise.all([node.close(), removeDirectory(directory)]);
});

/** The tests mark the lines of their commands with `>`. */
const linesOf = (watch: Started) => watch.output().match(/(?<=^> ).*/gm) ?? [];
const tokenOf = (watch: Started) => must(/--token=\S+/.exec(watch.output())?.[0], 'A token');

/** It has its own process group, like a job of a shell. */
function startWatch(args: readonly string[]): Started {
  const command = [MKV, '-e', node.url, '--timeout=60s', 'watch', ...args];
  const watch = startProgram(command, { isDetached: true });
  started.push(watch);
  return watch;
}

async function watching(args: readonly string[]): Promise<Started> {
  const watch = startWatch(args);
  await untilOutput(watch, /Watching/);
  return watch;
}

async function stop(watch: Started): Promise<void> {
  watch.signal('SIGTERM');
  assert.equal((await watch.ended).code, 0, watch.output());
}

test('watch passes each change to the command as data', async () => {
  const script = `
    const names = ['TYPE', 'KEY', 'KEY_ENCODING', 'VERSION', 'INITIAL', 'EXPIRED'];
    const fields = names.map((name) => process.env['MATRIXKV_WATCH_' + name]);
    const hash = crypto.createHash('sha256').update(fs.readFileSync(0)).digest('hex');
    console.log('>', JSON.stringify([...fields, hash, process.argv[1]]));`;
  const old = await kv.put('d/old', 'one');
  const command = [process.execPath, '-e', script, '$HOME; *'];
  const watch = await watching(['--prefix', 'd/', '--initial', '--', ...command]);
  const expected: unknown[] = [];
  const expectRun = async (fields: readonly unknown[], value: string | Uint8Array = '') => {
    const hash = createHash('sha256').update(value).digest('hex');
    expected.push([...fields.map(String), hash, '$HOME; *']);
    await untilOutput(watch, new RegExp(`(> .*\n){${expected.length}}`));
  };
  await expectRun(['put', 'd/old', 'utf8', old.version, true, false], 'one');

  const [text, large] = ['d/$(echo a) `echo b` "ü\n', randomBytes(2 ** 20)];
  const put = await kv.put(text, large);
  await expectRun(['put', text, 'utf8', put.version, false, false], large);
  for (const key of [Buffer.from('d/\0'), Buffer.from('d/\xff', 'latin1')]) {
    const { version } = await kv.put(key, '\0');
    await expectRun(['put', key.toString('base64'), 'base64', version, false, false], '\0');
  }
  const deleted = await kv.delete('d/old');
  await expectRun(['delete', 'd/old', 'utf8', deleted.version, false, false]);
  await stop(watch);
  assert.deepEqual(
    linesOf(watch).map((line) => JSON.parse(line)),
    expected,
  );
});

test('watch runs one command at a time and in order, even if it ignores its input', async () => {
  const script = 'echo "> start $MATRIXKV_WATCH_VERSION"; sleep 0.02; echo "> end"';
  const watch = await watching(['order', '--', 'sh', '-c', script]);
  const values = Array.from({ length: 20 }, (_, at) => 'v'.repeat(at < 2 ? 2 ** 20 : 1));
  const puts = await Promise.all(values.map((value) => kv.put('order', value)));
  await untilOutput(watch, /(> .*\n){40}/);
  await stop(watch);
  const versions = puts.map(({ version }) => version).sort((one, other) => one - other);
  assert.deepEqual(
    linesOf(watch),
    versions.flatMap((version) => [`start ${version}`, 'end']),
  );
});

test('watch stops when the command fails, and its token repeats that change', async () => {
  const script = 'value=$(cat); echo "> $value"; [ "$value" != "$1" ] || exit 9';
  const failing = await watching(['fail', '--', 'sh', '-c', script, 'sh', 'bad']);
  await kv.put('fail', 'good');
  await untilOutput(failing, /> good/);
  const { version } = await kv.put('fail', 'bad');
  await kv.put('fail', 'later');
  assert.deepEqual([(await failing.ended).code, linesOf(failing)], [5, ['good', 'bad']]);
  assert.match(failing.output(), new RegExp(`code 9 for the put of "fail", version ${version}`));

  const resumed = await watching(['fail', tokenOf(failing), '--', 'sh', '-c', script]);
  await untilOutput(resumed, /> later/);
  await stop(resumed);
  assert.deepEqual(linesOf(resumed), ['bad', 'later']);
});

test('watch reports a command that cannot start or is killed', async () => {
  await kv.put('-dash', 'v');
  for (const [command, message] of [
    [['no-such-program'], /Cannot run "no-such-program": command not found/],
    [[directory], /Cannot run .*EACCES/],
    [[''], /Cannot run ""/],
    [['sh', '-c', 'kill -KILL $$'], /killed by SIGKILL for the put of "-dash"/],
  ] as const) {
    const args = ['watch', '--initial', '-o', 'json', '--', '-dash', '--', ...command];
    const { code, notes } = await node.mkv(args);
    const failure = JSON.parse(notes.split('\n').at(-1) ?? '');
    assert.deepEqual([code, failure.code], [5, 'COMMAND_FAILED']);
    assert.match(failure.error, message);
  }
});

/** Runs until the file in its argument exists, or its directory is removed. */
const UNTIL_FILE = `echo "> $$"; while [ ! -e "$1" ] && [ -d "\${1%/*}" ]; do sleep 0.05; done; echo "> end"`;
const waitingFor = (name: string) => ['--', 'sh', '-c', UNTIL_FILE, 'sh', `${directory}/${name}`];

test('SIGTERM lets the command finish, starts no other, and skips no change', async () => {
  const watch = await watching(['--prefix=term/', ...waitingFor('finish')]);
  await kv.batch(['term/a', 'term/b'].map((key) => ({ type: 'put', key, value: '' })));
  await untilOutput(watch, /> \d/);
  watch.signal('SIGTERM');
  await untilOutput(watch, /Waiting for the command/);
  await writeFile(`${directory}/finish`, '');
  assert.deepEqual([(await watch.ended).code, linesOf(watch).slice(1)], [0, ['end']]);

  const resumed = await watching(['--prefix=term/', tokenOf(watch)]);
  await untilOutput(resumed, /"term\/b"/);
  await stop(resumed);
});

test('a second signal kills the command', async () => {
  await kv.put('stuck', '');
  const watch = await watching(['stuck', '--initial', ...waitingFor('never')]);
  await untilOutput(watch, /> \d/);
  watch.signal('SIGTERM');
  await untilOutput(watch, /Waiting for the command/);
  await pause(SAME_PRESS_MS);
  await stop(watch);
  assert.equal(isAlive(Number(linesOf(watch)[0])), false);
});

test('Ctrl-C ends the command and the watch, and is not a failure', async () => {
  const watch = await watching(['press', ...waitingFor('never')]);
  await kv.put('press', '');
  await untilOutput(watch, /> \d/);
  process.kill(-watch.pid, 'SIGINT');
  assert.equal((await watch.ended).code, 0, watch.output());
  assert.match(watch.output(), /--token=/);
});

test('Ctrl-C is not a failure if the command exits before mkv receives the signal', async () => {
  await kv.put('late', '');
  const signalAfterExit = '(while kill -0 $$; do sleep 0.01; done; kill -INT $PPID) 2>/dev/null &';
  for (const exit of ['kill -INT $$', 'exit 130']) {
    const watch = startWatch(['late', '--initial', '--', 'sh', '-c', `${signalAfterExit} ${exit}`]);
    assert.equal((await watch.ended).code, 0, watch.output());
  }
});

test('watch tells an expiry from a delete, but its default lines do not change', async () => {
  const script = 'echo "> $MATRIXKV_WATCH_TYPE $MATRIXKV_WATCH_EXPIRED"';
  await kv.put('brief', '');
  const start = (...args: string[]) => startWatch(['brief', '--initial', ...args]);
  const watches = [
    start(),
    start('--show-expiry'),
    start('-o', 'json'),
    start('--', 'sh', '-c', script),
  ] as const;
  for (const watch of watches) await untilOutput(watch, /initial|put/);
  await kv.delete('brief');
  await kv.put('brief', '', { ttlMs: 1 });
  for (const watch of watches) await untilOutput(watch, /delete.*put.*(delete|expire)/s);
  await Promise.all(watches.map(stop));

  const [plain, shown, json, command] = watches;
  const typesOf = (watch: Started) => watch.output().match(/^\w+(?= \d+ "brief"$)/gm);
  assert.deepEqual(typesOf(plain), ['delete', 'delete']);
  assert.deepEqual(typesOf(shown), ['delete', 'expire']);
  const deletes = json.output().match(/^\{"type":"delete".*/gm) ?? [];
  assert.deepEqual(
    deletes.map((line) => JSON.parse(line).expired),
    [undefined, true],
  );
  assert.deepEqual(linesOf(command), ['put false', 'delete false', 'put false', 'delete true']);
});

test('watch rejects a command without -- before it', async () => {
  for (const args of [
    ['k', 'ls'],
    ['k', 'ls', '--', 'x'],
    ['--', 'k', 'ls'],
    ['--prefix', 'k', 'ls'],
    ['--prefix', 'k', 'k', '--', 'ls'],
  ]) {
    const { code, notes } = await node.mkv(['watch', ...args]);
    assert.equal(code, 2, notes);
    assert.match(notes, /Put -- before a command/);
  }
});
