// Uses a keyspace with `etcdctl`, and with the Go clients of the Lock and Election services.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { type Started, startCommand } from '../../harness/started-processes.ts';
import { until } from '../../harness/until.ts';
import { createKeyspace, startCluster } from './cluster.ts';
import { GO_MODULE, go, runGoTests } from './go-tests.ts';

const WITHIN_MS = 60_000;
const program = await go('tool', '-C', GO_MODULE, '-n', 'etcdctl');
const endpoints = await startCluster();
const flags = [`--endpoints=${endpoints}`, '--dial-timeout=60s', '--command-timeout=60s'];
// `etcdctl` cannot send the header that selects a keyspace.
await createKeyspace(endpoints, 'default');

async function etcdctl(command: string, input = ''): Promise<string> {
  const running = promisify(execFile)(program, [...flags, ...command.split(' ')]);
  running.child.stdin?.end(input);
  return (await running).stdout;
}

const json = async (command: string) => JSON.parse(await etcdctl(`${command} --write-out=json`));
const start = (command: string) => startCommand([program, ...flags, ...command.split(' ')]);
const untilPrinted = (started: Started, pattern: RegExp) =>
  until({ what: `etcdctl prints ${pattern}`, withinMs: WITHIN_MS }, () =>
    pattern.test(started.output()) ? '' : `more than: ${started.output()}`,
  );
const untilCount = (prefix: string, count: number) =>
  until({ what: `${prefix} has ${count} keys`, withinMs: WITHIN_MS }, async () =>
    ((await json(`get --prefix ${prefix}`)).count ?? 0) === count ? '' : 'another count',
  );

async function interrupt(started: Started): Promise<void> {
  started.signal('SIGINT');
  await started.ended;
}

test('etcdctl puts, gets and deletes keys', async () => {
  assert.equal(await etcdctl('put kv/a 1'), 'OK\n');
  const { revision } = (await json('put kv/b 2')).header;
  assert.equal(await etcdctl('put kv/a 3 --prev-kv'), 'OK\nkv/a\n1\n');
  assert.equal(await etcdctl('get kv/ --prefix'), 'kv/a\n3\nkv/b\n2\n');
  assert.equal(await etcdctl('get kv/ --prefix --stream'), 'kv/a\n3\nkv/b\n2\n');
  assert.equal(
    await etcdctl('get kv/ --prefix --sort-by=VALUE --limit=1 --order=ASCEND'),
    'kv/b\n2\n',
  );
  assert.equal(await etcdctl(`get kv/a --rev=${revision}`), 'kv/a\n1\n');
  assert.equal(await etcdctl('del kv/ --prefix'), '2\n');
  assert.equal(await etcdctl('get kv/a'), '');
});

test('etcdctl watch prints past and new events', async () => {
  const { revision } = (await json('put watched 1')).header;
  const watch = start(`watch watched --prev-kv --rev=${revision}`);
  await untilPrinted(watch, /^PUT\nwatched\n1\n$/);
  await etcdctl('del watched');
  await untilPrinted(watch, /^PUT\nwatched\n1\nDELETE\nwatched\n1\nwatched\n\n$/);
  await interrupt(watch);
});

test('etcdctl txn takes either branch', async () => {
  const input = 'create("once") = "0"\n\nput once first\n\nget once\n\n';
  assert.equal(await etcdctl('txn', input), 'SUCCESS\n\nOK\n');
  assert.equal(await etcdctl('txn', input), 'FAILURE\n\nonce\nfirst\n');
});

test('etcdctl grants, lists, renews and revokes a lease', async () => {
  const granted = await etcdctl('lease grant 600');
  assert.match(granted, /^lease [0-9a-f]{16} granted with TTL\(600s\)\n$/);
  const [, id] = granted.split(' ');
  await etcdctl(`put leased 1 --lease=${id}`);
  assert.equal(await etcdctl('lease list'), `found 1 leases\n${id}\n`);
  assert.match(await etcdctl(`lease timetolive ${id} --keys`), /remaining\(\d+s\).*\[leased\]/);
  assert.equal(
    await etcdctl(`lease keep-alive --once ${id}`),
    `lease ${id} keepalived with TTL(600)\n`,
  );
  assert.equal(await etcdctl(`lease revoke ${id}`), `lease ${id} revoked\n`);
  assert.equal(await etcdctl('get leased'), '');
  assert.equal(await etcdctl(`lease timetolive ${id}`), `lease ${id} already expired\n`);
});

test('etcdctl lock waits for the holder', async () => {
  const holder = start('lock mutex --ttl=600');
  await untilPrinted(holder, /^mutex\/[0-9a-f]+\n/);
  const waiter = start('lock mutex --ttl=600 echo locked');
  await untilCount('mutex/', 2);
  assert.equal(waiter.output(), '');
  await interrupt(holder);
  assert.equal((await waiter.ended).code, 0);
  assert.equal(waiter.output(), 'locked\n');
});

test('etcdctl elect passes the leadership on', async () => {
  const first = start('elect office first');
  await untilPrinted(first, /\nfirst\n/);
  const [second, listener] = [start('elect office second'), start('elect --listen office')];
  await untilCount('office/', 2);
  await untilPrinted(listener, /\nfirst\n$/);
  assert.equal(second.output(), '');
  await interrupt(first);
  await Promise.all([second, listener].map((one) => untilPrinted(one, /\nsecond\n$/)));
  await Promise.all([second, listener].map(interrupt));
});

test('etcdctl compaction ends the history', async () => {
  await etcdctl('put old 1');
  const { revision } = (await json('put old 2')).header;
  assert.equal(await etcdctl(`compaction ${revision}`), `compacted revision ${revision}\n`);
  for (const command of ['get', 'watch']) {
    const result = etcdctl(`${command} old --rev=${revision - 1}`);
    await assert.rejects(result, /required revision has been compacted/);
  }
});

test('etcdctl shows the nodes as healthy members with one leader', async () => {
  const { members } = await json('member list');
  const urls = members.flatMap((member: { clientURLs: string[] }) => member.clientURLs);
  assert.deepEqual(urls.sort(), endpoints);
  const health = await etcdctl('endpoint health --cluster');
  assert.equal(health.match(/ is healthy: /g)?.length, 3, health);
  // Prophet may move the leader between two of the calls.
  await until({ what: 'one member is the leader', withinMs: WITHIN_MS }, async () => {
    const status = await etcdctl('endpoint status --cluster');
    assert.equal(status.match(/, 3\.7\.4, /g)?.length, 3, status);
    return status.match(/, true, false, /g)?.length === 1 ? '' : status;
  });
});

test('etcdctl finds no alarms, and defragments', async () => {
  assert.equal(await etcdctl('alarm list'), '');
  assert.equal(await etcdctl('alarm disarm'), '');
  assert.equal((await etcdctl('defrag')).match(/^Finished defragmenting/gm)?.length, 3);
});

test('etcdctl prints what to use in place of a call that is not implemented', async () => {
  await assert.rejects(etcdctl('member remove 1'), /not implement MemberRemove: .*`mkv stores/);
});

test("the Lock and Election services work together with etcd's Go client", async (t) => {
  await runGoTests(t, { endpoints, module: GO_MODULE, args: ['./queues'] });
});
