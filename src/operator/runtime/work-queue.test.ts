import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HandClock } from '../../../test/deploy/operator/hand-clock.ts';
import { NOOP_OBSERVER } from '../../lib/kernel/observer.ts';
import { SeededRandom } from '../../lib/kernel/random.ts';
import { MetricValues } from '../../lib/telemetry/metric-values.ts';
import { KubeError } from '../kube/kube-client.ts';
import { OPERATOR_METRICS } from '../metrics.ts';
import { WorkQueue } from './work-queue.ts';

test('a queued key is processed once', async () => {
  const work = new Work({ parallelMax: 1 });
  await work.add('a', 'b', 'b', 'c', 'b');
  assert.deepEqual(work.running, ['a']);
  await work.end('a');
  await work.end('b');
  await work.end('c');
  assert.deepEqual(work.begun, ['a', 'b', 'c']);
});

test('a key that is added during its run is processed again afterwards, never concurrently', async () => {
  const work = new Work();
  await work.add('a');
  await work.add('a');
  await work.add('a');
  assert.deepEqual(work.running, ['a']);
  await work.end('a');
  assert.deepEqual(work.running, ['a']);
  await work.end('a');
  assert.deepEqual(work.begun, ['a', 'a']);
});

test('other keys run concurrently up to the limit, and a busy key blocks no other', async () => {
  const work = new Work({ parallelMax: 2 });
  await work.add('a', 'a', 'b', 'c', 'd');
  assert.deepEqual(work.running, ['a', 'b']);
  await work.add('a');
  await work.end('b');
  assert.deepEqual(work.running, ['a', 'c']);
  await work.end('a');
  assert.equal(work.running.length, 2);
});

test('a failed run is retried with a growing backoff of at most five minutes', async () => {
  const work = new Work();
  await work.add('a');
  const pauses: number[] = [];
  for (let round = 0; round < 12; round += 1) {
    await work.fail('a', new Error('a bug'));
    pauses.push(await work.passUntilRun());
  }
  for (const [round, pauseMs] of pauses.entries()) {
    const most = Math.min(1_000 * 2 ** round, 300_000);
    assert.ok(pauseMs >= most / 2 && pauseMs <= most, `${pauseMs} ms in round ${round}`);
  }
  await work.end('a');
  await work.add('a');
  await work.fail('a', new Error('a bug'));
  assert.ok((await work.passUntilRun()) <= 1_000, 'a success resets the backoff');
});

test('a run that the API server throttles is retried after Retry-After', async () => {
  const work = new Work();
  await work.add('a');
  await work.fail('a', new KubeError('Busy', { status: 429, retryAfterMs: 20_000 }));
  assert.equal(await work.passUntilRun(), 20_000);
});

test('a key that is added during its backoff runs at once', async () => {
  const work = new Work();
  await work.add('a');
  await work.fail('a', new Error('a bug'));
  assert.deepEqual(work.running, []);
  await work.add('a');
  assert.deepEqual(work.running, ['a']);
});

test('addAfter() keeps the earliest of several times', async () => {
  const work = new Work();
  work.queue.addAfter('a', 30_000);
  work.queue.addAfter('a', 10_000);
  work.queue.addAfter('a', 20_000);
  assert.equal(await work.passUntilRun(), 10_000);
  await work.end('a');
  work.clock.advance(60_000);
  assert.deepEqual(work.begun, ['a']);
});

test('close() starts no new run, and waits for the running ones', async () => {
  const work = new Work({ parallelMax: 1 });
  await work.add('a', 'b');
  work.queue.addAfter('c', 10);
  let isClosed = false;
  const closing = work.queue.close().then(() => {
    isClosed = true;
  });
  await settled();
  assert.equal(isClosed, false);
  work.queue.add('d');
  await work.fail('a', new Error('a bug'));
  await closing;
  work.clock.advance(600_000);
  assert.deepEqual(work.begun, ['a']);
  assert.equal(work.clock.alarms, 0);
});

/** Runs that end when the test says so. */
test('the metrics show waiting, stuck and failing reconciles', async () => {
  const work = new Work({ parallelMax: 1 });
  const shown = (...names: readonly string[]): unknown[] => {
    work.queue.publishGauges();
    const samples = work.metrics.samples();
    return names.map((name) => {
      const { values = [] } =
        samples.find((metric) => metric.name === `matrixkv_operator_${name}`) ?? {};
      return (values.find(({ metricName }) => metricName?.endsWith('_sum')) ?? values[0])?.value;
    });
  };
  await work.add('a', 'b');
  work.clock.advance(90_000);
  await work.add('b');
  assert.deepEqual(
    shown('queue_depth', 'reconciles_in_flight', 'longest_running_reconcile_seconds'),
    [1, 1, 90],
  );
  await work.fail('a', new Error('broken'));
  assert.deepEqual(
    shown('failing_clusters', 'queue_wait_seconds', 'longest_running_reconcile_seconds'),
    [1, 90, 0],
  );
  await work.end('b');
  await work.add('a');
  await work.end('a');
  assert.deepEqual(shown('failing_clusters', 'reconciles_in_flight'), [0, 0]);
});

class Work {
  readonly metrics = new MetricValues(OPERATOR_METRICS);
  readonly clock = new HandClock();
  readonly begun: string[] = [];
  readonly queue: WorkQueue;
  readonly #runs = new Map<string, { resolve: () => void; reject: (error: Error) => void }>();

  constructor(options: { readonly parallelMax?: number } = {}) {
    this.queue = new WorkQueue({
      clock: this.clock,
      random: new SeededRandom(1),
      observer: { ...NOOP_OBSERVER, metrics: this.metrics },
      work: (key) => {
        this.begun.push(key);
        assert.ok(!this.#runs.has(key), `${key} runs twice at the same time`);
        return new Promise((resolve, reject) => this.#runs.set(key, { resolve, reject }));
      },
      ...options,
    });
  }

  get running(): readonly string[] {
    return [...this.#runs.keys()];
  }

  async add(...keys: readonly string[]): Promise<void> {
    for (const key of keys) this.queue.add(key);
    await settled();
  }

  async end(key: string): Promise<void> {
    const run = this.#runs.get(key);
    this.#runs.delete(key);
    run?.resolve();
    await settled();
  }

  async fail(key: string, error: Error): Promise<void> {
    const run = this.#runs.get(key);
    this.#runs.delete(key);
    run?.reject(error);
    await settled();
  }

  /** The milliseconds that had to go by. */
  async passUntilRun(): Promise<number> {
    const { begun, clock } = this;
    const [beganAt, before] = [clock.now(), begun.length];
    while (begun.length === before) {
      clock.advance(clock.nextAlarmMs);
      await settled();
    }
    return clock.now() - beganAt;
  }
}

function settled(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
