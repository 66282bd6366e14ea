// `mkv keyspace` and `--keyspace` against a real node. The keyspace `default` plays the etcd of a
// copy.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { EtcdClient } from '../../../src/cli/keyspace/copy/etcd-client.ts';
import { httpKeyspaceService } from '../../../src/cli/keyspace/http-keyspaces.ts';
import { runMkv } from '../../../src/cli/testing/run-mkv.ts';
import type {
  KeyspaceCursor,
  KeyspaceKey,
} from '../../../src/lib/api/keyspace/keyspace-service.ts';
import { EtcdSnapshotWriter } from '../../../src/lib/etcd-snapshot/snapshot-writer.ts';
import { memberFile } from '../../../src/lib/etcd-snapshot/testing/sample-files.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { KV, Lease } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { KeyspaceAuth } from '../../../src/lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import { UnaryChannel } from '../../../src/lib/wire/grpc/unary-channel.ts';
import { findFreeAddress } from '../../../src/node/core/transport/testing/free-address.ts';
import { MkvNode, untilOutput } from '../../harness/mkv-node.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';

const LEASES = [
  { id: -5n, ttlSeconds: 3600 },
  { id: 2n ** 62n + 1n, ttlSeconds: 7200 },
] as const;

let node: MkvNode;
let etcd: EtcdClient;
let channel: UnaryChannel;
before(async () => {
  node = await MkvNode.start();
  const target = { address: new URL(node.url).host, secureContext: undefined, user: undefined };
  etcd = new EtcdClient(target, 60_000);
  channel = new UnaryChannel({ ...target, responseBytesMax: 1024 }, new SystemClock());
});
after(async () => {
  etcd[Symbol.dispose]();
  channel.close();
  await node.close();
});

const CALL = { headers: {}, timeoutMs: 60_000 };
const soon = () => ({ deadline: performance.now() + 60_000 });
const keyOf = (key: string, value: string, lease = 0n): KeyspaceKey => {
  const revisions = { createRevision: 0, modRevision: 0, version: 0 };
  return { key: utf8(key), value: utf8(value), lease, ...revisions };
};
const remove = (key: string, end = '') => {
  const request = { key: utf8(key), rangeEnd: utf8(end) };
  return channel.call(KV.methods.deleteRange, { ...CALL, service: KV.typeName, request });
};
const revoke = (ID: bigint) =>
  channel.call(Lease.methods.leaseRevoke, { ...CALL, service: Lease.typeName, request: { ID } });
const copy = (...args: string[]) => ['keyspace', 'copy', ...args];

async function fails(args: readonly string[], exitCode: number, reason: RegExp): Promise<void> {
  const { code, notes } = await node.mkv(args);
  assert.match(notes, reason);
  assert.equal(code, exitCode, notes);
}

async function contentOf(name: string) {
  const service = httpKeyspaceService({ endpoints: [node.url] });
  const keys: KeyspaceKey[] = [];
  for (let cursor: KeyspaceCursor | undefined; ;) {
    const page = await service.read({ name, after: cursor }, soon());
    keys.push(...page.keys);
    const lastKey = keys.at(-1)?.key;
    if (page.isLast || lastKey === undefined) break;
    cursor = { revision: page.revision, lastKey };
  }
  const leases = (await service.leases(name, soon())).toSorted((a, b) => Number(a.id - b.id));
  return { keys, leases };
}

async function statusOf(name: string) {
  const all = JSON.parse(await node.ok(['keyspace', 'list', '-o', 'json']));
  return all.find((one: { name: string }) => one.name === name);
}

async function emptyEtcd(): Promise<void> {
  await node.mkv(['keyspace', 'delete', 'default', '--yes']);
  await node.ok(['keyspace', 'create', 'default']);
}

