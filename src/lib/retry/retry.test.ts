import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { Scheduler } from '../../../test/sim/world/scheduler.ts';
import { SimulatedClock } from '../../../test/sim/world/simulated-clock.ts';
import { sleep } from '../kernel/clock.ts';
import { MatrixError } from '../kernel/errors.ts';
import { SeededRandom } from '../kernel/random.ts';
import type { Attempt } from './attempt.ts';
import { Retry } from './retry.ts';

const LIMITS = { attemptTimeoutMs: 100, attemptTimeoutMsMax: 300, backoffMs: 10, backoffMsMax: 40 };
const BUSY = new MatrixError('OVERLOADED', 'Busy');
const TIMED_OUT = new MatrixError('TIMEOUT', 'No answer');

interface Course {
  readonly answer: string | MatrixError;
  /** Of each attempt: when it began, and how long it might have taken. */
  readonly attempts: readonly { readonly atMs: number; readonly mayTakeMs: number }[];
}

/** What becomes of a request whose attempts end like this, at once, and then all like the last. */
async function request(
  ends: readonly (string | MatrixError)[],
  options: { isWrite?: boolean; deadline?: number; signal?: AbortSignal } = {},
): Promise<Course> {
  const { isWrite = true, deadline = 10_000, signal } = options;
  const scheduler = new Scheduler();
  const clock = new SimulatedClock({ scheduler });
  const attempts: { atMs: number; mayTakeMs: number }[] = [];
  const context = { clock, random: new SeededRandom(1), limits: LIMITS };
  const retry = new Retry<string, string>(context, {
    request: { deadline, signal },
    isWrite,
    choose: () => 'anybody',
    attempt: async (_target, { deadline: until }) => {
      attempts.push({ atMs: clock.now(), mayTakeMs: Math.round(until - clock.now()) });
      const end = ends[attempts.length - 1] ?? ends.at(-1) ?? 'done';
      if (typeof end === 'string') return end;
      throw end;
    },
    learn: () => true,
    wait: (self) => self.sleep(self.nextBackoffMs()),
    timeout: (details) => new MatrixError('TIMEOUT', 'Nobody did it', details),
  });
  let answer: string | MatrixError | undefined;
  const settle = (result: string | MatrixError): void => {
    answer = result;
  };
  retry.run().then(settle, settle);
  await scheduler.run({ untilMs: 20_000, until: () => answer !== undefined });
  assert.ok(answer !== undefined);
  return { answer, attempts };
}

function outcomeOf({ answer }: Course): string {
  assert.ok(answer instanceof MatrixError);
  return `${answer.code} ${answer.outcome}`;
}

describe('Retry', () => {
  test('a request that succeeds at once is one attempt', async () => {
    const { answer, attempts } = await request(['done']);
    assert.equal(answer, 'done');
    assert.equal(attempts.length, 1);
  });

  test('the backoff between attempts grows up to the maximum', async () => {
    const { answer, attempts } = await request([BUSY, BUSY, BUSY, BUSY, BUSY, BUSY, 'done']);
    assert.equal(answer, 'done');
    const waits = attempts.slice(1).map(({ atMs }, index) => atMs - (attempts[index]?.atMs ?? 0));
    for (const [index, wait] of waits.entries()) {
      const longest = Math.min(40, 10 * 2 ** index);
      assert.ok(wait >= longest / 2 && wait <= longest + 0.1, `Wait ${index} took ${wait} ms`);
    }
  });

  test('no attempt continues past the deadline', async () => {
    const course = await request([BUSY], { deadline: 50 });
    assert.equal(outcomeOf(course), 'TIMEOUT not-applied');
    for (const { atMs, mayTakeMs } of course.attempts) assert.ok(atMs + mayTakeMs <= 50.5);
  });

  test('lesson 4: a rejection does not make a write "not applied" after an attempt with an unknown outcome', async () => {
    const refused = new MatrixError('INVALID_ARGUMENT', 'No');
    assert.equal(outcomeOf(await request([refused])), 'INVALID_ARGUMENT not-applied');
    assert.equal(outcomeOf(await request([TIMED_OUT, refused])), 'OUTCOME_UNKNOWN unknown');
    assert.equal(outcomeOf(await request([TIMED_OUT, BUSY], { deadline: 50 })), 'TIMEOUT unknown');
    const read = await request([TIMED_OUT, refused], { isWrite: false });
    assert.equal(outcomeOf(read), 'INVALID_ARGUMENT not-applied');
  });

  test('nothing is sent after the caller has aborted', async () => {
    const course = await request(['done'], { signal: AbortSignal.abort() });
    assert.equal(outcomeOf(course), 'UNAVAILABLE not-applied');
    assert.deepEqual(course.attempts, []);
  });
});

