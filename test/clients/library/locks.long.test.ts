// The client's locks and elections against complete nodes in simulated time.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Lock } from '../../../src/client/connect.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import { freeze, heal, loseHistory, observedClient, startCluster } from './observed-client.ts';

test('lock()', async (t) => {
  const cluster = await startCluster(3);
  const holder = cluster.client('holder', ['n1', 'n2', 'n3']);
  const textAt = async (key: string) => (await cluster.settle(holder.get(key)))?.text;

  await t.test('has one holder at a time, each with a higher fencing token', async () => {
    const tokens: number[] = [];
    let holders = 0;
    const contend = async (name: string): Promise<number> => {
      const { kv, clock, timers } = observedClient(cluster, { name });
      for (let round = 0; round < 5; round += 1) {
        await using lock = await kv.lock('a');
        holders += 1;
        tokens.push(lock.fencingToken);
        await sleep(clock, round);
        assert.deepEqual([holders, lock.signal.aborted], [1, false]);
        holders -= 1;
      }
      return timers.size;
    };
    const startedAt = cluster.scheduler.now();
    const timers = await cluster.settle(Promise.all(['a', 'b', 'c', 'd'].map(contend)));
    assert.ok(cluster.scheduler.now() - startedAt < 5000, 'No waiter has missed a release');
    assert.deepEqual(timers, [0, 0, 0, 0]);
    assert.equal(new Set(tokens).size, 20);
    assert.deepEqual(
      tokens,
      tokens.toSorted((a, b) => a - b),
    );
  });

  await t.test('passes on from a holder that is cut off, which learns of it first', async () => {
    const { kv } = observedClient(cluster, { name: 'cut' });
    const old = await cluster.settle(kv.lock('b', { ttlMs: 2000 }));
    const { signal } = old;
    freeze(cluster, 'cut');
    const next = await cluster.settle(holder.lock('b', { value: 'next' }));
    assert.equal(signal.reason.code, 'TIMEOUT');
    heal(cluster);
    const write = ({ check }: Lock) => kv.batch([{ type: 'put', key: 'data', value: '' }, check]);
    assert.equal((await cluster.settle(write(old))).applied, false);
    assert.equal((await cluster.settle(write(next))).applied, true);
    await cluster.settle(old.release());
    assert.deepEqual([await textAt('b'), next.signal.aborted], ['next', false]);
  });

  await t.test('reports that its key was overwritten or deleted', async () => {
    const overwritten = await cluster.settle(holder.lock('c'));
    const deleted = await cluster.settle(holder.lock('d'));
    await cluster.settle(Promise.all([holder.put('c', 'other'), holder.delete('d')]));
    await cluster.run(100);
    for (const { signal } of [overwritten, deleted]) {
      assert.equal(signal.reason.code, 'PRECONDITION_FAILED');
    }
    await cluster.settle(overwritten.release());
    assert.equal(await textAt('c'), 'other');
  });

  await t.test('revokes its lease after a failed try, a timeout and an abort', async () => {
    const { kv, sent, timers } = observedClient(cluster, { name: 'impatient' });
    await cluster.settle((await cluster.settle(kv.lock('e', { timeoutMs: 0 }))).release());
    await cluster.settle(holder.lock('e'));
    const tried = cluster.settle(kv.lock('e', { timeoutMs: 0 }));
    await assert.rejects(tried, { code: 'PRECONDITION_FAILED' });
    const late = cluster.settle(kv.lock('e', { timeoutMs: 30_000 }));
    await assert.rejects(late, { code: 'TIMEOUT', outcome: 'not-applied' });
    assert.equal(sent('expiringPut').length, 3);
    // The aborts hit the grant, the put and the wait.
    for (const key of ['e', 'free']) {
      for (let afterMs = 0; afterMs < 6; afterMs += 0.25) {
        const abort = new AbortController();
        const locking = kv.lock(key, { signal: abort.signal });
        await cluster.run(afterMs);
        abort.abort();
        const ended = locking.then(
          (lock) => lock.release(),
          ({ code }) => assert.equal(code, 'CANCELLED'),
        );
        await cluster.settle(ended);
        await cluster.run(50);
        assert.equal(await textAt('free'), undefined);
      }
    }
    assert.equal(sent('revoke').length, sent('grant').length);
    assert.equal(timers.size, 0);

    const waiting = kv.lock('e');
    await cluster.run(100);
    const closed = assert.rejects(waiting, { code: 'UNAVAILABLE' });
    await cluster.settle(Promise.all([kv.close(), closed]));
  });

  await t.test('takes a new lease if its own has ended during the wait', async () => {
    const first = await cluster.settle(holder.lock('f'));
    const { kv } = observedClient(cluster, { name: 'waiter' });
    const waiting = kv.lock('f', { ttlMs: 1000 });
    await cluster.run(100);
    freeze(cluster, 'waiter');
    await cluster.run(5000);
    heal(cluster);
    await cluster.settle(first.release());
    const lock = await cluster.settle(waiting);
    await cluster.run(3000);
    assert.equal(lock.signal.aborted, false);
  });

  await t.test('does not wait for its own put after an unknown outcome', async () => {
    const limits = { timeoutMs: 1000 };
    const { kv, sent } = observedClient(cluster, { name: 'unsure', limits });
    cluster.isCut = ({ to }) => to === 'unsure' && sent('expiringPut').length > 0;
    const locking = kv.lock('g', { ttlMs: 600_000, value: 'mine' });
    await cluster.run(500);
    assert.equal(await textAt('g'), 'mine');
    await cluster.run(1000);
    heal(cluster);
    const lock = await cluster.settle(locking);
    await cluster.run(1000);
    assert.equal((await cluster.settle(kv.get('g')))?.version, lock.fencingToken);
  });

  await t.test('rejects invalid options without waiting', async () => {
    for (const locking of [() => holder.lock(''), () => holder.lock('h', { ttlMs: 1 })]) {
      await assert.rejects(cluster.settle(locking()), { code: 'INVALID_ARGUMENT' });
    }
  });

  await t.test('elects one leader after another, which observers see', async () => {
    const election = holder.election('leader');
    const seen: (string | undefined)[] = [];
    const observing = (async () => {
      for await (const leader of election.observe()) if (seen.push(leader?.text) === 5) break;
    })();
    await cluster.until(() => seen.length === 1, 'the first observation');
    const first = await cluster.settle(election.campaign('first'));
    const campaign = election.campaign('second');
    await cluster.run(1000);
    const { value: current } = await cluster.settle(election.observe().next());
    assert.deepEqual([current.text, current.version], ['first', first.fencingToken]);
    await cluster.settle(first.release());
    const second = await cluster.settle(campaign);
    assert.equal((await cluster.settle(election.leader()))?.text, 'second');
    await cluster.settle(Promise.all([second.release(), observing]));
    assert.deepEqual(seen, [undefined, 'first', undefined, 'second', undefined]);
  });
});

