import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { must } from '../../lib/kernel/assert.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import { NOOP_OBSERVER } from '../../lib/kernel/observer.ts';
import { assertLimits, largestRequestBytes } from '../features/kv/server/request-limits.ts';
import { type Account, Admission } from './admission.ts';
import { Reservation } from './budget/reservation.ts';
import { DEFAULT_SERVER_LIMITS, serverLimits } from './limits.ts';
import { ManualClock } from './testing/memory-services.ts';

const isOverloaded = (error: unknown): boolean =>
  error instanceof MatrixError &&
  error.code === 'OVERLOADED' &&
  error.outcome === 'not-applied' &&
  error.retryAfterMs === 1000;

test('enter() rejects requests beyond the limit until one has finished', () => {
  const admission = new Admission({ requestsInFlightMax: 2, bodyBytesInFlightMax: 100 });
  const first = admission.enter(0);
  admission.enter(0);
  assert.throws(() => admission.enter(0), isOverloaded);
  first.release();
  assert.equal(admission.requestsInFlight, 1);
  admission.enter(0);
  assert.throws(() => admission.enter(0), isOverloaded);
});

test('enter() rejects requests beyond the byte budget, and a rejection reserves nothing', () => {
  const admission = new Admission({ requestsInFlightMax: 10, bodyBytesInFlightMax: 100 });
  const first = admission.enter(60);
  assert.throws(() => admission.enter(41), isOverloaded);
  const second = admission.enter(40);
  assert.throws(() => admission.enter(1), isOverloaded);
  first.release();
  second.release();
  admission.enter(100);
});

test('grow() reserves more of the budget, and release() returns all of it', () => {
  const admission = new Admission({ requestsInFlightMax: 10, bodyBytesInFlightMax: 100 });
  const allocation = admission.enter(0);
  allocation.grow(60);
  assert.throws(() => allocation.grow(41), isOverloaded);
  allocation.grow(40);
  assert.throws(() => admission.enter(1), isOverloaded);
  allocation.release();
  admission.enter(100);
});

test('an allocation returns its bytes only when its last holder releases it', () => {
  const admission = new Admission({ requestsInFlightMax: 1, bodyBytesInFlightMax: 100 });
  const allocation = admission.enter(1);
  allocation.retain();
  allocation.release();
  assert.equal(admission.requestsInFlight, 1);
  allocation.release();
  assert.equal(admission.requestsInFlight, 0);
  assert.throws(() => allocation.release(), { name: 'AssertionError' });
});

const KIB = 1024;
const MIB = 1024 * KIB;

function budget(): { admission: Admission; clock: ManualClock } {
  const clock = new ManualClock();
  const limits = {
    requestsInFlightMax: 100,
    bodyBytesInFlightMax: MIB,
    responseBytesInFlightMax: 10 * MIB,
  };
  return { admission: new Admission(limits, { clock, observer: NOOP_OBSERVER }), clock };
}

/** Reads a result of this size and queues it, as a server does. Resolves with `ok` or the code. */
async function get(account: Account, bytes: number): Promise<string> {
  const allocation = account.enter(0);
  const reads = must(allocation.reads, 'An allocation of an account has a reservation');
  const read = async (): Promise<void> => {
    await Promise.resolve();
    reads.check();
    reads.claim(bytes);
  };
  try {
    await reads.run(read, { deadline: account.clock.now() + 10_000 });
    account.queued(bytes);
    return 'ok';
  } catch (error) {
    return MatrixError.from(error).code;
  } finally {
    allocation.release();
  }
}

function advanceSeconds(clock: ManualClock, seconds: number): void {
  for (let second = 0; second < seconds; second += 1) clock.advance(1000);
}

test('large reads wait for a client that reads, even after small ones', async () => {
  const { admission } = budget();
  const account = admission.openClient(() => assert.fail('disconnected'));
  await get(account, 10);
  account.sent(10);
  const results = Array.from({ length: 30 }, () => get(account, MIB));
  for (const _ of results) {
    await setImmediate();
    assert.ok(admission.responseBytes <= 3 * MIB, `${admission.responseBytes} bytes`);
    account.sent(MIB);
  }
  assert.deepEqual(new Set(await Promise.all(results)), new Set(['ok']));
  assert.equal(admission.responseBytes, 0);
});

test('one client that does not read stays connected, and its reads end at the deadline', async () => {
  const { admission, clock } = budget();
  const account = admission.openClient(() => assert.fail('disconnected'));
  const results = Array.from({ length: 90 }, () => get(account, MIB));
  await setImmediate();
  assert.ok(admission.requestsInFlight < 50, 'it leaves request slots to others');
  assert.equal(
    await get(
      admission.openClient(() => {}),
      MIB,
    ),
    'ok',
  );
  advanceSeconds(clock, 10);
  assert.deepEqual(new Set(await Promise.all(results)), new Set(['ok', 'OVERLOADED']));
});

