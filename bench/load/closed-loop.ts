// Closed-loop clients: each runs one operation at a time and records its latency.
// bench/systems/etcd-programs/load.go is the Go equivalent.

import { performance } from 'node:perf_hooks';
import type { Client } from '../../src/client/connect.ts';
import type { Item } from '../../src/client/item.ts';
import { pause } from '../../test/harness/until.ts';
import { keyChoice, keyOf } from './key-choice.ts';
import type { LoadPlan, LoadResult } from './load-plan.ts';
import { MeasuredTime } from './measured-time.ts';
import { valueChoice } from './value-choice.ts';

/** The backoff of a client after a failed operation. */
const FAILURE_PAUSE_MS = 10;
/** The attempts for a write that must succeed. Each can take ten seconds. */
const ATTEMPTS_MAX = 6;

/** Writes every key once, in key order. */
export async function fill(client: Client, plan: LoadPlan): Promise<LoadResult> {
  const drawValue = valueChoice(plan.valueBytes);
  const time = new MeasuredTime();
  let next = plan.firstKey ?? 0;
  const work = async (): Promise<void> => {
    while (next < plan.keys) {
      const key = keyOf(next);
      next += 1;
      const start = performance.now();
      await untilTaken(() => client.put(key, drawValue()), time);
      time.succeeded(performance.now() - start);
    }
  };
  return await time.during(() => Promise.all(Array.from({ length: plan.clients }, work)));
}

/** Retries after a failure. The recorded latency includes all attempts. */
async function untilTaken(write: () => Promise<unknown>, time: MeasuredTime): Promise<void> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      await write();
      return;
    } catch (error) {
      if (attempt === ATTEMPTS_MAX) throw error;
      time.failed(String(error));
      await pause(FAILURE_PAUSE_MS);
    }
  }
}

/**
 * JIT compilers and caches on both sides must be warm before the measurement. A single client would
 * need minutes to warm them, so extra clients run during the warm-up.
 */
const WARMUP_CLIENTS = 64;

/**
 * Counts the operations that complete within the measurement window. The clients keep running until
 * the process exits.
 */
export async function measure(client: Client, plan: LoadPlan): Promise<LoadResult> {
  const operate = operationOf(client, plan);
  const time = new MeasuredTime();
  const work = async (_: unknown, number: number): Promise<void> => {
    const isMeasured = number < plan.clients;
    while (isMeasured || !time.hasBegun) {
      const start = performance.now();
      try {
        await operate();
        if (isMeasured && time.isNow) time.succeeded(performance.now() - start);
      } catch (error) {
        if (isMeasured && time.isNow) time.failed(String(error));
        await pause(FAILURE_PAUSE_MS);
      }
    }
  };
  const clients = Array.from({ length: Math.max(plan.clients, WARMUP_CLIENTS) }, work);
  const ended = Promise.all(clients).then((): never => {
    throw new Error('All clients have ended before the time was over');
  });
  return await Promise.race([time.pass(plan), ended]);
}

function operationOf(client: Client, plan: LoadPlan): () => Promise<void> {
  const { keys, size, getShare } = plan;
  const drawKey = keyChoice(keys, plan);
  const drawValue = valueChoice(plan.valueBytes);
  const drawFirst = (): number => Math.min(drawKey(), keys - size);
  if (plan.operation === 'scan') {
    return async () => {
      let found = 0;
      for await (const item of client.scan({ start: keyOf(drawFirst()), limit: size }))
        found += countIn(item);
      expectFound(found, size);
    };
  }
  if (plan.operation === 'increment') {
    return async () => {
      await client.increment('counter');
    };
  }
  if (plan.operation === 'batch') {
    return async () => {
      const first = drawFirst();
      const numbers = Array.from({ length: size }, (_, index) => first + index);
      await client.batch(
        numbers.map((number) => ({ type: 'put', key: keyOf(number), value: drawValue() })),
      );
    };
  }
  return async () => {
    const key = keyOf(drawKey());
    if (Math.random() < getShare) expectFound(countIn(await client.get(key)), 1);
    else await client.put(key, drawValue());
  };
}

/** Reads the value, so that a client library gains nothing by copying it lazily. */
function countIn(item: Item | undefined): number {
  return item?.value.at(-1) === undefined ? 0 : 1;
}

function expectFound(found: number, expected: number): void {
  if (found !== expected) throw new Error(`Expected ${expected} keys, found ${found}`);
}