test('holders, waiters and observers recover from HISTORY_GONE', async () => {
  const replicaLimits = { historyBytesMax: 4096 };
  const cluster = await startCluster(1, { configOf: () => ({ replicaLimits }) });
  const { kv, sent } = observedClient(cluster, { name: 'client' });
  const other = cluster.client('other', ['n1']);
  const ttlMs = 600_000;
  const kept = await cluster.settle(kv.lock('kept', { ttlMs }));
  const lost = await cluster.settle(kv.lock('lost', { ttlMs }));
  const released = await cluster.settle(other.lock('wanted', { ttlMs, value: 'other' }));
  const waiting = kv.lock('wanted', { ttlMs });
  const seen: (string | undefined)[] = [];
  const observing = (async () => {
    for await (const leader of kv.election('lost').observe()) seen.push(leader?.text);
  })();
  await cluster.run(100);

  const during = () => Promise.all([released.release(), other.delete('lost')]);
  await loseHistory(cluster, { of: 'client', during });
  await cluster.settle(waiting);
  await cluster.run(5000);
  assert.equal(sent('get').length, 2, 'Both holders have read their key again');
  assert.deepEqual([kept.signal.aborted, lost.signal.aborted], [false, true]);
  assert.deepEqual(seen, ['', undefined]);
  await cluster.settle(other.delete('kept'));
  await cluster.until(() => kept.signal.aborted, 'the new watch reports the delete');
  await cluster.settle(Promise.all([kv.close(), observing]));
});

test('a wait that ends before the cluster has responded does not look like a held lock', async () => {
  const cluster = await startCluster(3);
  const kv = cluster.client('waiter', ['n1']);
  cluster.kill('n2');
  cluster.kill('n3');
  const error = await cluster.settle(kv.lock('a', { timeoutMs: 1000 })).catch((error) => error);
  assert.deepEqual([error.code, error.cause?.code], ['TIMEOUT', 'UNAVAILABLE']);
});
