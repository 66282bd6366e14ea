import assert from 'node:assert/strict';
import { test } from 'node:test';
import { indexAllowance } from './index-memory.ts';

const MIB = 2 ** 20;

test('the allowance follows the scarcest of the limit, the machine and the heap', () => {
  const of = (limit: number | undefined, machine: number, heap: number) =>
    indexAllowance({
      limitBytes: limit && limit * MIB,
      machineBytes: machine * MIB,
      heapBytes: heap * MIB,
    }) / MIB;
  assert.equal(of(1024, 65_536, 4096), 384);
  assert.equal(of(1024, 65_536, 512), 256);
  assert.equal(of(4096, 512, 4096), 128);
  assert.equal(of(undefined, 8192, 4096), 896);
  assert.equal(of(undefined, 2048, 4096), 384);
  assert.equal(of(256, 8192, 4096), 32);
});
