import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Pacer } from './pacer.ts';

function start() {
  const immediates: (() => void)[] = [];
  const seen = { started: '', nowMs: 0 };
  const pacer = new Pacer({ now: () => seen.nowMs, soon: (one) => immediates.push(one) }, 2);
  const run = (names: string, source?: string): void => {
    for (const name of names) pacer.run(() => (seen.started += name), source);
  };
  const iterate = (count = 1): void => {
    for (let done = 0; done < count; done += 1) {
      seen.started += '|';
      for (const callback of immediates.splice(0)) callback();
    }
  };
  return { pacer, seen, run, iterate, immediates };
}

test('run() starts a few jobs at once, and the rest in order over the next iterations', () => {
  const { seen, run, iterate, immediates } = start();
  run('abcde');
  iterate();
  run('f');
  iterate(3);
  assert.equal(immediates.length, 0);
  run('g');
  assert.equal(seen.started, 'ab|cd|ef||g');
});

test('the sources of waiting jobs take turns', () => {
  const { seen, run, iterate } = start();
  run('abcdef', 'busy');
  run('XY', 'quiet');
  iterate(3);
  assert.equal(seen.started, 'ab|cX|dY|ef');
});

test('postpone() holds the jobs for two iterations, but does not starve them', () => {
  const { pacer, seen, run, iterate } = start();
  pacer.postpone();
  run('a');
  iterate(2);
  assert.equal(seen.started, '||a');
  run('bcdef');
  for (seen.started = ''; seen.nowMs <= 120; seen.nowMs += 20) {
    pacer.postpone();
    iterate();
  }
  assert.equal(seen.started, '||||cd|||ef');
});
