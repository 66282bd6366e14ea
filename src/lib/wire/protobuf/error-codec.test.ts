import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import * as fc from 'fast-check';
import { ERROR_CODES, MatrixError } from '../../kernel/errors.ts';
import { Error as ErrorMessage, RetryAdvice } from '../gen/matrixkv/v1/shard_pb.ts';
import { decodeError, encodeError, fromErrorMessage, toErrorMessage } from './error-codec.ts';
import { fromStatus, toStatus } from './status.ts';

/** Everything of an error that others may rely on. */
function shape(error: MatrixError | undefined): unknown {
  if (error === undefined) return undefined;
  const { code, text, retry, outcome, hint, retryAfterMs } = error;
  return { code, text, retry, outcome, hint, retryAfterMs };
}

/** As it arrives at whoever asked. */
function sent(error: MatrixError): ErrorMessage {
  return ErrorMessage.decode(ErrorMessage.encode(toErrorMessage(error)));
}

const errors = fc
  .record({
    code: fc.constantFrom(...ERROR_CODES),
    text: fc.string({ maxLength: 200 }),
    retry: fc.constantFrom('no' as const, 'later' as const, 'elsewhere' as const),
    outcome: fc.constantFrom('unknown' as const, 'not-applied' as const),
    retryAfterMs: fc.integer({ min: 1, max: 60_000 }),
  })
  .map(({ code, text, ...options }) => new MatrixError(code, text, options));

const HINTED = new MatrixError('EPOCH_NOT_MATCH', 'Shard 1 was split', {
  hint: {
    leader: { replicaId: 4, storeId: 2, term: 9 },
    sessionFloor: Uint8Array.of(1, 2, 3),
    shards: [
      {
        id: 1,
        start: Uint8Array.of(1),
        end: new Uint8Array(0),
        epoch: { generation: 2, confVersion: 1 },
        replicas: [{ replicaId: 4, storeId: 2, role: 'learner' }],
      },
    ],
  },
});

describe('error codec', () => {
  test('every error round-trips', async () => {
    await fc.assert(
      fc.property(errors, (error) => {
        assert.deepEqual(shape(decodeError(encodeError(error))), shape(error));
      }),
    );
  });

  test('hints are encoded with the error', () => {
    assert.deepEqual(shape(decodeError(encodeError(HINTED))), shape(HINTED));
  });

  test('a code from a newer peer becomes INTERNAL and keeps its advice', () => {
    const wire = {
      ...sent(new MatrixError('UNAVAILABLE', 'Moon is down')),
      code: 'TIDE',
    };
    const error = fromErrorMessage(wire);
    assert.equal(error.code, 'INTERNAL');
    assert.match(error.text, /TIDE.*Moon is down/);
    assert.equal(error.retry, 'later');
    assert.equal(error.outcome, 'not-applied');
  });

  test('missing retry advice defaults to that of the code', () => {
    const wire = sent(new MatrixError('NOT_LEADER', 'Ask another', { retry: 'no' }));
    assert.equal(fromErrorMessage(wire).retry, 'no');
    wire.retry = RetryAdvice.UNSPECIFIED;
    assert.equal(fromErrorMessage(wire).retry, 'elsewhere');
  });

  test('a malformed hint is dropped without throwing', () => {
    const wire = sent(HINTED);
    for (const shard of wire.shards) shard.epoch = undefined;
    const error = fromErrorMessage(wire);
    assert.equal(error.code, 'EPOCH_NOT_MATCH');
    assert.equal(error.hint, undefined);
  });

  test('texts are truncated to a limit, and remain valid text', () => {
    const wire = sent(new MatrixError('INTERNAL', `${'x'.repeat(1023)}\u{1f600}`));
    assert.equal(wire.message.length, 1024);
    assert.ok(wire.message.isWellFormed());
  });

  test('oversized texts from a peer are truncated on receipt', () => {
    const wire = sent(new MatrixError('UNAVAILABLE', 'Away'));
    wire.message = 'x'.repeat(2 ** 20);
    assert.equal(fromErrorMessage(wire).text.length, 1024);
    wire.code = 'Y'.repeat(2 ** 20);
    assert.ok(fromErrorMessage(wire).text.length < 1200);
  });

  test('decodeError() never throws on arbitrary bytes', async () => {
    assert.equal(decodeError(new Uint8Array(0)), undefined);
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 64 }), (bytes) => {
        decodeError(bytes);
      }),
    );
  });
});

describe('status', () => {
  test('every error round-trips as status and trailer', async () => {
    await fc.assert(
      fc.property(errors, (error) => {
        assert.deepEqual(shape(fromStatus(toStatus(error))), shape(error));
      }),
    );
  });

  test('a status that gRPC clients retry automatically means that nothing was applied', () => {
    const UNAVAILABLE = 14;
    assert.equal(toStatus(new MatrixError('UNAVAILABLE', 'Away')).code, UNAVAILABLE);
    const lost = new MatrixError('UNAVAILABLE', 'Lost on the way', { outcome: 'unknown' });
    assert.notEqual(toStatus(lost).code, UNAVAILABLE);
  });

  test('a status without a trailer has an unknown outcome, unless its code rules that out', () => {
    const error = fromStatus({ code: 14, details: 'Connection dropped' });
    assert.equal(error.code, 'UNAVAILABLE');
    assert.equal(error.outcome, 'unknown');
    assert.equal(fromStatus({ code: 12, details: 'No such method' }).outcome, 'not-applied');
    assert.equal(fromStatus({ code: 99, details: 'Odd' }).code, 'INTERNAL');
  });

  test('a hint that is too large for a trailer is left out', () => {
    const shards = Array.from({ length: 500 }, () => HINTED.hint?.shards ?? []).flat();
    const error = new MatrixError('EPOCH_NOT_MATCH', 'Split often', { hint: { shards } });
    const status = toStatus(error);
    assert.ok((status.trailer?.length ?? 0) <= 4096);
    assert.equal(fromStatus(status).code, 'EPOCH_NOT_MATCH');
  });
});
