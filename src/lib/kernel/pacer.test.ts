import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Pacer } from './pacer.ts';

test('run() starts a few jobs at once, and the rest in order over the next iterations', () => {
  const immediates: (() => void)[] = [];
  const pacer = new Pacer({ soon: (callback) => immediates.push(callback) }, 2);
  let started = '';
  const run = (names: string): void => {
    for (const name of names)
      pacer.run(() => {
        started += name;
      });
  };
  const iterate = (): void => {
    started += '|';
    for (const callback of immediates.splice(0)) callback();
  };
  run('abcde');
  iterate();
  run('f');
  for (let count = 0; count < 3; count += 1) iterate();
  assert.equal(immediates.length, 0);
  run('g');
  assert.equal(started, 'ab|cd|ef||g');
});