interface Target {
  readonly endsAfterMs: number;
  readonly end: string | MatrixError;
  /** The target's connection reports progress until this time. */
  readonly movesUntilMs?: number;
}

const HUNG: Target = { endsAfterMs: 5000, end: TIMED_OUT };

/** A write that asks these targets in turn. `events` says what became of each, and when. */
async function writeTo(targets: readonly Target[]): Promise<readonly string[]> {
  const scheduler = new Scheduler();
  const clock = new SimulatedClock({ scheduler });
  const events: string[] = [];
  const note = (event: string): void => {
    events.push(`${Math.round(clock.now() / 10) * 10} ${event}`);
  };
  let refusals = 0;
  const attempt = async (index: number, open: Attempt): Promise<string> => {
    const { endsAfterMs, end, movesUntilMs = Number.NEGATIVE_INFINITY } = targets[index] ?? HUNG;
    let isOpen = true;
    note(`ask ${index}`);
    open.call = {
      address: `${index}`,
      progressAt: () => Math.min(clock.now(), movesUntilMs),
      cancel: () => isOpen && note(`cancel ${index}`),
    };
    await sleep(clock, Math.min(endsAfterMs, open.deadline - clock.now()));
    isOpen = false;
    if (typeof end === 'string') return end;
    throw end;
  };
  const context = { clock, random: new SeededRandom(1), limits: LIMITS };
  new Retry<number, string>(context, {
    request: { deadline: 5000 },
    isWrite: true,
    choose: () => refusals % targets.length,
    attempt,
    learn: () => {
      refusals += 1;
      return false;
    },
    wait: (self) => self.sleep(self.nextBackoffMs()),
    timeout: (details) => new MatrixError('TIMEOUT', 'Nobody did it', details),
  })
    .run()
    .then(note, ({ code }: MatrixError) => note(code));
  await scheduler.run({ untilMs: 20_000 });
  return events;
}

describe('Retry with attempts that take time', () => {
  test('the attempt timeout doubles after each timeout, and no target gets two attempts at once', async () => {
    const events = await writeTo([HUNG, HUNG, HUNG, HUNG]);
    const asked = events.filter((event) => event.includes('ask'));
    assert.deepEqual(asked, ['0 ask 0', '100 ask 1', '300 ask 2', '600 ask 3']);
    assert.equal(events.at(-1), '5000 TIMEOUT');
  });

  test('a late response ends the request and cancels the other attempts', async () => {
    const events = await writeTo([{ endsAfterMs: 150, end: 'late' }, HUNG]);
    assert.deepEqual(events, ['0 ask 0', '100 ask 1', '150 cancel 1', '150 late']);
  });

  test('the timeout of an attempt counts from its last progress', async () => {
    const events = await writeTo([
      { ...HUNG, movesUntilMs: 750 },
      { endsAfterMs: 0, end: 'done' },
    ]);
    assert.deepEqual(events, ['0 ask 0', '850 ask 1', '850 cancel 0', '850 done']);
  });

  test('a rejection does not make a write "not applied" while another attempt is open', async () => {
    const rejecting = { endsAfterMs: 50, end: new MatrixError('DISK_FULL', 'Full') };
    assert.equal((await writeTo([HUNG, rejecting])).at(-1), '150 OUTCOME_UNKNOWN');
    assert.equal(
      (await writeTo([{ endsAfterMs: 120, end: BUSY }, rejecting])).at(-1),
      '150 DISK_FULL',
    );
  });
});
