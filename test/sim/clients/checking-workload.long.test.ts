// The workload of `mkv verify` in simulated time against a small store that is right, or wrong in
// one way: whatever is planted, the judge must find in what the clients wrote down.

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { fork, SeededRandom } from '../../../src/lib/kernel/random.ts';
import { Availability } from '../../../src/lib/verify/availability.ts';
import {
  type CheckRunOptions,
  type CheckRunResult,
  checkRun,
} from '../../../src/lib/verify/check-run.ts';
import type { Operation } from '../../../src/lib/verify/history.ts';
import { checkLinearizable } from '../../../src/lib/verify/linearizable.ts';
import { Workload } from '../../../src/lib/verify/workload.ts';
import { Counters } from '../../../src/lib/verify/workload-client.ts';
import { Scheduler } from '../world/scheduler.ts';
import { SimulatedClock } from '../world/simulated-clock.ts';
import { type Bug, SmallStore } from './small-store.ts';

const SECOND = 1_000;
const PREFIX = 'run/';
const KEYS = ['run/a', 'run/b', 'run/c', 'run/d'];

/** Runs simulated time until the work is done. */
async function finish<Value>(scheduler: Scheduler, work: Promise<Value>): Promise<Value> {
  let isSettled = false;
  const settle = (): void => {
    isSettled = true;
  };
  work.then(settle, settle);
  await scheduler.run({ untilMs: 600 * SECOND, until: () => isSettled });
  assert.ok(isSettled, 'The work ends');
  return await work;
}

interface Ran {
  readonly operations: readonly Operation[];
  readonly availability: Availability;
  readonly endMs: number;
}

interface RunSettings {
  readonly seed: number;
  readonly bug?: Bug;
  readonly operationsMax?: number;
  readonly unknownMax?: number;
  readonly during?: (store: SmallStore) => void;
}

async function run(settings: RunSettings): Promise<Ran> {
  const { seed, bug = 'none', operationsMax = 100_000, unknownMax = 1_000, during } = settings;
  const scheduler = new Scheduler();
  const clock = new SimulatedClock({ scheduler });
  const random = new SeededRandom(seed);
  const store = new SmallStore({ clock, random: fork(random), bug });
  const nodes = [store.node('one'), store.node('two')];
  const availability = new Availability();
  const workload = new Workload({
    clock,
    random,
    availability,
    operationsMax,
    unknownMax,
    keys: KEYS,
    prefix: PREFIX,
    nodes: { pick: (draws) => nodes[draws.below(nodes.length)], report: () => {} },
    counters: new Counters(),
    clients: 5,
    pauseMsMax: 20,
    timeoutMsMin: 100,
    timeoutMsMax: 500,
    startedMs: clock.now(),
    untilMs: clock.now() + 30 * SECOND,
    isStopped: () => false,
  });
  during?.(store);
  await finish(scheduler, workload.run());
  return { operations: workload.operations(), availability, endMs: scheduler.now() };
}

describe('the workload against a correct store', () => {
  test('issues every kind of operation, and is found linearizable', async () => {
    for (let seed = 1; seed <= 5; seed += 1) {
      const { operations } = await run({ seed });
      const verdict = checkLinearizable(operations);
      assert.equal(verdict.type, 'linearizable', `seed ${seed}`);
      const kinds = new Set(
        operations.map(({ action, ending }) => {
          const condition = action.type === 'get' ? undefined : action.precondition?.type;
          const isScan = action.type === 'get' && action.scan !== undefined;
          return `${action.type} ${isScan ? 'scan' : (condition ?? '')} ${ending.type}`;
        }),
      );
      for (const condition of ['', 'absent', 'present', 'version']) {
        for (const kind of ['put', 'delete']) {
          assert.ok(kinds.has(`${kind} ${condition} ok`), `${kind} ${condition}`);
        }
      }
      assert.ok(kinds.has('get  ok') && kinds.has('get scan ok') && kinds.has('put  unknown'));
    }
  });

  test('reports the longest outage, and can end during one', async () => {
    const { availability, endMs } = await run({
      seed: 1,
      during: (store) => {
        store.clock.after(10 * SECOND, () => {
          store.isDown = true;
        });
        store.clock.after(14 * SECOND, () => {
          store.isDown = false;
        });
        store.clock.after(29 * SECOND, () => {
          store.isDown = true;
        });
      },
    });
    const { longestSilence, fail } = availability.summary(endMs);
    assert.ok(longestSilence.tookMs > 4_000 && longestSilence.tookMs < 4_300);
    assert.ok(longestSilence.fromMs > 9_900 && longestSilence.fromMs < 10_100);
    assert.ok(fail > 100 && endMs < 32 * SECOND);
  });

  test('ends early if its history is full or too many outcomes are unknown', async () => {
    const full = await run({ seed: 1, operationsMax: 500 });
    assert.ok(full.operations.length >= 500 && full.operations.length < 530);
    const unknown = await run({ seed: 1, unknownMax: 10 });
    const { unknown: count } = unknown.availability.summary(unknown.endMs);
    assert.ok(count >= 10 && count < 15, `${count} unknown`);
  });

  test('reads every key at the end', async () => {
    const { operations } = await run({ seed: 2 });
    const last = operations.slice(-KEYS.length);
    assert.deepEqual(
      last.map(({ key, action, ending }) => `${key} ${action.type} ${ending.type}`),
      KEYS.map((key) => `${key} get ok`),
    );
  });
});