test('an exhausted budget serves small reads and peers, and closes only stalled clients', async () => {
  const { admission, clock } = budget();
  const closed: number[] = [];
  const accounts = Array.from({ length: 10 }, (_, at) =>
    admission.openClient(() => closed.push(at)),
  );
  for (const account of accounts) await get(account, MIB + KIB);
  const waiting = get(
    admission.openClient(() => {}),
    MIB,
  );
  assert.equal(
    await get(
      admission.openClient(() => {}),
      100,
    ),
    'ok',
  );
  assert.equal(await get(admission.openPeer(), MIB), 'ok');
  for (let second = 0; second < 7; second += 1) {
    accounts[0]?.sent(1);
    clock.advance(1000);
  }
  assert.equal(await waiting, 'ok');
  assert.deepEqual(closed, [1, 2, 3, 4, 5, 6, 7, 8, 9]);
});

test('a peer is served however much clients hold, so forwarding nodes cannot deadlock', async () => {
  const { admission } = budget();
  for (const bytes of [9 * MIB, 9 * MIB]) {
    await get(
      admission.openClient(() => {}),
      bytes,
    );
  }
  const served = get(admission.openPeer(), MIB);
  assert.equal(await Promise.race([served, setImmediate('waiting')]), 'ok');
});

test('a stalled upload is closed when it keeps others out, and a running write is not', () => {
  const { admission, clock } = budget();
  let isClosed = false;
  const upload = admission.openClient(() => {
    isClosed = true;
  });
  upload.enter(0).grow(MIB / 2);
  const writer = admission.openClient(() => assert.fail('disconnected'));
  const write = writer.enter(0);
  write.grow(MIB / 2);
  write.received();
  advanceSeconds(clock, 20);
  assert.equal(isClosed, false);
  writer.enter(100);
  for (let second = 0; second < 7; second += 1) {
    assert.throws(() => writer.enter(2 * KIB), isOverloaded);
    clock.advance(1000);
  }
  assert.equal(isClosed, true);
});

test('rejections close a paused client only if its requests hold what others lack', () => {
  const { admission, clock } = budget();
  const closed: string[] = [];
  const paused = (name: string): Account => {
    const account = admission.openClient(() => closed.push(name));
    account.queued(100 * KIB);
    return account;
  };
  paused('watcher').enter(100).becomeWatcher(new AbortController());
  paused('finished')
    .enter(100 * KIB)
    .release();
  paused('slot').enter(0);
  paused('bytes')
    .allocate(0)
    .charge(100 * KIB);
  const writer = admission.openClient(() => assert.fail('disconnected'));
  for (let second = 0; second < 12; second += 1) {
    assert.throws(() => writer.enter(MIB), isOverloaded);
    clock.advance(1000);
  }
  assert.deepEqual(closed, ['slot', 'bytes']);
});

test('a paused client within its allowance outlasts a tenant that exhausts the budget', async () => {
  const { admission, clock } = budget();
  admission.openClient(() => assert.fail('disconnected'), 'paused').queued(100 * KIB);
  const results = accountsOf(admission, 'greedy', 15).map((account) => get(account, MIB));
  await setImmediate();
  advanceSeconds(clock, 7);
  assert.deepEqual(new Set(await Promise.all(results)), new Set(['ok']));
});

test('a read that timed out knows whether its queue was moving', async () => {
  const { admission, clock } = budget();
  const account = admission.openClient(() => {});
  for (const _ of [1, 2]) await get(account, MIB);
  const ahead = get(account, MIB);
  const reads = must(account.enter(0).reads, 'An allocation of an account has a reservation');
  for (const isMoving of [true, false]) {
    const waiting = reads.run(async () => {}, { deadline: clock.now() + 500 });
    if (isMoving) account.sent(MIB);
    await ahead;
    clock.advance(500);
    await assert.rejects(waiting, { code: 'OVERLOADED', outcome: 'not-applied' });
    assert.equal(reads.wasQueueMoving, isMoving);
  }
});

test('close() ends the waiting reads of a connection, and frees all of its memory', async () => {
  const { admission } = budget();
  const account = admission.openClient(() => {});
  const results = Array.from({ length: 10 }, () => get(account, MIB));
  await setImmediate();
  account.close();
  await Promise.all(results);
  assert.deepEqual([admission.responseBytes, admission.requestsInFlight], [0, 0]);
});

/** Each on a connection of its own. */
function accountsOf(admission: Admission, tenant: string, length: number): Account[] {
  return Array.from({ length }, () => admission.openClient(() => {}).of(tenant));
}

