import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MatrixError } from '../errors.ts';
import { DiskFaultError, nodeExitCodeOf } from './node-exit-codes.ts';

test('a drained store and one that a recovery left behind have exit codes of their own', () => {
  assert.equal(nodeExitCodeOf(new MatrixError('STORE_REMOVED', 'Store 4 was removed')), 3);
  assert.equal(nodeExitCodeOf(new MatrixError('LEFT_BEHIND', 'Recovered without it')), 4);
  assert.equal(nodeExitCodeOf(new MatrixError('STORE_MISMATCH', 'Another disk')), 1);
  assert.equal(nodeExitCodeOf(new Error('STORE_REMOVED')), 1);
  assert.equal(nodeExitCodeOf(undefined), 1);
});

test('each reason why a disk prevents the start has its own exit code', () => {
  const faults = ['foreign', 'forgottenMember', 'damaged'] as const;
  const codes = faults.map((fault) => nodeExitCodeOf(new DiskFaultError(fault, 'It is so')));
  assert.deepEqual(codes, [5, 6, 7]);
});
