// The client's watches against complete nodes in simulated time.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Client, Watch, WatchEvent } from '../../../src/client/connect.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import type { NodeCluster } from '../../node/cluster/node-cluster.ts';
import { freeze, heal, loseHistory, observedClient, startCluster } from './observed-client.ts';

function describe({ type, name, text, isInitial }: WatchEvent): string {
  return type === 'delete' ? `-${name}` : `${isInitial ? 'initial ' : ''}${name}=${text}`;
}

function follow(watch: Watch): { readonly seen: string[]; readonly ended: Promise<void> } {
  const seen: string[] = [];
  const ended = (async () => {
    for await (const event of watch) seen.push(describe(event));
  })();
  ended.catch(() => {}); // The test awaits it later.
  return { seen, ended };
}

async function established(cluster: NodeCluster, watch: Watch): Promise<Watch> {
  await cluster.settle(watch.ready);
  return watch;
}

function putAll(kv: Client, keys: readonly string[]): Promise<unknown> {
  return kv.batch(keys.map((key) => ({ type: 'put', key, value: '1' })));
}

test('watch()', async (t) => {
  const cluster = await startCluster(1);
  const writer = cluster.client('writer', ['n1']);

  await t.test('reports the existing keys, and the changes of its key or range', async () => {
    await cluster.settle(writer.put('a:1', 'old'));
    const [key, prefix] = [
      follow(await established(cluster, writer.watch({ key: 'a:1' }))),
      follow(await established(cluster, writer.watch({ prefix: 'a:', initial: true }))),
    ];
    await cluster.settle(writer.put('a:1', 'new'));
    await cluster.settle(writer.put('a;', 'outside'));
    await cluster.settle(writer.put('a:10', 'short', { ttlMs: 100 }));
    await cluster.until(() => prefix.seen.length === 4, 'the expiry');
    assert.deepEqual(key.seen, ['a:1=new']);
    assert.deepEqual(prefix.seen, ['initial a:1=old', 'a:1=new', 'a:10=short', '-a:10']);
  });

  await t.test('watches of one range share a poll, which outlasts its sender', async () => {
    const { kv, sent } = observedClient(cluster, { name: 'sharing' });
    const watches = Array.from({ length: 4 }, () => kv.watch({ key: 'shared' }));
    await cluster.settle(Promise.all(watches.map(({ ready }) => ready)));
    const followed = watches.map(follow);
    await cluster.settle(writer.put('shared', '1'));
    await cluster.run(100);
    assert.equal(sent('poll').length, watches.length + 2);

    const token = must(watches[0]?.token, 'a token');
    await assert.rejects(cluster.settle(kv.watch({ key: 'other', token }).ready), /another range/);
    watches[0]?.close();
    watches[3]?.close();
    await cluster.settle(Promise.all([followed[0]?.ended, followed[3]?.ended]));
    await cluster.settle(writer.put('shared', '2'));
    await cluster.run(100);
    assert.deepEqual(
      followed.map(({ seen }) => seen.join()),
      ['shared=1', 'shared=1,shared=2', 'shared=1,shared=2', 'shared=1'],
    );
    await cluster.settle(kv.close());
  });

  await t.test('rejects options in a second argument', () => {
    assert.throws(() => writer.watch({ key: 'a' }, { token: 'x' } as never), /takes one object/);
  });

  await t.test('polls on demand, and its token is never ahead of the consumer', async () => {
    const { kv, sent } = observedClient(cluster, { name: 'slow' });
    const watch = await established(cluster, kv.watch({ prefix: 'b' }));
    await cluster.settle(putAll(writer, ['b1', 'b2']));
    const events = watch[Symbol.asyncIterator]();
    const resume = async (): Promise<readonly string[]> => {
      const resumed = writer.watch({ prefix: 'b', token: must(watch.token, 'a token') });
      const { seen } = follow(resumed);
      await cluster.run(100);
      resumed.close();
      return seen;
    };
    await cluster.run(100);
    assert.equal(sent('poll').length, 1);
    assert.equal((await cluster.settle(events.next())).value.name, 'b1');
    assert.deepEqual(await resume(), ['b1=1', 'b2=1']);
    assert.equal((await cluster.settle(events.next())).value.name, 'b2');
    await cluster.settle(writer.put('b3', '1'));
    assert.deepEqual(await resume(), ['b3=1']);
    assert.equal(sent('poll').length, 2);

    const listing = await established(cluster, kv.watch({ prefix: 'b', initial: true }));
    const names: string[] = [];
    while (names.length === 0) {
      const { token } = listing;
      if (token !== undefined) {
        const { seen } = follow(writer.watch({ prefix: 'b', token }));
        await cluster.until(() => seen.length === 3, 'the keys that were not received yet');
      }
      const { value: batch } = await cluster.settle(listing.batches().next());
      assert.equal(listing.token, batch.token);
      names.push(...batch.events.map(describe));
    }
    assert.deepEqual(names, ['initial b1=1', 'initial b2=1', 'initial b3=1']);
  });

  const endings: Record<string, (of: { kv: Client; watch: Watch }) => unknown> = {
    'close()': ({ watch }) => watch.close(),
    'return() during next()': ({ watch }) => watch.batches().return?.(),
    "the client's close()": ({ kv }) => kv.close(),
  };
  for (const [name, end] of Object.entries(endings)) {
    await t.test(`ends at ${name} and leaves no timer, also while no node responds`, async () => {
      for (const frozenMs of [0, 4100, 30_000]) {
        const { kv, timers } = observedClient(cluster, { name });
        const watch = await established(cluster, kv.watch({ key: 'c' }));
        const { ended } = follow(watch);
        await cluster.run(10);
        if (frozenMs > 0) freeze(cluster, name);
        await cluster.run(frozenMs);
        const endedAt = cluster.scheduler.now();
        void end({ kv, watch });
        await cluster.settle(ended);
        assert.ok(cluster.scheduler.now() - endedAt < 10);
        // The connection has timers of its own while it is being replaced.
        if (frozenMs > 0) await cluster.settle(kv.close());
        await cluster.run(10);
        assert.equal(timers.size, 0, `after ${frozenMs} ms`);
        heal(cluster);
      }
    });
  }

  await t.test('ends at a break, and fails with CANCELLED at an abort', async () => {
    const { kv, timers } = observedClient(cluster, { name: 'aborting' });
    const abort = new AbortController();
    const { ended } = follow(await established(cluster, kv.watch({ signal: abort.signal })));
    await cluster.run(10);
    abort.abort();
    await assert.rejects(ended, { code: 'CANCELLED' });
    await assert.rejects(kv.watch({ signal: abort.signal }).ready, { code: 'CANCELLED' });

    const watch = await established(cluster, kv.watch({ prefix: 'd' }));
    await cluster.settle(putAll(writer, ['d1', 'd2']));
    const first = async (): Promise<string | undefined> => {
      for await (const { name } of watch) return name;
      return undefined;
    };
    assert.equal(await cluster.settle(first()), 'd1');
    assert.equal(await cluster.settle(first()), undefined);
    assert.equal(timers.size, 0);
  });

  await t.test('fails with TIMEOUT if it cannot be established', async () => {
    const { kv } = observedClient(cluster, { name: 'lost', endpoints: ['nowhere'] });
    const watch = kv.watch({ key: 'e', timeoutMs: 500 });
    await assert.rejects(cluster.settle(follow(watch).ended), { code: 'TIMEOUT' });
    await assert.rejects(watch.ready, { code: 'TIMEOUT' });
  });

  await t.test('rejects invalid options', async () => {
    const invalid: unknown[] = [
      'key',
      { key: '' },
      { key: 'a', prefix: 'a' },
      { prefx: 'a' },
      { keys: 'a' },
      { token: '' },
      { token: null },
      { timeoutMs: '1s' },
    ];
    for (const options of invalid) {
      const watch = () => Reflect.apply(writer.watch, writer, [options]);
      assert.throws(watch, { code: 'INVALID_ARGUMENT' }, JSON.stringify(options));
    }
    const { ready } = writer.watch({ token: 'no-token' });
    await assert.rejects(cluster.settle(ready), { code: 'INVALID_ARGUMENT' });
  });
});

