import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { RUNTIME_FLAGS } from '../../../cli/runtime-flags.ts';
import { collectBuffersEarly } from './buffer-garbage.ts';

const MIB = 1024 * 1024;

test('a GC is requested when buffers grow, repeated if they keep growing, and re-armed after it', () => {
  let megabytes = 10;
  let calls = 0;
  const written = collectBuffersEarly({
    bytes: () => megabytes * MIB,
    collect: () => {
      calls += 1;
    },
  });
  const callsAt = (now: number): number => {
    megabytes = now;
    calls = 0;
    written(MIB);
    return calls;
  };
  const steps = [10, 29, 30, 33, 34, 35, 20, 39, 40, 41];
  assert.deepEqual(steps.map(callsAt), [0, 0, 1, 0, 1, 0, 0, 0, 1, 0]);
});

test('buffer memory is not checked until enough was written', () => {
  let looks = 0;
  const written = collectBuffersEarly({
    bytes: () => {
      looks += 1;
      return 0;
    },
    collect: () => assert.fail('There is nothing to be found'),
  });
  for (let write = 0; write < 8; write += 1) written(MIB / 4);
  assert.equal(looks, 1 + 2);
});

test('prompting V8 to collect buffers allocates no memory for that purpose', () => {
  const written = collectBuffersEarly();
  const before = process.memoryUsage().external;
  const kept = Array.from({ length: 28 }, () => new ArrayBuffer(MIB));
  written(MIB);
  assert.ok(process.memoryUsage().external < before + 2 * kept.length * MIB);
});

test('with a large heap, V8 accepts the flag without a warning and still collects buffers', () => {
  const program = `
    import { paceBufferCollection } from '${new URL('./buffer-garbage.ts', import.meta.url)}';
    const written = paceBufferCollection(process.versions.v8);
    const window = [];
    let largest = 0;
    for (let count = 0; count < 4096; count += 1) {
      window[count % 64] = Buffer.allocUnsafeSlow(${MIB});
      written(${MIB});
      largest = Math.max(largest, process.memoryUsage().external);
      await new Promise(setImmediate);
    }
    process.stdout.write(String(largest));`;
  const flags = [...RUNTIME_FLAGS, '--max-old-space-size=4096', '--input-type=module'];
  const { stdout, stderr } = spawnSync(process.execPath, [...flags, '--eval', program]);
  assert.equal(String(stderr), '');
  const largest = Number(String(stdout));
  assert.ok(largest >= 64 * MIB && largest < 1024 * MIB, `${largest} bytes`);
});