describe('the workload detects a store with', () => {
  const bugs: readonly Bug[] = [
    'stale read',
    'stale scan',
    'lost write',
    'doubled write',
    'two swaps from one version',
    'an applied write reported as failed',
    'a scan that skips a key',
  ];
  for (const bug of bugs) {
    test(bug, async () => {
      for (let seed = 1; seed <= 3; seed += 1) {
        const { operations } = await run({ seed, bug });
        assert.equal(checkLinearizable(operations).type, 'violation', `seed ${seed}`);
      }
    });
  }
});

describe('a checking run', () => {
  interface Seen {
    readonly result: CheckRunResult;
    readonly recorded: (readonly Operation[])[];
    readonly left: readonly string[];
    readonly endMs: number;
  }

  async function check(bug: Bug, changes: Partial<CheckRunOptions>): Promise<Seen> {
    const scheduler = new Scheduler();
    const clock = new SimulatedClock({ scheduler });
    const random = new SeededRandom(1);
    const store = new SmallStore({ clock, random: fork(random), bug });
    const node = store.node('one');
    const recorded: (readonly Operation[])[] = [];
    const work = checkRun({
      clock,
      random,
      availability: new Availability(),
      counters: new Counters(),
      nodes: { pick: () => node, report: () => {} },
      prefix: 'run/',
      keys: 4,
      clients: 5,
      durationMs: 30 * SECOND,
      startedMs: 0,
      pauseMsMax: 20,
      timeoutMsMin: 100,
      timeoutMsMax: 500,
      isStopped: () => false,
      record: async (operations) => void recorded.push(operations),
      remove: async (keys) => store.remove(keys),
      ...changes,
    });
    const result = await finish(scheduler, work);
    return { result, recorded, left: store.keys(), endMs: scheduler.now() };
  }

  test('switches keys when a history is full, checks each history, and cleans up', async () => {
    const { result, recorded, left } = await check('none', { operationsMaxPerRound: 500 });
    assert.equal(result.verdict.type, 'linearizable');
    assert.ok(result.rounds > 3 && recorded.length === result.rounds, `${result.rounds} rounds`);
    const keys = recorded.map((operations) => new Set(operations.map(({ key }) => key)));
    assert.ok(keys[0]?.has('run/1/k0') && keys[1]?.has('run/2/k0'));
    assert.ok(![...(keys[0] ?? [])].some((key) => keys[1]?.has(key)));
    assert.deepEqual(left, []);
  });

  test('stops at the first violation, and keeps its history', async () => {
    const changes = { operationsMaxPerRound: 2_000, durationMs: 300 * SECOND };
    const { result, recorded, left, endMs } = await check('lost write', changes);
    assert.ok(result.verdict.type === 'violation' && endMs < 100 * SECOND);
    assert.equal(result.operations, recorded.at(-1));
    assert.deepEqual(left, []);
  });

  test('records that a round was undecided, and continues', async () => {
    const changes = { operationsMaxPerRound: 500, stepsMaxPerKey: 50 };
    const { result, recorded } = await check('none', changes);
    assert.equal(result.verdict.type, 'undecided');
    assert.equal(result.operations, recorded[0]);
    assert.ok(result.rounds > 3);
  });

  test('stops promptly on request', async () => {
    let isStopped = false;
    const changes = {
      isStopped: () => isStopped,
      record: async () => {
        isStopped = true;
      },
    };
    const { result, endMs } = await check('none', { ...changes, operationsMaxPerRound: 300 });
    assert.equal(result.rounds, 1);
    assert.ok(endMs < 10 * SECOND);
  });

  test('waits for writes of unknown outcome before it removes keys', async () => {
    let removedMs = 0;
    const scheduler = new Scheduler();
    const clock = new SimulatedClock({ scheduler });
    const store = new SmallStore({ clock, random: new SeededRandom(3), bug: 'none' });
    const node = store.node('one');
    let lastUnknownMs = 0;
    const work = checkRun({
      clock,
      random: new SeededRandom(3),
      availability: new Availability(),
      counters: new Counters(),
      nodes: {
        pick: () => node,
        report: (_node, error) => {
          if (error?.outcome === 'unknown') lastUnknownMs = clock.now();
        },
      },
      prefix: 'run/',
      keys: 4,
      clients: 5,
      durationMs: 10 * SECOND,
      startedMs: 0,
      pauseMsMax: 20,
      timeoutMsMin: 2_000,
      timeoutMsMax: 2_000,
      isStopped: () => false,
      record: async () => {},
      remove: async () => {
        removedMs = clock.now();
      },
    });
    await finish(scheduler, work);
    assert.ok(removedMs - lastUnknownMs > 2_000, `${removedMs} after ${lastUnknownMs}`);
  });
});