test('a tenant that takes all request bytes leaves a reserve to the others', () => {
  const { admission } = budget();
  for (const account of accountsOf(admission, 'a', 4)) account.enter(MIB / 4);
  const connection = admission.openClient(() => {});
  assert.throws(() => connection.of('a').enter(2 * KIB), isOverloaded);
  connection.of('b').enter(100 * KIB);
  connection.enter(100 * KIB);
});

test('a tenant with many connections that do not read delays no read of another', async () => {
  const { admission } = budget();
  const hostile = accountsOf(admission, 'a', 100);
  const results = hostile.map((account) => get(account, 64 * MIB));
  await setImmediate();
  const quiet = admission.openClient(() => {}).of('b');
  assert.equal(await Promise.race([get(quiet, MIB), setImmediate('waiting')]), 'ok');
  const second = get(quiet, MIB);
  await setImmediate();
  quiet.sent(MIB);
  assert.equal(await Promise.race([second, setImmediate('waiting')]), 'ok');
  assert.equal(admission.responseBytes, 65 * MIB);
  for (const account of hostile) account.close();
  await Promise.all(results);
});

test('freed memory reaches a tenant that waits behind the connections of another', async () => {
  const { admission } = budget();
  for (const account of accountsOf(admission, 'a', 12)) void get(account, MIB);
  const holder = admission.openClient(() => {});
  await get(holder.of('b'), 3 * MIB);
  const waiting = accountsOf(admission, 'b', 1).map((account) => get(account, MIB));
  await setImmediate();
  holder.close();
  assert.equal(await Promise.race([...waiting, setImmediate('waiting')]), 'ok');
});

test('the budget follows the memory limit, and always holds the largest request', () => {
  const budgetOf = (memoryBytes: number | undefined, valueBytesMax = MIB): number[] => {
    const config = { memoryBytes, valueBytesMax, requestsMax: 1 };
    const limits = serverLimits(config, largestRequestBytes(config));
    assertLimits(limits);
    return [limits.bodyBytesInFlightMax / MIB, limits.responseBytesInFlightMax / MIB];
  };
  assert.deepEqual(budgetOf(undefined), [128, 32]);
  assert.deepEqual(budgetOf(256 * MIB), [32, 8]);
  assert.deepEqual(budgetOf(65_536 * MIB), [512, 128]);
  assert.deepEqual(budgetOf(256 * MIB, 8 * MIB).map(Math.floor), [54, 8]);
});

test('the watchers of all tenants together leave connections free', () => {
  const admission = new Admission(DEFAULT_SERVER_LIMITS);
  const leak = (tenant: string): number => {
    const before = admission.watchers;
    assert.throws(() => {
      for (;;) admission.admitWatcher(new AbortController(), tenant);
    }, isOverloaded);
    return admission.watchers - before;
  };
  assert.equal(leak(''), 15_000);
  for (const tenant of 'abcdefgh') assert.ok(leak(tenant) > 0);
  assert.ok(admission.watchers < DEFAULT_SERVER_LIMITS.connectionsMax);
});

test('tenants that do not read delay no other, until they hold four times the budget', async () => {
  const { admission } = budget();
  const accounts = Array.from({ length: 60 }, (_, at) => admission.openClient(() => {}, `${at}`));
  const served: string[] = [];
  for (const account of accounts) void get(account, MIB).then((result) => served.push(result));
  await setImmediate();
  assert.deepEqual([served.length, admission.responseBytes], [40, 40 * MIB]);
  accounts[0]?.sent(MIB);
  await setImmediate();
  assert.deepEqual([served.length, admission.responseBytes], [41, 40 * MIB]);
});

test('paused clients of several tenants stay connected until a read waits for memory', async () => {
  const { admission, clock } = budget();
  let closed = 0;
  const open = (tenant: number): Account =>
    admission.openClient(() => {
      closed += 1;
    }, `${tenant}`);
  for (let tenant = 0; tenant < 12; tenant += 1) await get(open(tenant), MIB);
  advanceSeconds(clock, 60);
  assert.equal(closed, 0);
  const waiting = get(open(0), MIB);
  await setImmediate();
  advanceSeconds(clock, 1);
  assert.deepEqual([closed, await waiting], [12, 'ok']);
});

test('thousands of tenants that do not read get ever smaller pieces, and none waits', async () => {
  const { admission, clock } = budget();
  for (let tenant = 0; tenant < 3000; tenant += 1) {
    const account = admission.openClient(() => {}, `${tenant}`);
    const reads = new Reservation(account);
    const read = async (): Promise<void> => reads.claim(reads.pieceBytes ?? 4 * MIB);
    const done = reads.run(read, { deadline: clock.now() + 10_000 });
    assert.equal(await Promise.race([done, setImmediate('waiting')]), undefined);
    if (tenant === 100) assert.ok(admission.responseBytes < 20 * MIB);
  }
});
