import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY } from '../../../lib/kernel/bytes.ts';
import { SystemClock } from '../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { NOOP_OBSERVER } from '../../../lib/kernel/observer.ts';
import { KV } from '../../../lib/wire/gen/matrixkv/v1/kv_pb.ts';
import { Admission } from '../admission.ts';
import { Reservation } from '../budget/reservation.ts';
import { DEFAULT_SERVER_LIMITS as limits } from '../limits.ts';
import { openAccess } from '../testing/open-access.ts';
import { UnaryRunner } from './unary-runner.ts';

test('a write that has waited for memory is not repeated after an unknown outcome', async (t) => {
  t.mock.getter(Reservation.prototype, 'wasQueueMoving', () => true);
  const errors = [
    new MatrixError('OVERLOADED', 'No memory became available'),
    new MatrixError('OUTCOME_UNKNOWN', 'The leader has changed'),
  ];
  const run = async (): Promise<object> => {
    const error = errors.shift();
    if (error === undefined) return {};
    throw error;
  };
  const runner = new UnaryRunner({ clock: new SystemClock(), observer: NOOP_OBSERVER, limits });
  const result = await new Promise((resolve) => {
    runner.run(
      { method: KV.methods.put, isWrite: true, run },
      {
        request: EMPTY,
        credential: openAccess().connect({}).credentialOf(undefined),
        ticket: new Admission(limits).openClient(() => {}).enter(0),
        timeoutMs: Number.POSITIVE_INFINITY,
        abort: new AbortController(),
        respond: () => resolve('OK'),
        fail: ({ code }) => resolve(code),
      },
    );
  });
  assert.equal(result, 'OUTCOME_UNKNOWN');
});