test('idle watches block no call, and stay on their node', async () => {
  const cluster = await startCluster(3);
  const limits = { callsInFlight: 4, pollWaitMs: 10_000 };
  const { kv, sent } = observedClient(cluster, { name: 'client', limits });
  await cluster.settle(kv.put('a', '0'));
  // The nodes of this cluster take 1,000 calls at a time.
  const watches = Array.from({ length: 1200 }, (_, at) => kv.watch({ key: `key ${at}` }));
  const followers = watches.map(follow);
  await cluster.settle(Promise.all(watches.map(({ ready }) => ready)));
  await cluster.run(15_000);
  // Each watch was established, has waited once, and waits again.
  assert.equal(sent('poll').length, 3 * watches.length);
  assert.ok(sent('ping').length <= 2 * 8, `${sent('ping').length} pings`);
  await cluster.settle(kv.put('key 7', '1', { timeoutMs: 100 }));
  await cluster.run(100);
  assert.deepEqual(
    followers.flatMap(({ seen }) => seen),
    ['key 7=1'],
  );
  await cluster.settle(Promise.all([kv.close(), ...followers.map(({ ended }) => ended)]));
});

const faults: Record<string, { withinMs: number; inflict(of: NodeCluster, name: string): void }> = {
  dies: { withinMs: 5000, inflict: (cluster, name) => cluster.kill(name) },
  freezes: { withinMs: 5000, inflict: freeze },
  'is cut off from the other nodes': {
    withinMs: 25_000,
    inflict: (cluster, name) => {
      cluster.isCut = ({ from, to }) => [from, to].includes(name) && ![from, to].includes('client');
    },
  },
};
for (const [fault, { withinMs, inflict }] of Object.entries(faults)) {
  test(`a watch reports each change once although its node ${fault} and its shard splits`, async () => {
    const cluster = await startCluster(3);
    const { name } = await cluster.leader();
    const others = [...cluster.members.keys()].filter((other) => other !== name);
    const { kv, sent } = observedClient(cluster, { name: 'client', endpoints: [name, ...others] });
    const writer = cluster.client('writer', others);
    const { seen } = follow(await established(cluster, kv.watch({ prefix: 'k' })));
    await cluster.settle(writer.put('k1', '1'));
    await cluster.run(5000);
    assert.equal(sent('poll').at(-1)?.address, name);

    const faultAt = cluster.scheduler.now();
    inflict(cluster, name);
    await cluster.settle(writer.put('k1', '2'));
    await cluster.until(() => seen.length === 2, 'the change after the fault');
    assert.ok(cluster.scheduler.now() - faultAt < withinMs, `${cluster.scheduler.now() - faultAt}`);

    const { node, clock } = cluster.member(must(others[0], 'another node'));
    await cluster.settle(node.admin.split(utf8('k2'), { deadline: clock.now() + 20_000 }));
    await cluster.settle(putAll(writer, ['k1', 'k3']));
    await cluster.until(() => seen.length >= 4, 'the changes after the split');
    await cluster.run(1000);
    assert.deepEqual(seen.slice(0, 2), ['k1=1', 'k1=2']);
    assert.deepEqual(seen.slice(2).sort(), ['k1=1', 'k3=1']);
  });
}