/** More keys than a transaction takes, on several pages, and the largest value. */
async function fillEtcd(): Promise<void> {
  await emptyEtcd();
  await etcd.grant(LEASES);
  for (const group of ['a', 'b', 'c'])
    await etcd.put(Array.from({ length: 100 }, (_, at) => keyOf(`${group}/${at}`, 'v')));
  await etcd.put([keyOf('a/1', 'again'), keyOf('\0', ''), keyOf('b/leased', 'v', LEASES[0].id)]);
  await etcd.put([keyOf('b/large', 'x'.repeat(1.5 * 2 ** 20 - 32))]);
}

test('a keyspace is created, changed, listed and deleted', async () => {
  await node.ok(['set', 'native', 'v']);
  assert.equal(
    await node.ok(['keyspace', 'create', 'shop', '--quota', '1MiB']),
    'OK, created keyspace shop with a quota of 1 MiB and a retention of 1 h\n',
  );
  await fails(['keyspace', 'create', 'shop'], 1, /exists already/);
  await node.ok(['keyspace', 'set', 'shop', '--retention', '90m']);
  assert.match(
    await node.ok(['keyspace', 'list']),
    /^shop +Available +1 +0 +0 +0 B +1 MiB +90 min +0\/s +[\d.]+% +0 B +0 +1.5 MiB +128 +0% +no +off$/m,
  );
  await fails(['keyspace', 'delete', 'shop'], 2, /pass --yes/);
  assert.equal((await statusOf('shop')).phase, 'open');
  await node.ok(['keyspace', 'delete', 'shop', '--yes']);
  await fails(['keyspace', 'set', 'shop', '--retention', '0'], 1, /does not exist/);
});

test('the list shows a read-only keyspace, and a replacement until it is discarded', async () => {
  await node.ok(['keyspace', 'create', 'shop']);
  assert.match(await node.ok(['keyspace', 'set', 'shop', '--read-only']), /shop is read-only, and/);
  const request = { name: 'shop', from: { source: 'a backup', revision: 7 }, replace: true };
  await httpKeyspaceService({ endpoints: [node.url] }).create(request, soon());
  await node.ok(['keyspace', 'set', 'shop', '--quota', '1MiB']);
  const { out, notes } = await node.mkv(['keyspace', 'list']);
  assert.match(out, /^shop +ReadOnly /m);
  assert.match(await node.ok(['status']), /warning: keyspace shop is read-only.*\n.*unfinished/);
  assert.match(notes, /unfinished replacement with 0 keys from a backup/);
  assert.match(await node.ok(['keyspace', 'discard', 'shop']), /discarded the replacement/);
  assert.match(await node.ok(['keyspace', 'discard', 'shop']), /has no unfinished replacement/);
  assert.match(await node.ok(['keyspace', 'set', 'shop', '--no-read-only']), /shop is writable/);
  await node.ok(['keyspace', 'delete', 'shop', '--yes']);
});

test('the status and the keyspace commands name a full keyspace, and still succeed', async () => {
  await node.ok(['keyspace', 'create', 'shop', '--quota', '64KiB']);
  const body = JSON.stringify({ key: btoa('a'), value: btoa('v'.repeat(70_000)) });
  const headers = { 'matrixkv-keyspace': 'shop' };
  await fetch(`${node.url}/v3/kv/put`, { method: 'POST', headers, body });
  const warning = /arning: keyspace shop is full because its size has reached the quota/;
  const list = await node.mkv(['keyspace', 'list']);
  assert.match(list.out, /^shop +Full .* 0% +quota +off$/m);
  assert.match(list.notes, warning);
  assert.deepEqual((await statusOf('shop')).full, ['quota']);
  assert.match((await node.mkv(['keyspace', 'set', 'shop', '--quota', '65KiB'])).notes, warning);
  const status = await node.ok(['status']);
  assert.match(status, /^Health: +healthy, but 1 keyspace needs attention$/m);
  assert.match(status, warning);
  const { healthy, fullKeyspaces } = JSON.parse(await node.ok(['status', '-o', 'json']));
  assert.deepEqual([healthy, fullKeyspaces], [true, [{ name: 'shop', full: ['quota'] }]]);

  assert.equal((await node.mkv(['keyspace', 'set', 'shop', '--quota', '1MiB'])).notes, '');
  assert.match(await node.ok(['status']), /^Health: +healthy$/m);
  await node.ok(['keyspace', 'delete', 'shop', '--yes']);
});

