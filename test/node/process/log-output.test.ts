// The log writer on real pipes and files.

import assert from 'node:assert/strict';
import { closeSync, constants, openSync, readFileSync, readSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { LogOutput, QUEUE_BYTES_MAX } from '../../../src/lib/telemetry/log-output.ts';
import { createObserver } from '../../../src/node/wiring/observer.ts';
import { HandClock } from '../../deploy/operator/hand-clock.ts';
import {
  type BlockedOutput,
  fullPipe,
  LINUX_ONLY,
  redirecting,
} from '../../harness/broken-outputs.ts';
import { startProgram } from '../../harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { until } from '../../harness/until.ts';

const STREAMS = new URL('../../../src/lib/telemetry/standard-streams.ts', import.meta.url);

function programWith(body: string): readonly string[] {
  const start = `const streams = (await import('${STREAMS}')).openStandardStreams();`;
  return ['--input-type=module', '--eval', `${start} ${body}`];
}

function readAll(pipe: BlockedOutput, clock: HandClock): readonly string[] {
  while (clock.alarms > 0) {
    pipe.read();
    clock.advance(clock.nextAlarmMs);
  }
  return pipe.read().split('\n').slice(0, -1);
}

test('a blocked log keeps the newest lines, and reports the others', LINUX_ONLY, async (t) => {
  await using pipe = await fullPipe();
  const clock = new HandClock();
  const output = new LogOutput(pipe.descriptor, clock);
  const observed = createObserver({ level: 'error', format: 'json', fields: {}, output });
  t.after(() => observed.close());
  // Longer than a pipe writes atomically, so that some lines are written in parts.
  const text = 'x'.repeat(10_000);
  for (let index = 0; index < 300; index += 1) observed.observer.log.error({ index }, text);
  const dropped = output.droppedLines;
  assert.equal(300 - dropped, Math.floor(QUEUE_BYTES_MAX / 10_075));
  const metric = new RegExp(`^matrixkv_node_dropped_log_lines_total ${dropped}$`, 'm');
  assert.match(await observed.metricsText(), metric);
  assert.match(await observed.metricsText(), metric);

  const [notice, ...lines] = readAll(pipe, clock).map((line) => JSON.parse(line));
  assert.partialDeepStrictEqual(notice, { level: 'warn', lines: dropped });
  assert.match(notice.reason, /^EAGAIN/);
  assert.deepEqual(
    lines.map(({ index }) => index),
    Array.from({ length: 300 - dropped }, (_, at) => dropped + at),
  );
});

test('a log recovers when its pipe gets a new reader', LINUX_ONLY, async (t) => {
  const clock = new HandClock();
  const pipe = await fullPipe();
  const writer = openSync(`/proc/self/fd/${pipe.descriptor}`, constants.O_WRONLY);
  t.after(() => closeSync(writer));
  pipe.read();
  await pipe[Symbol.asyncDispose]();
  const output = new LogOutput(writer, clock);
  output.write('one\n');
  output.write('two\n');
  assert.equal(output.droppedLines, 2);
  const reader = openSync(`/proc/self/fd/${writer}`, constants.O_RDONLY);
  t.after(() => closeSync(reader));
  clock.advance(clock.nextAlarmMs);
  assert.equal(clock.alarms, 0);
  const buffer = Buffer.alloc(200);
  assert.match(buffer.toString('utf8', 0, readSync(reader, buffer)), /^Dropped 2 .*EPIPE.*\n$/);
});

test('a line that fills the disk is completed when there is space', LINUX_ONLY, async (t) => {
  const directory = await makeDirectory();
  t.after(() => removeDirectory(directory));
  const path = join(directory, 'log');
  const program = programWith(`
    for (const letter of 'abcd') streams.stdout.write(letter.repeat(299) + '\\n');
    const full = fs.readFileSync('${path}', 'utf8');
    fs.truncateSync('${path}');
    streams.stdout.write('last\\n');
    streams.exit(0, full + fs.readFileSync('${path}', 'utf8'));`);
  // The limit is one block of 512 bytes.
  const launcher = ['sh', '-c', `ulimit -f 1; exec "$@" >>'${path}'`, 'sh'];
  const started = startProgram(program, { launcher });
  assert.equal((await started.ended).code, 0);
  assert.match(started.output(), /^a{299}\nb{299}\nDropped 2 .*EFBIG.*\nlast\n\n$/);
  assert.match(readFileSync(path, 'utf8'), /last\n$/);
});

test('a slow reader gets the last line and then the exit message', LINUX_ONLY, async () => {
  await using pipe = await fullPipe();
  const program = programWith(`
    for (let n = 0; n < 2000; n += 1) streams.stdout.write('x'.repeat(999) + '\\n');
    streams.stdout.write('last\\n');
    streams.exit(7, 'why');`);
  const started = startProgram(program, { launcher: redirecting(`${pipe.redirection} 2>&1`) });
  await until({ what: 'the exit', withinMs: 60_000 }, () => {
    pipe.read();
    return started.isRunning() ? 'it runs' : '';
  });
  assert.equal((await started.ended).code, 7);
  assert.match(pipe.read().slice(-100), /\nlast\nwhy\n$/);
});
