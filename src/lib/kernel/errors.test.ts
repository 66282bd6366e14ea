import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MatrixError } from './errors.ts';

test('a retryable rejection has no stack trace, and every other error has one', () => {
  const isTraced = (error: Error): boolean => error.stack?.includes('errors.test.ts') === true;
  assert.equal(isTraced(new MatrixError('NOT_LEADER', 'Another one leads')), false);
  assert.equal(isTraced(new MatrixError('INTERNAL', 'Nobody expected this')), true);
  assert.equal(isTraced(new MatrixError('INVALID_ARGUMENT', 'A key is empty')), true);
  assert.equal(isTraced(new Error('Something else')), true);
});