test('the commands for native keys and shards show no reserved bound', async () => {
  await node.ok(['keyspace', 'create', 'shop']);
  assert.match(
    await node.ok(['shards', '--local']),
    /\(first key\) +\(no end\) .*\n.*keyspace: shop .*\n.*\(reserved for keyspaces\) .*\n$/,
  );
  for (const command of ['shards', 'status', 'events', 'export']) {
    const { out, notes } = await node.mkv([command]);
    assert.doesNotMatch(out + notes, /f{16}|\/{16}/);
  }
  assert.match(await node.ok(['export']), /"native"/);
  await node.ok(['keyspace', 'delete', 'shop', '--yes']);
});

test('the list and the metrics show the usage of a keyspace until it is deleted', async () => {
  await fillEtcd();
  const { requestsPerSecond, threadShare, memoryBytes, watches } = await statusOf('default');
  assert.ok(requestsPerSecond > 0 && threadShare > 0 && memoryBytes > 0);
  assert.equal(watches, 0);
  assert.match(
    await node.ok(['keyspace', 'list']),
    /RETENTION +REQUESTS +THREAD +MEMORY +WATCHES +MAX-REQUEST +MAX-OPS +INDEX +FULL +ETCD-AUTH\n/,
  );
  const series = async () =>
    (await (await fetch(`${node.url}/metrics`)).text()).match(/^\w+(?={keyspace="default"})/gm);
  assert.deepEqual(
    await series(),
    [
      'size_bytes',
      'quota_bytes',
      'keys',
      'read_only',
      'requests_total',
      'received_bytes_total',
      'sent_bytes_total',
      'thread_seconds_total',
      'memory_bytes',
      'watches',
    ].map((name) => `matrixkv_keyspace_${name}`),
  );
  await node.ok(['keyspace', 'delete', 'default', '--yes']);
  assert.equal(await series(), null);
});

test('invalid arguments are rejected with their reason', async () => {
  const from = copy('k', '--from', node.url);
  const cases: readonly [readonly string[], RegExp][] = [
    [['keyspace', 'create', 'Shop'], /lowercase/],
    [['keyspace', 'create', 'k', '--quota', '9GiB'], /64KiB to 8GiB/],
    [['keyspace', 'create', 'k', '--retention', '5'], /at least 1s/],
    [['keyspace', 'create', 'k', '--max-request-bytes', '11MiB'], /1.5MiB to 10MiB/],
    [['keyspace', 'set', 'k', '--max-txn-ops', '127'], /128 to 1024/],
    [['keyspace', 'set', 'k'], /Nothing to change/],
    [copy('k'), /--from or --to/],
    [[...from, '--quiet-for', '5s'], /--quiet-for needs --follow/],
    [[...from, '--follow', '--quiet-for', '10ms'], /at least 1s/],
    [copy('k', '--from', import.meta.filename, '--follow'), /need an address/],
    [[...from, '--to', node.url], /cannot be used with/],
    [copy('k', '--from', 'no port'), /one address with a port/],
    [[...from, '--etcd-cacert', 'ca.crt'], /plain text/],
    [[...from, '--etcd-user', 'root'], /given together/],
    [['scan', '--keyspace', ''], /lowercase/],
    [['export', 'file', '--keyspace', 'k', '--resume'], /cannot be used with/],
    [['get', 'a', '--keyspace', 'k', '-e', `${node.url}/proxy`], /must not have a path/],
  ];
  for (const [args, reason] of cases) await fails(args, 2, reason);
  await fails(copy('k', '--from', await findFreeAddress()), 3, /The etcd at .* failed in UserList/);
});

