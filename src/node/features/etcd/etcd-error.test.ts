import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { toEtcdError } from './etcd-error.ts';

const leader = { replicaId: 1, storeId: 1, term: 1 };
const CAUSES = [
  [undefined, 'timeout'],
  [new MatrixError('TIMEOUT', 'No response'), 'timeout'],
  [new MatrixError('NOT_LEADER', 'Another leads', { hint: { leader } }), 'timeout'],
  [new MatrixError('OVERLOADED', 'Busy'), 'tooManyRequests'],
  [new MatrixError('NOT_LEADER', 'Nobody leads', { hint: {} }), 'noLeader'],
  [new MatrixError('UNAVAILABLE', 'No connection'), 'noLeader'],
] as const;

for (const [cause, failure] of CAUSES) {
  test(`a timeout after ${cause?.message ?? 'a wait'} is reported as ${failure}`, () => {
    const timeout = (outcome: 'unknown' | 'not-applied') =>
      toEtcdError(new MatrixError('TIMEOUT', 'Late', { outcome, cause })).failure;
    assert.deepEqual([timeout('not-applied'), timeout('unknown')], [failure, 'timeout']);
  });
}
