// Writes the archive of a release for formats.long.test.ts: a local cluster with every kind of
// record on its disks, in which one node has not applied its logs. The arguments are the release's
// data format (docs/compatibility.md), its checkout with its packages, and the archive:
//
//   node test/compatibility/formats/write-release.ts 17 CHECKOUT release-208e9529.tar.zst
//
// Splits and merges depend on timing. If the final check misses a command, run it again.

import { execFile } from 'node:child_process';
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import type { Client } from '../../../src/client/connect.ts';
import { encodeEntries } from '../../../src/lib/backup/api/entries.ts';
import { assert } from '../../../src/lib/kernel/assert.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import type { Engine } from '../../../src/node/core/storage/engine.ts';
import { readShards, readStores, storeIdOf } from '../../harness/cluster-views.ts';
import { LocalCluster } from '../../harness/local-cluster.ts';
import { pause, until } from '../../harness/until.ts';
import { pack } from './archives.ts';
import { requiredKinds } from './command-kinds.ts';
import {
  contentOf,
  EXPECTED_FILE,
  HANDLES_FILE,
  POLICY_FILE,
  policyOf,
  watchAll,
} from './content.ts';
import { createKeyspaces, writeCommands } from './keyspace-commands.ts';
import {
  KEYSPACES_FILE,
  keyspacesOf,
  raiseLimits,
  writeKeyspaces,
  writeTenant,
} from './keyspace-content.ts';
import { writeLineage } from './keyspace-lineage.ts';
import { writeProtected } from './keyspace-users.ts';
import { CURRENT_NODES, LAG_FILES, LAGGING_NODE } from './lag.ts';
import { loadModule } from './release-modules.ts';
import { assertReplay } from './replay.ts';

interface Spilled {
  readonly shardId: number;
  readonly revision: number;
}

const [number = '', checkout = '', archive = ''] = process.argv.slice(2);
const format = Number(number);
const MKV = resolve(checkout, 'bin/mkv.js');
const KEYS = 60;
/** The only key of a shard, which merges after its deletion. */
const EMPTIED = 'key-45-emptied';
const COMMITTED = { key: 'x-committed', value: 'locked', version: 2 ** 48 };
/** The names and paths that differ between the releases. */
const NAMES = {
  tombstone: format === 1 ? 'buryReplica' : 'putTombstone',
  staging: format === 1 ? 'node/store/staging.ts' : 'node/store/replicas/staging.ts',
  transactions: format < 10 ? 'node/shard/kv' : 'node/kv/state/transactions',
};
assert(format >= 1, 'The format has a number');

async function ask(url: string, init: RequestInit = {}): Promise<Response> {
  const response = await fetch(url, init);
  if (!response.ok) throw new Error(`${url}: ${response.status} ${await response.text()}`);
  return response;
}

function post(url: string, body: object): Promise<Response> {
  return ask(url, { method: 'POST', body: JSON.stringify(body) });
}

/** No shard with such a value is small enough to merge. */
function putLarge(url: string, key: string): Promise<Response> {
  return ask(`${url}/v1/kv/${key}`, { method: 'PUT', body: 'x'.repeat(900) });
}

function load(path: string): ReturnType<typeof loadModule> {
  return loadModule(checkout, path);
}

/** Repeats a command of the release's `mkv` until it succeeds. */
async function mkv(cluster: LocalCluster, ...args: readonly string[]): Promise<void> {
  const command = [MKV, '--endpoint', cluster.url(0), ...args];
  await until({ what: `mkv ${args.join(' ')}`, withinMs: 120_000 }, () =>
    promisify(execFile)(process.execPath, command).then(() => '', String),
  );
}

async function openEngine(directory: string): Promise<Engine> {
  const { openStorage } = await load('node/storage/open-storage.ts');
  const { SystemClock } = await load('kernel/clock.ts');
  return await openStorage({ directory, clock: new SystemClock(), observer: NOOP_OBSERVER });
}

