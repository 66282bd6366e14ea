import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { setImmediate as settle } from 'node:timers/promises';
import { type Polled, Poller } from './poller.ts';

/** Starts a poller whose requests the test settles, on a clock that the test advances. */
function start({ mock }: TestContext) {
  mock.timers.enable({ apis: ['setTimeout', 'Date'] });
  const requests: PromiseWithResolvers<number>[] = [];
  const states: Polled<number>[] = [];
  const load = (): Promise<number> => {
    const request = Promise.withResolvers<number>();
    requests.push(request);
    return request.promise;
  };
  const poller = new Poller({ load, intervalMs: () => 1_000 }, (state) => states.push(state));
  poller.setActive(true);
  const countAfter = async (milliseconds: number): Promise<number> => {
    await settle();
    mock.timers.tick(milliseconds);
    return requests.length;
  };
  return { poller, requests, states, countAfter };
}

test('a refresh waits for the request in flight', async (context) => {
  const { poller, requests, countAfter } = start(context);
  poller.refresh();
  assert.equal(await countAfter(60_000), 1);
  requests[0]?.resolve(1);
  assert.equal(await countAfter(1), 2);
});

test('a slow response lengthens the pause', async (context) => {
  const { requests, countAfter } = start(context);
  await countAfter(1_000);
  requests[0]?.resolve(1);
  assert.deepEqual([await countAfter(2_999), await countAfter(1)], [1, 2]);
});

test('a failure keeps the last result until the next success', async (context) => {
  const { requests, states, countAfter } = start(context);
  const error = new Error('Unreachable');
  requests[0]?.resolve(1);
  await countAfter(1_000);
  requests[1]?.reject(error);
  await countAfter(2_000);
  requests[2]?.resolve(2);
  await countAfter(0);
  assert.deepEqual(states.slice(1), [
    { data: 1, updatedAtMs: 0, error },
    { data: 2, updatedAtMs: 3_000 },
  ]);
});

test('an inactive poller sends no request, and resumes at once', async (context) => {
  const { poller, requests, countAfter } = start(context);
  poller.setActive(false);
  requests[0]?.resolve(1);
  assert.equal(await countAfter(60_000), 1);
  poller.setActive(true);
  assert.equal(requests.length, 2);
});
