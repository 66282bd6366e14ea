// Writes the data that formats.long.test.ts opens: a local cluster of the release that introduced a
// format, with every kind of record on its disks. Needs a checkout of that release with its
// packages (docs/compatibility.md names the commit):
//
//   node test/compatibility/formats/write-format.ts 2 CHECKOUT format-2.tar.gz

import { execFileSync } from 'node:child_process';
import { globSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { connect } from '../../../src/client/connect.ts';
import { encodeEntries } from '../../../src/lib/backup/api/entries.ts';
import { assert, must } from '../../../src/lib/kernel/assert.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { LocalCluster, mkv } from '../../harness/local-cluster.ts';
import {
  PATIENCE_MS,
  replaceLost,
  runProphet,
  untilVoters,
} from '../../harness/prophet-members.ts';
import { pause, until } from '../../harness/until.ts';
import {
  contentOf,
  EXPECTED_FILE,
  HANDLES_FILE,
  LOCKED_PREFIXES,
  POLICY_FILE,
  policyOf,
  watchAll,
} from './content.ts';
import {
  KEYSPACES_FILE,
  keyspacesOf,
  raiseLimits,
  writeKeyspaces,
  writeTenant,
} from './keyspace-content.ts';
import { writeLineage } from './keyspace-lineage.ts';
import { writeProtected } from './keyspace-users.ts';

interface Spilled {
  readonly shardId: number;
  readonly revision: number;
}

const [format = '', checkout = '', archive = ''] = process.argv.slice(2);
const KEYS = 60;
const COMMITTED = { key: 'x-committed', value: 'locked', version: 2 ** 48 };
/** The names and paths that differ between these releases. */
const NAMES =
  format === '1'
    ? { tombstone: 'buryReplica', staging: 'node/store/staging.ts' }
    : { tombstone: 'putTombstone', staging: 'node/store/replicas/staging.ts' };
assert(Number(format) >= 1, 'The format has a number');

async function ask(url: string, init: RequestInit = {}): Promise<Response> {
  const response = await fetch(url, init);
  if (!response.ok) throw new Error(`${url}: ${response.status} ${await response.text()}`);
  return response;
}

async function write(cluster: LocalCluster, round: number): Promise<void> {
  for (let at = 0; at < KEYS; at += 1) {
    const url = `${cluster.url(at % 3)}/v1/kv/key-${String(at).padStart(2, '0')}`;
    // Since format 3, large values are stored in blob files, among the values that they replaced.
    const length = at % 20 === 7 ? 3_000 : (at * 7) % 90;
    const value = `round ${round}, ${'x'.repeat(length)}`;
    await ask(url, at % 9 === round ? { method: 'DELETE' } : { method: 'PUT', body: value });
  }
  const writes = ['bytes', 'text'].map((name) => ({
    type: 'put',
    key: `batch-${round}-${name}`,
    value: name,
  }));
  const body = JSON.stringify({ writes });
  const headers = { 'content-type': 'application/json' };
  await ask(`${cluster.url(0)}/v1/batch`, { method: 'POST', headers, body });
}

/** Gives the shards the commands and the state of a restore. */
async function restore(url: string): Promise<void> {
  const step = (name: string, body?: object): Promise<Response> => {
    const bytes = body instanceof Uint8Array ? Buffer.from(body) : JSON.stringify(body);
    return ask(`${url}/v1/restore/${name}?backupId=sample`, { method: 'POST', body: bytes });
  };
  await step('begin', { versionFloor: 2 ** 47 });
  await step('split', { keys: [{ key: 'restored-b' }] });
  const entries = ['a', 'b', 'c'].map((name, at) => {
    return { key: utf8(`restored-${name}`), value: utf8(name.repeat(1 + at * 1500)) };
  });
  await step('load', encodeEntries(entries));
  await step('policy', {
    revision: 7,
    roles: [{ name: 'restored', permissions: [{ type: 'read', prefix: '/wA=' }] }],
    users: [{ name: 'restored', roles: ['restored'] }],
    tokens: [
      { hash: 'a'.repeat(64), user: 'restored', description: '', createdAt: 1, expiresAt: 2 ** 47 },
    ],
  });
  await step('finish');
}

/** Leaves fewer members than `--initial-prophet` lists, and with different ids. */
async function changeMembers(cluster: LocalCluster): Promise<void> {
  await cluster.local('stop', 'node1', '--force');
  rmSync(join(cluster.directory, 'node1'), { recursive: true });
  await replaceLost(cluster, 'node1');
  await cluster.local('start', 'node1');
  await untilVoters(cluster, [0, 1, 2]);
  await runProphet(cluster, 'remove', 'node2', '--force');
  await until({ what: 'the cluster is healthy', withinMs: 2 * PATIENCE_MS }, async () => {
    const { code, output } = await mkv('--endpoint', cluster.url(0), 'status');
    return code === 0 ? '' : output;
  });
}

/** Makes every type of change, so that the Raft log has every command as well as every record. */
async function changePolicy(url: string): Promise<void> {
  const post = async (path: string, body: object): Promise<{ readonly id?: string }> =>
    (await ask(`${url}/v1/auth/${path}`, { method: 'POST', body: JSON.stringify(body) })).json();
  const remove = (path: string): Promise<Response> =>
    ask(`${url}/v1/auth/${path}`, { method: 'DELETE' });
  const permissions = [
    { type: 'read', prefix: 'key-' },
    { type: 'write', prefix: '/wA=', encoding: 'base64' },
    { type: 'monitor' },
    { type: 'admin' },
    ...(Number(format) >= 10 ? [{ type: 'keyspace', name: 'sample' }] : []),
  ];
  for (const role of ['all', 'some', 'deleted']) await post(`roles/${role}/grant`, { permissions });
  await post('roles/some/revoke', { permissions: permissions.slice(1) });
  for (const user of ['app', 'system:serviceaccount:shop:app', 'deleted']) {
    await post(`users/${user}/grant`, { roles: ['all', 'some', 'deleted'] });
    await post('tokens', { user, description: `Token of ${user}` });
  }
  await post('users/app/revoke', { roles: ['all'] });
  await remove(`tokens/${(await post('tokens', { user: 'app' })).id}`);
  await remove('users/deleted');
  await remove('roles/deleted');
}

/** Takes the path from before `src` was grouped, and finds the module in either layout. */
// biome-ignore lint/suspicious/noExplicitAny: the types are those of another release.
function load(path: string): Promise<Record<string, any>> {
  const layouts = `src/{,lib/}${path.replace('node/', 'node/{,core/,features/}')}`;
  const file = must(globSync(layouts, { cwd: checkout })[0], `The checkout has ${path}`);
  return import(pathToFileURL(resolve(checkout, file)).href);
}

/** Gives the Raft logs the commands of a transaction. */
async function writeAcrossShards(url: string): Promise<void> {
  const writes = [
    { type: 'put', key: 'across', value: 'first' },
    { type: 'check', key: 'restored-a', if: 'present' },
    { type: 'put', key: 'the-other', value: 'second' },
  ];
  await ask(`${url}/v1/batch`, { method: 'POST', body: JSON.stringify({ writes }) });
}

/** Gives the Raft logs range locks, and a commit of more than 1,024 entries. */
async function checkRange(url: string): Promise<void> {
  await using kv = await connect({ endpoints: [url] });
  await kv.transaction(async (tx) => {
    tx.put('across', `${(await Array.fromAsync(tx.scan({ prefix: 'key-' }))).length} keys`);
    for (let at = 0; at < 1100; at += 1) tx.delete(`z${at}`);
  });
}

/** Gives a Raft log one command that locks two ranges. It changes no key. */
async function checkTwoRanges(url: string): Promise<void> {
  await using kv = await connect({ endpoints: [url] });
  await kv.transaction(async (tx) => {
    for (const prefix of LOCKED_PREFIXES) await Array.fromAsync(tx.scan({ prefix }));
    tx.delete('absent');
  });
}

/** Gives the shards clocks, timers, a lease and histories, one of them with an origin. */
async function writeLifetimes(url: string, directory: string): Promise<void> {
  const post = (path: string, body: object) =>
    ask(`${url}${path}`, { method: 'POST', body: JSON.stringify(body) });
  const watch = watchAll(url);
  const token = (await watch.next()).value?.token;
  await watch.return();
  const { lease } = await (await post('/v1/leases', { name: 'a-lease', ttlMs: 86_400_000 })).json();
  await ask(`${url}/v1/kv/with-lease?lease=${lease}`, { method: 'PUT', body: 'leased' });
  await ask(`${url}/v1/kv/with-ttl?ttl=24h`, { method: 'PUT', body: 'expiring' });
  await ask(`${url}/v1/kv/was-expired?ttl=1ms`, { method: 'PUT', body: 'expired' });
  await ask(`${url}/v1/leases/${lease}/renew`, { method: 'POST' });
  if (Number(format) >= 12) {
    const writes = [
      { type: 'put', key: 'with-lease', value: 'kept', keepTtl: true },
      { type: 'increment', key: 'counter' },
    ];
    await post('/v1/batch', { writes });
    await post('/v1/touch', { key: 'with-ttl', ttlMs: 86_400_000 });
  }
  const { code, output } = await mkv('--endpoint', url, 'shards', 'split', 'with-m');
  if (code !== 0) throw new Error(output);
  await pause(1000);
  writeFileSync(join(directory, HANDLES_FILE), `${JSON.stringify({ lease, token })}\n`);
}

/** A shard merges into a watched one: with a key that has a TTL, or emptied by a range delete. */
async function merge(url: string): Promise<void> {
  const movesKeys = Number(format) >= 11;
  if (movesKeys) await ask(`${url}/v1/kv/merged-ttl?ttl=24h`, { method: 'PUT', body: 'moved' });
  for (const key of ['merged', 'more']) {
    await ask(`${url}/v1/kv/${key}`, { method: 'PUT', body: key });
    const { code, output } = await mkv('--endpoint', url, 'shards', 'split', key);
    if (code !== 0) throw new Error(output);
  }
  await (await ask(`${url}/v1/watch?prefix=more`)).body?.cancel();
  if (!movesKeys) await ask(`${url}/v1/range?prefix=merged`, { method: 'DELETE' });
  await until({ what: 'the shard is merged', withinMs: 60_000 }, async () => {
    const text = await (await ask(`${url}/v1/shards`)).text();
    return text.includes('"more"') ? text : '';
  });
}

/** The ids of the native shards in key order, once no shard has split for a while. */
async function settledShardIds(url: string): Promise<readonly number[]> {
  for (let before = ''; ; await pause(3000)) {
    const { shards } = (await (await ask(`${url}/v1/shards`)).json()) as {
      shards: { id: number; keyspace?: string }[];
    };
    const ids = shards.filter(({ keyspace }) => keyspace === undefined).map(({ id }) => id);
    if (ids.join() === before) return ids;
    before = ids.join();
  }
}

/** The first record of a command that would have made the next revision. */
async function leaveSpilled(directory: string, { shardId, revision }: Spilled): Promise<void> {
  const { openStorage } = await load('node/storage/open-storage.ts');
  const { SystemClock } = await load('kernel/clock.ts');
  const { NOOP_OBSERVER: observer } = await load('kernel/observer.ts');
  const { OverlayBatch } = await load('node/storage/overlay-batch.ts');
  const { Records } = await load('node/etcd/state/records.ts');
  const { Revisions } = await load('node/etcd/state/revisions.ts');
  const engine = await openStorage({ directory, clock: new SystemClock(), observer });
  const [batch, records] = [new OverlayBatch(engine), new Records(shardId)];
  const tombstone = { key: 'leased', createRevision: 0, version: 0, lease: 0n, valueBytes: 0 };
  new Revisions(records).add({ ...tombstone, revision: revision + 1, subRevision: 0 }, utf8(''));
  records.spill(batch);
  await engine.write(batch.operations());
  await engine.close();
}

/** Two transactions hold locks in the last shard. The first shard has committed one of them. */
async function leaveTransactions(directory: string, shardIds: readonly number[]): Promise<void> {
  const { openStorage } = await load('node/storage/open-storage.ts');
  const { SystemClock } = await load('kernel/clock.ts');
  const { NOOP_OBSERVER } = await load('kernel/observer.ts');
  const { OverlayBatch } = await load('node/storage/overlay-batch.ts');
  const { TransactionRecords, LOCKS, COMMITS } = await load(
    'node/kv/state/transactions/transaction-records.ts',
  );
  const engine = await openStorage({
    directory,
    clock: new SystemClock(),
    observer: NOOP_OBSERVER,
  });
  const batch = new OverlayBatch(engine);
  const put = (kind: unknown, shardId: number | undefined, record: object): void =>
    new TransactionRecords(shardId, kind).putInto(shardId, record, batch);
  for (const [sequence, name] of [COMMITTED.key, 'x-undecided'].entries()) {
    const id = new Uint8Array(24).fill(1, 0, 16).fill(sequence, 23);
    const transaction = {
      id,
      acknowledgedBelow: 0,
      primaryKey: utf8('a'),
      startedAt: 1,
      lockTimeoutMs: 1000,
    };
    const key = utf8(name);
    const starts = Number(format) >= 15 ? [name, `y${name}`] : [name];
    put(LOCKS, shardIds.at(-1), {
      transaction,
      writes: [{ type: 'put', key, value: utf8(COMMITTED.value) }],
      // Releases before format 14 ignore this field.
      ranges: starts.map((start) => ({ start: utf8(start), end: utf8(`${start}~`) })),
    });
    if (name === COMMITTED.key)
      put(COMMITS, shardIds[0], { transaction, version: COMMITTED.version, keys: [key] });
  }
  await engine.write(batch.operations());
  await engine.close();
}

/** Writes transient records with that release's own functions, because they are hard to capture. */
async function leaveUnfinished(directory: string): Promise<void> {
  const { openStorage } = await load('node/storage/open-storage.ts');
  const { SystemClock } = await load('kernel/clock.ts');
  const { NOOP_OBSERVER } = await load('kernel/observer.ts');
  const { OverlayBatch } = await load('node/storage/overlay-batch.ts');
  const { [NAMES.tombstone]: putTombstone } = await load('node/shard/shard-records.ts');
  const { putStaging } = await load(NAMES.staging);
  await leave(
    { openStorage, SystemClock, NOOP_OBSERVER, OverlayBatch, putTombstone, putStaging },
    directory,
  );
}

// biome-ignore lint/suspicious/noExplicitAny: the types are those of another release.
async function leave(release: Record<string, any>, directory: string): Promise<void> {
  const clock = new release['SystemClock']();
  const engine = await release['openStorage']({
    directory,
    clock,
    observer: release['NOOP_OBSERVER'],
  });
  const shard = (id: number, start: string): object => ({
    id,
    start: Buffer.from(start),
    end: Buffer.from(`${start}~`),
    epoch: { generation: 1, confVersion: 9 },
    replicas: [{ replicaId: id + 1, storeId: 4, role: 'voter' }],
  });
  const batch = new release['OverlayBatch'](engine);
  // A removed replica whose state is not yet deleted, and an interrupted snapshot.
  release['putTombstone'](batch, { meta: shard(9_000, 'zy'), replicaId: 9_002 });
  const last = { term: 6, index: 40 };
  const staging = release['putStaging']({ meta: shard(9_100, 'zz'), last, chunks: 1 });
  await engine.write([...batch.operations(), staging]);
  await engine.close();
}

const cluster = await LocalCluster.prepare(4, join(resolve(checkout), 'bin', 'mkv.js'));
if (Number(format) >= 9) cluster.environment['MATRIXKV_MERGE_AFTER'] = '2s';
try {
  await cluster.start('--shard-capacity', '1KiB');
  if (Number(format) >= 6) await restore(cluster.url(0));
  for (let round = 0; round < 4; round += 1) await write(cluster, round);
  const shards = async (): Promise<number> =>
    ((await (await ask(`${cluster.url(0)}/v1/shards`)).json()) as { shards: unknown[] }).shards
      .length;
  await until({ what: 'shards are split', withinMs: 60_000 }, async () =>
    (await shards()) >= 4 ? '' : `${await shards()} shards`,
  );
  // Draining node3 moves its replicas to the other nodes and leaves tombstones.
  const { stores } = (await (await ask(`${cluster.url(0)}/v1/stores`)).json()) as {
    stores: { id: number; name: string; state: string }[];
  };
  const drained = must(
    stores.find(({ name }) => name === 'node3'),
    'node3 is a store',
  ).id;
  await ask(`${cluster.url(0)}/v1/stores/${drained}/drain`, { method: 'POST' });
  await until({ what: 'node3 is drained', withinMs: 120_000 }, async () => {
    const text = await (await ask(`${cluster.url(0)}/v1/stores`)).text();
    return text.includes('"removed"') ? '' : text;
  });
  if (Number(format) >= 4) await changeMembers(cluster);
  if (Number(format) >= 5) {
    await changePolicy(cluster.url(0));
    const policy = JSON.stringify(await policyOf(cluster.url(0)), null, 1);
    writeFileSync(join(cluster.directory, POLICY_FILE), `${policy}\n`);
  }
  await write(cluster, 4);
  if (Number(format) >= 7) await writeAcrossShards(cluster.url(0));
  if (Number(format) >= 14) await checkRange(cluster.url(0));
  if (Number(format) >= 9) await merge(cluster.url(0));
  if (Number(format) >= 8) await writeLifetimes(cluster.url(0), cluster.directory);
  if (Number(format) >= 10) await writeKeyspaces(cluster.url(0));
  if (Number(format) >= 15) await raiseLimits(cluster.url(0));
  if (Number(format) >= 15) await checkTwoRanges(cluster.url(0));
  if (Number(format) >= 16) await writeTenant(cluster.url(0));
  if (Number(format) >= 17) await writeProtected(cluster.url(0));
  if (Number(format) >= 18) await writeLineage(cluster.url(0), cluster.directory);
  const expected = [...(await contentOf(cluster.url(0)))];
  const shardIds = await settledShardIds(cluster.url(0));
  if (Number(format) >= 10) {
    const keyspaces = JSON.stringify(await keyspacesOf(cluster.url(0)), null, 1);
    writeFileSync(join(cluster.directory, KEYSPACES_FILE), `${keyspaces}\n`);
  }
  const sample: Spilled | undefined =
    Number(format) >= 13
      ? await (await ask(`${cluster.url(0)}/v1/keyspaces/sample`)).json()
      : undefined;
  await cluster.killAll();
  for (const node of ['node0', 'node1', 'node2'])
    if (sample !== undefined) await leaveSpilled(join(cluster.directory, node, 'db'), sample);
  if (Number(format) >= 7) {
    for (const node of ['node0', 'node1', 'node2']) {
      await leaveTransactions(join(cluster.directory, node, 'db'), shardIds);
    }
    expected.push(COMMITTED);
  }
  await leaveUnfinished(join(cluster.directory, 'node2', 'db'));
  writeFileSync(join(cluster.directory, EXPECTED_FILE), `${JSON.stringify(expected, null, 1)}\n`);
  for (const file of readdirSync(cluster.directory)) {
    if (/\.log$|\.sock$|^run|lock$/.test(file)) rmSync(join(cluster.directory, file));
  }
  execFileSync('tar', ['-czf', resolve(archive), '-C', cluster.directory, '.']);
} finally {
  await cluster.close();
}
