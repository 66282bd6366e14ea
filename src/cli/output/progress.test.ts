import assert from 'node:assert/strict';
import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { Progress } from './progress.ts';
import type { Terminal } from './terminal.ts';

function terminalOf(notes: string[]): Terminal {
  return {
    out: () => assert.fail('Progress belongs on standard error'),
    note: (line) => notes.push(line),
    flush: async () => undefined,
    neverBlock: () => {},
    input: () => Readable.from([]),
    isInteractive: false,
    strong: (words) => words,
  };
}

test('without a terminal, progress is one plain line in ten seconds', () => {
  const notes: string[] = [];
  let now = 0;
  using progress = new Progress(terminalOf(notes), { label: 'X', unit: 'keys', now: () => now });
  for (now = 1000; now <= 25_000; now += 1000) progress.update({ done: now / 100, total: 400 });
  assert.deepEqual(notes, [
    'X: 25%, 100 keys, 10 keys/s, 30 s left',
    'X: 50%, 200 keys, 10 keys/s, 20 s left',
  ]);
});

test('on a terminal, progress is a bar that is erased at the end', async () => {
  const progressStream = Object.assign(new PassThrough(), { isTTY: true });
  const terminal = { ...terminalOf([]), progressStream };
  const progress = new Progress(terminal, { label: 'X', unit: 'bytes', now: () => 0 });
  progress.update({ done: 1024, total: 2048, detail: 'detail' });
  progress.stop();
  const drawn = await text(progressStream.end());
  assert.ok(drawn.includes('X [========--------] 50%, 1 KiB, detail'), drawn);
  assert.ok(drawn.endsWith('\x1b[2K'));
});
