// The load generator of the scenarios for MatrixKV. The argument is a ScenarioPlan as JSON.
// bench/systems/etcd-programs/scenarios.go is the Go equivalent, with the same constants.

import { randomBytes, randomInt } from 'node:crypto';
import { performance } from 'node:perf_hooks';
import { type Client, connect, type Precondition } from '../../../src/client/connect.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { exitProcess } from '../../../src/lib/telemetry/exit-process.ts';
import { pause, until } from '../../../test/harness/until.ts';
import { keyOf } from '../../load/key-choice.ts';
import { countOf, LatencyCounts, percentile } from '../../load/latencies.ts';
import type { ScenarioFigures, ScenarioPlan } from './scenario-plan.ts';

const VALUE = randomBytes(128);
const WATCH_CONNECTIONS = 8;
const WRITE_INTERVAL_MS = 100;
const PATIENCE_MS = 300_000;
const BATCH_KEYS = 100;
const FILL_CLIENTS = 8;
const LOAD_CLIENTS = 64;
const LOAD_KEYS = 1_000;
/** The load starts this long before the first key expires. */
const LOAD_LEAD_MS = 2_000;
const POLL_MS = 100;

// The cast is safe because the benchmark wrote the plan.
const { name, endpoints, size, seconds } = JSON.parse(process.argv[2] ?? '') as ScenarioPlan;
const measureMs = seconds * 1_000;
const warmupMs = measureMs / 2;
const kv = await connect({ endpoints });
const generators = { txn, watch, expiry, 'idle-watch': idleWatch };
console.log(JSON.stringify(await generators[name]()));
exitProcess(0);

/** Each client owns two keys, and replaces both if they still have the version that it wrote. */
async function txn(): Promise<ScenarioFigures> {
  const latencies = new LatencyCounts();
  const from = performance.now() + warmupMs;
  await inParallel(size, async (client) => {
    const keys = [keyOf(client), keyOf(size + client)];
    let onlyIf: Precondition = { type: 'absent' };
    for (let start = performance.now(); start < from + measureMs; start = performance.now()) {
      const { applied, results } = await kv.batch(
        keys.map((key) => ({ type: 'put', key, value: VALUE, onlyIf })),
      );
      if (!applied) throw new Error('A transaction without a competitor was rejected');
      onlyIf = { type: 'version', version: must(results[0], 'A put has a result').version };
      if (start >= from) latencies.add(performance.now() - start);
    }
  });
  return { 'txn/s': countOf(latencies.list()) / seconds, ...percentilesOf(latencies) };
}

/** Measures from the start of a put until each watcher of the key has received it. */
async function watch(): Promise<ScenarioFigures> {
  const latencies = new LatencyCounts();
  let from = Number.POSITIVE_INFINITY;
  let missing = 0;
  await openWatches(
    () => keyOf(0),
    (text) => {
      missing -= 1;
      if (Number(text) >= from) latencies.add(performance.now() - Number(text));
    },
  );
  from = performance.now() + warmupMs;
  for (let start = performance.now(); start < from + measureMs; start = performance.now()) {
    missing += size;
    await kv.put(keyOf(0), String(start));
    await pause(Math.max(0, start + WRITE_INTERVAL_MS - performance.now()));
  }
  await untilTrue('all events', () => missing === 0);
  return { 'events/s': countOf(latencies.list()) / seconds, ...percentilesOf(latencies) };
}

async function expiry(): Promise<ScenarioFigures> {
  const due = performance.now() + measureMs;
  await writeExpiring(due);
  const leftMs = due - LOAD_LEAD_MS - performance.now();
  if (leftMs < 0) throw new Error('Writing the keys took too long: increase --seconds');
  await pause(leftMs);
  const latencies = new LatencyCounts();
  let isOver = false;
  const load = inParallel(LOAD_CLIENTS, async () => {
    while (!isOver) {
      const start = performance.now();
      const key = `load-${randomInt(LOAD_KEYS)}`;
      await (randomInt(2) === 0 ? kv.get(key) : kv.put(key, VALUE));
      if (performance.now() >= due) latencies.add(performance.now() - start);
    }
  });
  await pause(LOAD_LEAD_MS);
  const range = { start: keyOf(0), end: keyOf(size), limit: 1, keysOnly: true };
  await untilTrue('all keys expire', async () => (await kv.scan(range).next()).done === true);
  const goneMs = performance.now() - due;
  isOver = true;
  await load;
  return {
    'all gone ms': goneMs,
    'longest ms': percentile(latencies.list(), 1),
    ...percentilesOf(latencies),
  };
}

async function writeExpiring(due: number): Promise<void> {
  await inParallel(FILL_CLIENTS, async (client) => {
    for (let first = client * BATCH_KEYS; first < size; first += FILL_CLIENTS * BATCH_KEYS) {
      // etcd's TTLs are whole seconds.
      const ttlMs = Math.max(1, Math.ceil((due - performance.now()) / 1_000)) * 1_000;
      const keys = Array.from({ length: Math.min(BATCH_KEYS, size - first) }, (_, at) =>
        keyOf(first + at),
      );
      await kv.batch(keys.map((key) => ({ type: 'put', key, value: VALUE, ttlMs })));
    }
  });
}

/** The benchmark measures the servers, and then kills this process. */
async function idleWatch(): Promise<never> {
  await openWatches(keyOf, () => {});
  console.log('measuring');
  return await new Promise<never>(() => {});
}

/** A watch that fails ends the process. */
async function openWatches(
  keyAt: (index: number) => string,
  onValue: (text: string) => void,
): Promise<void> {
  const clients: readonly Client[] = await inParallel(WATCH_CONNECTIONS, () =>
    connect({ endpoints }),
  );
  await inParallel(size, (index) => {
    const client = must(clients[index % clients.length], 'The index is in range');
    const events = client.watch({ key: keyAt(index), timeoutMs: PATIENCE_MS });
    void (async () => {
      for await (const { text } of events) onValue(text);
    })();
    return events.ready;
  });
}

function inParallel<Value>(
  count: number,
  work: (index: number) => Promise<Value>,
): Promise<Value[]> {
  return Promise.all(Array.from({ length: count }, (_, index) => work(index)));
}

async function untilTrue(what: string, probe: () => boolean | Promise<boolean>): Promise<void> {
  await until({ what, withinMs: PATIENCE_MS, pollMs: POLL_MS }, async () =>
    (await probe()) ? '' : 'some',
  );
}

function percentilesOf(latencies: LatencyCounts): ScenarioFigures {
  const list = latencies.list();
  return { 'p50 ms': percentile(list, 0.5), 'p99 ms': percentile(list, 0.99) };
}