test('a copy from an etcd keeps revisions, versions and leases', async () => {
  await fillEtcd();
  const result = JSON.parse(await node.ok(copy('in', '--from', node.url, '-o', 'json')));
  assert.deepEqual([result.keys, result.leases], [303, 2]);
  assert.deepEqual(await contentOf('in'), await contentOf('default'));
  const status = await statusOf('in');
  assert.ok(status.phase === 'open' && status.compactedRevision > result.revision);
  await fails(copy('in', '--from', node.url), 1, /is complete/);
  await fails(copy('default', '--from', node.url), 1, /exists already.*keyspace delete default/);
});

test('a copy from a file rejects a corrupt one, and can leave out the users', async (context) => {
  const directory = await makeDirectory();
  context.after(() => removeDirectory(directory));
  const file = join(directory, '2027-01-03T10:15');
  const args = copy('filed', '--from', file);
  await fails(args, 2, /needs a file that exists, or one address/);
  await fails(copy('filed', '--from', directory), 2, /not a regular file.*member\/snap\/db/);
  execFileSync('mkfifo', [join(directory, 'pipe')]);
  await fails(copy('filed', '--from', join(directory, 'pipe')), 2, /not a regular file/);
  await writeFile(file, memberFile().subarray(0, 16_384));
  await fails(args, 2, /Cannot copy .*, because it is truncated/);
  assert.equal(await statusOf('filed'), undefined);
  await writeFile(file, memberFile());
  await fails(args, 2, /has no hash.*--skip-hash-check/);
  args.push('--skip-hash-check');
  await node.ok([...args, '--skip-users']);
  const { keys, leases } = await contentOf('filed');
  assert.deepEqual([keys.length, leases.length], [63, 1]);
  await fails(args, 1, /its copy from etcd file \w+ at revision 70 .*is complete/);
  await node.ok(['keyspace', 'delete', 'filed', '--yes']);
});

test('a copy from a file names the quota that all its keys need', async (context) => {
  const directory = await makeDirectory();
  context.after(() => removeDirectory(directory));
  const revisions = { createRevision: 1, modRevision: 1, version: 1 };
  const keys = [...'abcd'].map((key) => ({ ...keyOf(key, 'v'.repeat(2 ** 20 - 1)), ...revisions }));
  const writer = new EtcdSnapshotWriter({ revision: 1, keys: 4, encodedBytes: 5e6, leases: 0 });
  const file = join(directory, 'large.db');
  await writeFile(file, [...writer.start(), ...writer.add(keys), ...writer.finish(new Map())]);
  await fails(copy('large', '--from', file, '--quota', '1MiB'), 1, /the keys need 4 MiB:/);
  await node.ok(['keyspace', 'delete', 'large', '--yes']);
});

test('a copy from a file names unusable hashes, and skips the keys of an ended lease', async (context) => {
  const directory = await makeDirectory();
  context.after(() => removeDirectory(directory));
  const hashOf = (start: string) => utf8(start.padEnd(60, '.'));
  const hashes = { a: '$2a$15$', b: '$2y$14$', c: '$2a$03$', d: 'sha256:' };
  const users = Object.entries(hashes).map(([name, start]) => ({ name, password: hashOf(start) }));
  const size = { revision: 1, keys: 2, encodedBytes: 100, leases: 1 };
  const writer = new EtcdSnapshotWriter(size, KeyspaceAuth.encode({ users }));
  const revisions = { createRevision: 1, modRevision: 1, version: 1 };
  const keys = [keyOf('a', 'v'), keyOf('lock', 'v', 5n)].map((one) => ({ ...one, ...revisions }));
  const parts = [...writer.start(), ...writer.add(keys), ...writer.finish(new Map([[5n, 60]]))];
  const bytes = Buffer.concat(parts).subarray(0, -32);
  // The file now has the lease 6 in place of 5.
  bytes[bytes.lastIndexOf(Uint8Array.of(8, 5, 16, 60)) + 1] = 6;
  const file = join(directory, 'db');
  await writeFile(file, bytes);
  const args = copy('hashed', '--from', file, '--skip-hash-check');
  await fails(args, 1, /because "a", "c", "d" could never log in.*--skip-users/);
  assert.equal(await statusOf('hashed'), undefined);
  assert.match(await node.ok([...args, '--skip-users']), /copied 1 key /);
  await node.ok(['keyspace', 'delete', 'hashed', '--yes']);
});

