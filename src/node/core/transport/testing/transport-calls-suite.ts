// Tests of calls over any wire: responses, errors and deadlines.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { Sender, Start } from './transport-harness.ts';
import { CLOCK, clusterRequest, hasCode, ok, routesRequest, soon } from './transport-harness.ts';

export function callTests(start: Start): void {
  test('responses may arrive in any order', async () => {
    let release = (): void => {};
    const gate = new Promise<void>((resolve) => {
      release = resolve;
    });
    const server = await start({
      handlers: {
        onCall: async (request) => {
          if (request.request.case === 'routes') await gate;
          return ok(request.request.case === 'routes' ? 1 : 2);
        },
      },
    });
    const client = await start();
    const slow = client.transport.call(server.address, routesRequest(), soon());
    const quick = await client.transport.call(server.address, clusterRequest(), soon());
    assert.deepEqual(quick, ok(2));
    release();
    assert.deepEqual(await slow, ok(1));
  });

  test('the handler receives the identity of the caller and the deadline', async () => {
    const asked: { from: Sender; leftMs: number }[] = [];
    const server = await start({
      handlers: {
        onCall: async (_request, from, { deadline }) => {
          asked.push({ from, leftMs: deadline - CLOCK.now() });
          return ok(1);
        },
      },
    });
    const client = await start({ storeId: 7 });
    await client.transport.call(server.address, clusterRequest(), soon(50_000));
    assert.equal(asked[0]?.from.storeId, 7);
    assert.equal(asked[0]?.from.address, client.address);
    assert.ok((asked[0]?.leftMs ?? 0) > 0 && (asked[0]?.leftMs ?? 0) <= 50_000);
  });

  test('a call without a response ends at its deadline with an unknown outcome', async () => {
    let response = Promise.resolve(ok(1));
    const server = await start({ handlers: { onCall: () => response } });
    const client = await start();
    // Connect first, so that the deadline cannot pass before the call is sent.
    await client.transport.call(server.address, clusterRequest(), soon());
    response = new Promise(() => {});
    await assert.rejects(
      client.transport.call(server.address, clusterRequest(), soon(300)),
      hasCode('TIMEOUT', 'unknown'),
    );
    assert.equal(client.frames.filter((frame) => frame.calls === 1).length, 2);
  });

  test('a call whose deadline has passed is not sent', async () => {
    const server = await start();
    const client = await start();
    await assert.rejects(
      client.transport.call(server.address, clusterRequest(), soon(-1)),
      hasCode('TIMEOUT', 'not-applied'),
    );
    assert.equal(client.frames.length, 0);
  });

  test('a request of an unknown kind is rejected as UNSUPPORTED', async () => {
    const server = await start();
    const client = await start();
    await assert.rejects(
      client.transport.call(server.address, { request: { case: undefined } }, soon()),
      hasCode('UNSUPPORTED', 'not-applied'),
    );
  });
}

export function callErrorTests(start: Start): void {
  test('an error arrives with all its fields', async () => {
    const hint = { leader: { replicaId: 4, storeId: 2, term: 9 } };
    const server = await start({
      handlers: {
        onCall: () => {
          throw new MatrixError('NOT_LEADER', 'Ask another', { hint, retryAfterMs: 5 });
        },
      },
    });
    const client = await start();
    await assert.rejects(
      client.transport.call(server.address, clusterRequest(), soon()),
      (error) => {
        assert.ok(error instanceof MatrixError);
        const { code, text, retry, outcome, retryAfterMs } = error;
        assert.deepEqual(
          { code, text, retry, outcome, retryAfterMs, hint: error.hint },
          {
            code: 'NOT_LEADER',
            text: 'Ask another',
            retry: 'elsewhere',
            outcome: 'not-applied',
            retryAfterMs: 5,
            hint,
          },
        );
        return true;
      },
    );
  });

  test('a failure that is not a MatrixError becomes INTERNAL', async () => {
    const server = await start({
      handlers: { onCall: () => Promise.reject(new TypeError('Broken')) },
    });
    const client = await start();
    await assert.rejects(
      client.transport.call(server.address, clusterRequest(), soon()),
      hasCode('INTERNAL', 'unknown'),
    );
  });
}