async function connect(url: string): Promise<Client> {
  return await (await load('client/connect.ts'))['connect']({ endpoints: [url] });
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
  // Its one key is too large to merge, so the lagging node applies no command of this shard.
  for (const key of ['restored-c', 'restored-d']) await post(`${url}/v1/shards/split`, { key });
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

/** Leaves the only shard with a replica on each of the other nodes. */
async function drain(url: string): Promise<void> {
  await post(`${url}/v1/stores/${await storeIdOf(url, 'node3')}/drain`, {});
  await until({ what: 'node3 is drained', withinMs: 120_000 }, async () => {
    const stores = await readStores(url);
    const isDone = stores.some(({ name, state }) => name === 'node3' && state === 'removed');
    const [first] = await readShards(url);
    const up = stores.filter(({ state }) => state === 'up').map(({ id }) => id);
    const voters = first?.replicas.filter(
      (one) => one.role === 'voter' && up.includes(one.storeId),
    );
    return isDone && voters?.length === 3 ? '' : JSON.stringify({ stores, first });
  });
}

/** Leaves fewer members than `--initial-prophet` lists, and with different ids. */
async function changeMembers(cluster: LocalCluster): Promise<void> {
  await cluster.local('stop', 'node1', '--force');
  rmSync(join(cluster.directory, 'node1'), { recursive: true });
  await mkv(cluster, 'prophet', 'replace', 'node1');
  await cluster.local('start', 'node1');
  await mkv(cluster, 'status');
  await mkv(cluster, 'prophet', 'remove', 'node2', '--force');
  await mkv(cluster, 'status');
}

/** The restart takes the node's leaderships away. */
async function startLag(cluster: LocalCluster): Promise<void> {
  writeFileSync(join(cluster.directory, LAG_FILES.afterResizes), '');
  await cluster.kill(LAGGING_NODE);
  await until({ what: 'the node restarts', withinMs: 60_000 }, async () => {
    const { code, output } = await cluster.local('start', LAGGING_NODE);
    return code === 0 ? '' : output;
  });
  await mkv(cluster, 'status');
}

/** Makes every type of change, so that the Raft log has every command as well as every record. */
async function changePolicy(url: string): Promise<void> {
  const change = async (path: string, body: object): Promise<{ readonly id?: string }> =>
    (await post(`${url}/v1/auth/${path}`, body)).json();
  const remove = (path: string): Promise<Response> =>
    ask(`${url}/v1/auth/${path}`, { method: 'DELETE' });
  const permissions = [
    { type: 'read', prefix: 'key-' },
    { type: 'write', prefix: '/wA=', encoding: 'base64' },
    { type: 'monitor' },
    { type: 'admin' },
    ...(format >= 10 ? [{ type: 'keyspace', name: 'sample' }] : []),
  ];
  for (const role of ['all', 'some', 'deleted'])
    await change(`roles/${role}/grant`, { permissions });
  await change('roles/some/revoke', { permissions: permissions.slice(1) });
  for (const user of ['app', 'system:serviceaccount:shop:app', 'deleted']) {
    await change(`users/${user}/grant`, { roles: ['all', 'some', 'deleted'] });
    await change('tokens', { user, description: `Token of ${user}` });
  }
  await change('users/app/revoke', { roles: ['all'] });
  await remove(`tokens/${(await change('tokens', { user: 'app' })).id}`);
  await remove('users/deleted');
  await remove('roles/deleted');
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
  await using kv = await connect(url);
  await kv.transaction(async (tx) => {
    tx.put('across', `${(await Array.fromAsync(tx.scan({ prefix: 'key-' }))).length} keys`);
    for (let at = 0; at < 1100; at += 1) tx.delete(`z${at}`);
  });
}

/** Concurrent transactions request more than 256 range locks in one shard. They change no key. */
async function lockManyRanges(url: string): Promise<void> {
  await using kv = await connect(url);
  const names = Array.from({ length: 8 }, (_, at) => `key-30/${at}`);
  const scanned = names.map(() => Promise.withResolvers<void>());
  const run = (name: string, index: number): Promise<void> =>
    kv.transaction(
      async (tx) => {
        for (let at = 10; at < 70; at += 1)
          await Array.fromAsync(tx.scan({ prefix: `${name}/${at}/` }));
        tx.delete(name);
        scanned[index]?.resolve();
        await Promise.all(scanned.map(({ promise }) => promise));
      },
      { timeoutMs: 60_000 },
    );
  await Promise.all(names.map(run));
}

/** Ends one lease by a revocation and one by its deadline, and deletes a range. */
async function endKeys(url: string): Promise<void> {
  for (const ttlMs of [86_400_000, 3000]) {
    const { lease } = await (await post(`${url}/v1/leases`, { name: 'b-lease', ttlMs })).json();
    await ask(`${url}/v1/kv/key-30-leased?lease=${lease}`, { method: 'PUT', body: '' });
    if (ttlMs > 3000) await ask(`${url}/v1/leases/${lease}`, { method: 'DELETE' });
  }
  await until({ what: 'the lease expires', withinMs: 60_000 }, async () =>
    (await fetch(`${url}/v1/kv/key-30-leased`)).status === 404 ? '' : 'its key',
  );
  if (format >= 9) await ask(`${url}/v1/range?prefix=key-59`, { method: 'DELETE' });
}

/** Gives the shards clocks, timers, a lease and histories, one of them with an origin. */
async function writeLifetimes(url: string, directory: string): Promise<void> {
  const watch = watchAll(url);
  const token = (await watch.next()).value?.token;
  await watch.return();
  const granted = await post(`${url}/v1/leases`, { name: 'a-lease', ttlMs: 86_400_000 });
  const { lease } = await granted.json();
  await ask(`${url}/v1/kv/with-lease?lease=${lease}`, { method: 'PUT', body: 'leased' });
  await ask(`${url}/v1/kv/with-ttl?ttl=24h`, { method: 'PUT', body: 'expiring' });
  await ask(`${url}/v1/kv/was-expired?ttl=1ms`, { method: 'PUT', body: 'expired' });
  await ask(`${url}/v1/leases/${lease}/renew`, { method: 'POST' });
  if (format >= 12) {
    const writes = [
      { type: 'put', key: 'with-lease', value: 'kept', keepTtl: true },
      { type: 'increment', key: 'counter' },
    ];
    await post(`${url}/v1/batch`, { writes });
    await post(`${url}/v1/touch`, { key: 'with-ttl', ttlMs: 86_400_000 });
  }
  await pause(1000);
  await post(`${url}/v1/shards/split`, { key: 'with-m' });
  writeFileSync(join(directory, HANDLES_FILE), `${JSON.stringify({ lease, token })}\n`);
}

/** A shard merges into a watched one: with a key that has a TTL, or emptied by a range delete. */
async function merge(url: string): Promise<void> {
  const movesKeys = format >= 11;
  if (movesKeys) await ask(`${url}/v1/kv/merged-ttl?ttl=24h`, { method: 'PUT', body: 'moved' });
  for (const key of ['merged', 'more']) {
    await ask(`${url}/v1/kv/${key}`, { method: 'PUT', body: key });
    await post(`${url}/v1/shards/split`, { key });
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
  const { OverlayBatch } = await load('node/storage/overlay-batch.ts');
  const { Records } = await load('node/etcd/state/records.ts');
  const { Revisions } = await load('node/etcd/state/revisions.ts');
  const engine = await openEngine(directory);
  const [batch, records] = [new OverlayBatch(engine), new Records(shardId)];
  const tombstone = { key: 'leased', createRevision: 0, version: 0, lease: 0n, valueBytes: 0 };
  new Revisions(records).add({ ...tombstone, revision: revision + 1, subRevision: 0 }, utf8(''));
  records.spill(batch);
  await engine.write(batch.operations());
  await engine.close();
}

/** Two transactions hold locks in the last shard. The first shard has committed one of them. */
async function leaveTransactions(directory: string, shardIds: readonly number[]): Promise<void> {
  const { OverlayBatch } = await load('node/storage/overlay-batch.ts');
  const { TransactionRecords, LOCKS, COMMITS } = await load(
    `${NAMES.transactions}/transaction-records.ts`,
  );
  const engine = await openEngine(directory);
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
    const starts = format >= 15 ? [name, `y${name}`] : [name];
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
  const { OverlayBatch } = await load('node/storage/overlay-batch.ts');
  const { [NAMES.tombstone]: putTombstone } = await load('node/shard/shard-records.ts');
  const { putStaging } = await load(NAMES.staging);
  const engine = await openEngine(directory);
  const shard = (id: number, start: string): object => ({
    id,
    start: Buffer.from(start),
    end: Buffer.from(`${start}~`),
    epoch: { generation: 1, confVersion: 9 },
    replicas: [{ replicaId: id + 1, storeId: 4, role: 'voter' }],
  });
  const batch = new OverlayBatch(engine);
  // A removed replica whose state is not yet deleted, and an interrupted snapshot.
  putTombstone(batch, { meta: shard(9_000, 'zy'), replicaId: 9_002 });
  const last = { term: 6, index: 40 };
  const staging = putStaging({ meta: shard(9_100, 'zz'), last, chunks: 1 });
  await engine.write([...batch.operations(), staging]);
  await engine.close();
}

/** The deleted keys of a keyspace would make up most of the archive. */
async function compactHistories(directory: string): Promise<void> {
  const engine = await openEngine(directory);
  await engine.compact({ start: Uint8Array.of(0x13), end: Uint8Array.of(0x14) });
  await engine.close();
}

/** The lagging node follows the splits and merges, and so gets a replica of each shard. */
async function writeShards(cluster: LocalCluster): Promise<void> {
  const url = cluster.url(0);
  if (format >= 6) await restore(url);
  for (let round = 0; round < 4; round += 1) await write(cluster, round);
  await until({ what: 'shards are split', withinMs: 60_000 }, async () => {
    const { length } = await readShards(url);
    return length >= 4 ? '' : `${length} shards`;
  });
  if (format >= 5) {
    await changePolicy(url);
    const policy = JSON.stringify(await policyOf(url), null, 1);
    writeFileSync(join(cluster.directory, POLICY_FILE), `${policy}\n`);
  }
  if (format >= 9) {
    await merge(url);
    await putLarge(url, EMPTIED);
    for (const key of [EMPTIED, `${EMPTIED}~`]) await post(`${url}/v1/shards/split`, { key });
  }
  if (format >= 10) await writeKeyspaces(url);
  if (format >= 15) await raiseLimits(url);
  if (format >= 16) await writeTenant(url);
  if (format >= 17) await writeProtected(url);
  if (format >= 18) await writeLineage(url, cluster.directory);
  if (format >= 10) await createKeyspaces(url);
  await settledShardIds(url);
}

/** The lagging node applies none of these commands. */
async function writeUnapplied(cluster: LocalCluster): Promise<void> {
  const url = cluster.url(0);
  writeFileSync(join(cluster.directory, LAG_FILES.all), '');
  if (format >= 9) await ask(`${url}/v1/kv/${EMPTIED}`, { method: 'DELETE' });
  if (format >= 14) await lockManyRanges(url);
  if (format >= 8) await endKeys(url);
  if (format >= 7) await writeAcrossShards(url);
  if (format >= 14) await checkRange(url);
  await write(cluster, 4);
  // Without manual splits, only the size of a shard causes one.
  for (const key of ['key-15-a', 'key-15-b']) await putLarge(url, key);
  if (format >= 10) await writeCommands(url, format);
  if (format >= 8) await writeLifetimes(url, cluster.directory);
}

const cluster = await LocalCluster.prepare(4, MKV);
Object.assign(cluster.environment, {
  NODE_OPTIONS: `--import=${import.meta.resolve('./delay-apply.ts')}`,
  ...(format >= 9 && { MATRIXKV_MERGE_AFTER: '2s' }),
});
try {
  await cluster.start('--shard-capacity', '1KiB');
  const url = cluster.url(0);
  const database = (node: string): string => join(cluster.directory, node, 'db');
  if (format >= 4) await changeMembers(cluster);
  await drain(url);
  await startLag(cluster);
  await writeShards(cluster);
  await writeUnapplied(cluster);
  const expected = [...(await contentOf(url))];
  if (format >= 10) {
    const keyspaces = JSON.stringify(await keyspacesOf(url), null, 1);
    writeFileSync(join(cluster.directory, KEYSPACES_FILE), `${keyspaces}\n`);
  }
  const sample: Spilled | undefined =
    format >= 13 ? await (await ask(`${url}/v1/keyspaces/sample`)).json() : undefined;
  const shardIds = await settledShardIds(url);
  await cluster.killAll();
  if (format >= 10) for (const node of CURRENT_NODES) await compactHistories(database(node));
  // No log entry leads to these records, so all replicas need them for equal hashes.
  for (const node of [...CURRENT_NODES, LAGGING_NODE]) {
    if (sample !== undefined) await leaveSpilled(database(node), sample);
    if (format >= 7) await leaveTransactions(database(node), shardIds);
  }
  if (format >= 7) expected.push(COMMITTED);
  await leaveUnfinished(database('node2'));
  writeFileSync(join(cluster.directory, EXPECTED_FILE), `${JSON.stringify(expected, null, 1)}\n`);
  for (const file of readdirSync(cluster.directory)) {
    if (/\.log$|\.sock$|^run|^lag|lock$/.test(file)) rmSync(join(cluster.directory, file));
  }
  pack(cluster.directory, archive);
} finally {
  await cluster.close();
}
await assertReplay(archive, requiredKinds(format));