test('a copy continues with a larger quota, without the keys of a lease that has ended', async () => {
  await fails(copy('small', '--from', node.url, '--quota', '1MiB'), 1, /1 MiB is too small/);
  assert.equal((await statusOf('small')).phase, 'loading');
  await revoke(LEASES[0].id);
  await node.ok(copy('small', '--from', node.url, '--quota', '2MiB'));
  assert.equal((await statusOf('small')).quotaBytes, 2 * 2 ** 20);
  assert.deepEqual(await contentOf('small'), await contentOf('default'));
});

test('a copy stays closed after a put or a delete in its source', async () => {
  await etcd.put([keyOf('held', 'v', LEASES[1].id)]);
  const changes = [
    () => etcd.put([keyOf('a/1', 'new')]),
    () => remove('a/2'),
    () => remove('held'),
  ];
  for (const [at, change] of changes.entries()) {
    const args = copy(`changed${at}`, '--from', node.url, '--quota');
    await fails([...args, '1MiB'], 1, /too small/);
    await change();
    await fails([...args, '2MiB'], 1, /has changed since revision/);
    assert.equal((await statusOf(`changed${at}`)).phase, 'loading');
  }
});

test('a copy fills an empty etcd, continues its own keys, and rejects any others', async () => {
  const pairsOf = async (name: string) => {
    const { keys, leases } = await contentOf(name);
    return { leases, keys: keys.map(({ key, value, lease }) => ({ key, value, lease })) };
  };
  await emptyEtcd();
  await fails(copy('in', '--to', node.url), 1, /Nothing was written.*--allow-lower-revision/s);
  const args = copy('in', '--to', node.url, '--allow-lower-revision');
  await etcd.put([keyOf('z', 'foreign')]);
  await fails(args, 1, /not empty, and its key "z"/);
  assert.deepEqual([(await etcd.summary()).keys, await etcd.leases()], [1, []]);
  await remove('z');
  assert.match(await node.ok(args), /^OK, copied 303 keys \(1.5 MiB\) and 2 leases/);
  assert.deepEqual(await pairsOf('default'), await pairsOf('in'));
  await remove('b/5', '\0');
  await node.ok(args);
  assert.deepEqual(await pairsOf('default'), await pairsOf('in'));
  await etcd.put([keyOf('a/1', 'other')]);
  await fails(args, 1, /its key "a\/1"/);
});

test('a live move ends after a line on its input, or after the stated pause', async () => {
  const args = (name: string) => copy(name, '--from', node.url, '--follow');
  const { code, notes } = await node.mkv(args('typed'), 'yes\nstopped\n');
  assert.equal(code, 0, notes);
  assert.match(notes, /Ready: both sides are equal.*type "stopped"/);
  await node.ok([...args('quiet'), '--from-keyspace', 'typed', '--quiet-for', '1s']);
  assert.deepEqual(await contentOf('quiet'), await contentOf('default'));
  await fails([...args('tight'), '--quota', '64KiB'], 1, /64 KiB is too small/);
  await fails(
    [...args('none'), '--from-keyspace', 'absent'],
    1,
    /Keyspace absent .*does not exist/,
  );
});

test('an interrupted move says what state both sides are in', async (context) => {
  const move = node.spawn(copy('interrupted', '--from', node.url, '--follow'));
  context.after(() => move.signal('SIGKILL'));
  await untilOutput(move, /Ready/);
  move.signal('SIGINT');
  assert.notEqual((await move.ended).code, 0);
  assert.match(move.output(), /source is unchanged.*target may be incomplete/s);
});

