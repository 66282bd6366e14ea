import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Scheduler } from '../../../test/sim/world/scheduler.ts';
import { SimulatedClock } from '../../../test/sim/world/simulated-clock.ts';
import { EMPTY_POLICY } from '../../lib/auth/policy.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import { NOOP_OBSERVER } from '../../lib/kernel/observer.ts';
import type { ReadPolicyResponse } from '../prophet/protocol.ts';
import { PolicyCache } from './policy-cache.ts';

/** A started cache whose requests stay open until the test responds to them. */
function startCache(maxAgeMs = 10_000) {
  const scheduler = new Scheduler();
  const calls: (PromiseWithResolvers<ReadPolicyResponse> & { readonly minRevision: number })[] = [];
  const gauges = new Map<string, number>();
  const metrics = {
    ...NOOP_OBSERVER.metrics,
    gauge: (name: string, value: number) => void gauges.set(name, value),
  };
  const cache = new PolicyCache({
    maxAgeMs,
    clock: new SimulatedClock({ scheduler }),
    observer: { ...NOOP_OBSERVER, metrics },
    prophet: {
      readPolicy: ({ minRevision }) => {
        const call = { ...Promise.withResolvers<ReadPolicyResponse>(), minRevision };
        calls.push(call);
        return call.promise;
      },
    },
  });
  const run = (ms: number): Promise<boolean> => scheduler.run({ untilMs: scheduler.now() + ms });
  const respond = async (index: number, revision: number): Promise<void> => {
    const call = calls[index] ?? assert.fail(`Request ${index} was not sent`);
    const policy = revision >= call.minRevision ? { ...EMPTY_POLICY, revision } : undefined;
    call.resolve({ revision, policy });
    await new Promise(setImmediate);
  };
  cache.start();
  return { cache, calls, gauges, run, respond };
}

test('the problem names the last failure until the first load', async () => {
  const { cache, calls, gauges, run, respond } = startCache();
  calls[0]?.reject(new MatrixError('TIMEOUT', 'No leader'));
  await run(1000);
  assert.match(cache.problem ?? '', /has not loaded the access policy .*: No leader$/);
  cache.publishGauges();
  assert.equal(gauges.size, 0);
  await respond(1, 0);
  assert.deepEqual([cache.problem, cache.policy], [undefined, EMPTY_POLICY]);
});

test('a confirmation keeps the policy object, and does not transfer the policy', async () => {
  const { cache, calls, run, respond } = startCache();
  await respond(0, 4);
  const { policy } = cache;
  await run(1000);
  await respond(1, 4);
  assert.equal(calls[1]?.minRevision, 5);
  assert.equal(cache.policy, policy);
});

test('the age counts from the request, not from its delayed response', async () => {
  const { cache, gauges, run, respond } = startCache();
  await run(4000);
  await respond(0, 4);
  await run(5999);
  assert.equal(cache.problem, undefined);
  await run(1);
  assert.match(cache.problem ?? '', /within 10 s \(--auth-max-age\)/);
  cache.publishGauges();
  assert.deepEqual([...gauges.values()], [4, 10]);
  await run(5000);
  await respond(1, 4);
  assert.notEqual(cache.problem, undefined);
  await run(1000);
  await respond(2, 4);
  assert.equal(cache.problem, undefined);
});

test('a leader with an older revision neither replaces nor confirms the copy', async () => {
  const { cache, run, respond } = startCache(2500);
  await respond(0, 4);
  await run(1000);
  await respond(1, 3);
  await run(1500);
  assert.equal(cache.policy?.revision, 4);
  assert.match(cache.problem ?? '', /revision 3: this node has revision 4/);
});

test('catchUp() overtakes a hanging poll, whose late response is ignored', async () => {
  const { cache, respond } = startCache();
  const caughtUp = cache.catchUp(5);
  await respond(1, 5);
  await caughtUp;
  await respond(0, 4);
  assert.equal(cache.policy?.revision, 5);
});

test('catchUp() shares a request, and repeats one that preceded the commit', async () => {
  const { cache, calls, respond } = startCache();
  await respond(0, 4);
  const caughtUp = Promise.all([5, 6, 6].map((revision) => cache.catchUp(revision)));
  await respond(1, 5);
  await respond(2, 6);
  await caughtUp;
  assert.deepEqual([cache.policy?.revision, calls.length], [6, 3]);
});