test('a watch outlasts an outage of any length, and fails once its history is gone', async () => {
  const replicaLimits = { historyBytesMax: 4096 };
  const cluster = await startCluster(1, { configOf: () => ({ replicaLimits }) });
  const { kv } = observedClient(cluster, { name: 'client' });
  const writer = cluster.client('writer', ['n1']);
  const { seen, ended } = follow(await established(cluster, kv.watch({ key: 'a' })));
  freeze(cluster, 'client');
  await cluster.settle(writer.put('a', '1'));
  await cluster.run(70_000);
  heal(cluster);
  await cluster.until(() => seen.length === 1, 'the change during the outage');

  await loseHistory(cluster, { of: 'client', during: () => writer.put('a', '2') });
  await assert.rejects(cluster.settle(ended), { code: 'HISTORY_GONE' });
  assert.deepEqual(seen, ['a=1']);
});

test('a closed watch frees its slot at once, also while its shard has no leader', async () => {
  const cluster = await startCluster(3);
  const { kv, sent } = observedClient(cluster, { name: 'client', endpoints: ['n1'] });
  const { admission } = cluster.member('n1').node.server;
  const watchers = () =>
    [...cluster.members.values()].reduce(
      (sum, { node }) => sum + node.server.admission.watchers,
      0,
    );
  const abort = new AbortController();
  const watches = ['a', 'b', 'c'].map((key) => kv.watch({ key }));
  const { seen } = follow(kv.watch({ key: 'stays' }));
  for (const watch of [...watches, kv.watch({ key: 'd', signal: abort.signal })]) follow(watch);
  await cluster.run(1000);
  assert.equal(watchers(), 5);
  for (const watch of watches) watch.close();
  abort.abort();
  await cluster.run(10);
  assert.equal(watchers(), 1);
  await cluster.settle(kv.put('stays', '1'));
  await cluster.run(100);
  assert.deepEqual([seen, sent('cancelPoll').length], [['stays=1'], 4]);

  for (const name of ['n2', 'n3']) cluster.kill(name);
  await cluster.run(3000);
  const before = admission.watchers;
  const starting = kv.watch({ key: 'e' });
  follow(starting);
  await cluster.run(1000);
  assert.equal(admission.watchers, before + 1);
  starting.close();
  await cluster.run(10);
  assert.equal(admission.watchers, before);
  await cluster.settle(kv.close());
  await cluster.run(10);
  assert.deepEqual([admission.watchers, admission.requestBytes], [0, 0]);
});