test('a copy starts above the revisions at which leases of its source end later', async () => {
  await emptyEtcd();
  const ids = [1n, 2n, 3n];
  await etcd.grant(ids.map((id) => ({ id, ttlSeconds: 3600 })));
  await etcd.put(ids.map((id) => keyOf(`held/${id}`, 'v', id)));
  await node.ok(copy('moved', '--from', node.url));
  for (const id of ids) await revoke(id);
  assert.ok((await statusOf('moved')).compactedRevision > (await etcd.summary()).revision + 1);
});

test('a copy says which limits its source needs, in both directions', async () => {
  await emptyEtcd();
  await node.ok(['keyspace', 'set', 'default', '--max-request-bytes=10MiB', '--max-txn-ops=200']);
  // The largest value is on a later page than the first one that is too large.
  await etcd.put([keyOf('a', 'x'.repeat(1_800_000))]);
  await etcd.put(Array.from({ length: 20 }, (_, at) => keyOf(`b/${at}`, 'v')));
  await etcd.put([keyOf('c', 'x'.repeat(4_000_000))]);
  const from = copy('wide', '--from', node.url);
  await fails(from, 2, /Key "c" is too large.*again with --max-request-bytes 4MiB/);
  assert.equal((await statusOf('wide')).phase, 'loading');
  await fails([...from, '--max-request-bytes=4MiB'], 0, /more than 128 operations.*--max-txn-ops/);
  assert.deepEqual(await contentOf('wide'), await contentOf('default'));

  await node.ok(['keyspace', 'set', 'wide', '--max-txn-ops=200']);
  await emptyEtcd();
  const to = copy('wide', '--to', node.url, '--allow-lower-revision');
  await fails(to, 2, /with key "a": restart it with a higher --max-request-bytes/);
  await node.ok(['keyspace', 'set', 'default', '--max-request-bytes=4MiB']);
  await fails(to, 0, /allows less than keyspace wide: its clients may need --max-txn-ops 200/);
});

test('a lower limit, a restore and an import name the limit that a value needs', async (context) => {
  const directory = await makeDirectory();
  context.after(() => removeDirectory(directory));
  const exported = await node.ok(['export', '--keyspace', 'wide']);
  const lower = ['keyspace', 'set', 'wide', '--max-request-bytes=2MiB'];
  await fails(lower, 0, /no client can update.*set wide --max-request-bytes 4MiB/);
  await fails(['keyspace', 'list'], 0, /Keyspace wide has a key that no client can update/);
  await node.ok(['backup', 'create', directory]);
  await fails(['restore', directory, '--keyspace=wide', '--as=again'], 0, /set again .* 4MiB/);
  const { maxRequestBytes, maxTxnOps, oversizedPutBytes } = await statusOf('again');
  assert.deepEqual([maxRequestBytes, maxTxnOps, oversizedPutBytes], [2 * 2 ** 20, 200, 4_000_008]);

  const into = ['import', '--keyspace', 'again'];
  const { notes } = await node.mkv([...into, '--dry-run'], exported);
  assert.match(notes, /needs --max-request-bytes 4MiB/);
  assert.match((await node.mkv(into, exported)).notes, /line 22.*set again --max-request-bytes/);
  await node.ok(['keyspace', 'set', 'again', '--max-request-bytes=4MiB']);
  assert.equal(await node.ok(into, exported), 'Imported 22 keys\n');
  assert.equal((await statusOf('again')).oversizedPutBytes, undefined);
});

