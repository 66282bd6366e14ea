import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';

// Queues work for the compiler, and then takes the heap past its limit with an untouched buffer.
// With `process.exit`, this program never ends.
const PROGRAM = `
  import { setFlagsFromString } from 'node:v8';
  import { exitProcess } from '${import.meta.resolve('./exit-process.ts')}';
  setFlagsFromString('--external-memory-accounted-in-global-limit');
  const body = Array.from({ length: 400 }, (_, i) => \`if (a[\${i % 7}] > \${i}) s += a[\${i % 5}];\`);
  const functions = Array.from({ length: 40 }, (_, i) =>
    new Function('a', \`let s = \${i}; \${body.join('')} return s;\`));
  const input = [1, 2, 3, 4, 5, 6, 7];
  for (const f of functions) { %PrepareFunctionForOptimization(f); f(input); f(input); }
  for (const f of functions) { %OptimizeFunctionOnNextCall(f, 'concurrent'); f(input); }
  globalThis.kept = Buffer.allocUnsafeSlow(2 ** 30);
  exitProcess(7);
`;
const FLAGS = [
  '--allow-natives-syntax',
  '--optimize-on-next-call-optimizes-to-maglev',
  '--no-incremental-marking',
  '--v8-pool-size=1',
  '--input-type=module',
];

test('a process exits while its compiler needs a garbage collection', () => {
  const { status, stderr } = spawnSync(process.execPath, [...FLAGS, '-e', PROGRAM], {
    encoding: 'utf8',
    timeout: 30_000,
    killSignal: 'SIGKILL',
  });
  assert.equal(status, 7, stderr);
});