test('get and scan read a keyspace, through the first node that responds', async () => {
  await fillEtcd();
  const { revision } = await etcd.summary();
  const inDefault = (...args: string[]) => node.ok([...args, '--keyspace', 'default']);
  const dead = await findFreeAddress();
  assert.equal(await inDefault('get', 'a/1', '-e', `${dead},${node.url}`), 'again');
  assert.deepEqual(JSON.parse(await inDefault('get', 'b/leased', '-o', 'json')), {
    ...{ key: 'b/leased', value: 'v', version: 1, leased: true, leaseId: '-5' },
    ...{ createRevision: revision - 1, modRevision: revision - 1 },
  });
  await fails(['get', 'native', '--keyspace', 'default'], 1, /Key not found/);
  await fails(['scan', '--keyspace', 'none'], 1, /Keyspace none does not exist/);
  await fails(['scan', '--keyspace', 'default', '-e', dead], 3, /No node is reachable/);
  await fails(['scan', '--keyspace', 'default', '-e', node.url.replace('http', 'https')], 3, /TLS/);
  const scan = async (...args: string[]): Promise<string[]> => {
    const items = JSON.parse(await inDefault('scan', '--keys-only', '-o', 'json', ...args));
    return items.map(({ key }: { key: string }) => key);
  };
  const all = (await contentOf('default')).keys.map(({ key }) => Buffer.from(key).toString());
  assert.deepEqual(await scan('--limit=0'), all);
  assert.deepEqual(await scan('--limit=0', '--reverse'), all.toReversed());
  assert.deepEqual(await scan('c/', '--limit=20'), all.slice(-100, -80));
  assert.deepEqual(await scan('--start=a/98', '--end=b/1'), ['a/98', 'a/99', 'b/0']);
  assert.deepEqual(await scan('c/', '--end=b'), []);
});

test('a scan of a keyspace reads one revision, and fails if that is compacted', async () => {
  const scanDuring = (change: () => Promise<unknown>) => {
    let changed: Promise<unknown> | undefined;
    const flush = async (): Promise<undefined> => {
      changed ??= change();
      await changed;
    };
    const args = ['scan', 'c/', '--keyspace=default', '--timeout=60s', '-e', node.url];
    return runMkv(args, { environment: {}, output: { flush } });
  };
  assert.match((await scanDuring(() => remove('c/99'))).out, /^c\/99 /m);
  const { code, notes } = await scanDuring(async () => {
    const request = { revision: (await remove('c/98')).header?.revision };
    await channel.call(KV.methods.compact, { ...CALL, service: KV.typeName, request });
  });
  assert.match(notes, /Keyspace default has compacted the revision that was being read/);
  assert.equal(code, 9);
});

test('an export of a keyspace imports into another one, without its leased keys', async (context) => {
  const directory = await makeDirectory();
  context.after(() => removeDirectory(directory));
  const file = join(directory, 'all.jsonl');
  await etcd.put([{ ...keyOf('binary', ''), value: Uint8Array.of(0x6b, 0, 0xff) }]);
  await fails(['export', file, '--keyspace', 'default'], 0, /Skipped 1 leased key/);
  assert.deepEqual(await readdir(directory), ['all.jsonl']);
  await node.ok(['keyspace', 'create', 'target', '--quota', '1MiB']);
  const into = ['import', '--keyspace', 'target'];
  await fails([...into, file], 5, /is full: `mkv keyspace list`.*--resume-after/);
  await node.ok(['keyspace', 'set', 'target', '--quota', '8MiB']);
  assert.equal(await node.ok([...into, file]), 'Imported 301 keys\n');
  assert.equal(await node.ok(['export', '--keyspace', 'target']), await readFile(file, 'utf8'));

  await etcd.put([keyOf('c/0', 'changed'), keyOf('c/new', 'v')]);
  const scanned = await node.ok(['scan', 'c/', '--keyspace', 'default', '-o', 'json']);
  const kept = await node.ok([...into, '--keep-existing'], scanned);
  assert.equal(kept, 'Imported 1 key, 98 existing kept\n');
  assert.equal(await node.ok(['get', 'c/0', '--keyspace', 'target']), 'v');
  const { code, notes } = await node.mkv(into, '{"key":"a","value":"","ttlMs":5}\n');
  assert.match(notes, /Line 1 is invalid: .* cannot have a TTL/);
  assert.equal(code, 2);
  await fails(['get', 'c/0'], 1, /Key not found/);
});
