// `mkv backup` and `mkv restore` against real nodes, a directory and SeaweedFS. The tests share
// their clusters and run in order. Those of S3 come last, because SeaweedFS is slow to start.

import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { globSync } from 'node:fs';
import { cp, readFile, rm, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { Result } from '../../../src/cli/testing/run-mkv.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { TestAuthority, writeTlsDirectory } from '../../../src/lib/tls/testing/test-authority.ts';
import type { Started } from '../../harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { until } from '../../harness/until.ts';
import { type ClusterOptions, RealCluster, WITHIN_MS } from './real-cluster.ts';
import { describeS3Store } from './s3-store-suite.ts';
import { BUCKET, READER, Seaweed, SKIP_WITHOUT_SEAWEED } from './seaweed.ts';
import { Tripwire } from './tripwire.ts';

/** More than a restore loads at a time. */
const SHARDS = 12;
const SHARD_BYTES = 400_000;
const KEYS_PER_SHARD = 10;

const root = await makeDirectory();
const location = join(root, 'my backups');
const authority = await TestAuthority.create();
const clusters: RealCluster[] = [];
const seaweedStart = SKIP_WITHOUT_SEAWEED ? undefined : startSeaweed();
/** The cluster that has the data: first the original, then its restored copy. */
let live: RealCluster;
let backup: Record<string, unknown>;
let backedUp: Map<string, string>;
let token: string;
let versionAfterBackup: number;

async function startSeaweed(): Promise<Seaweed> {
  const directory = join(root, 's3-tls');
  await writeTlsDirectory(directory, await authority.issue('s3:server', { hosts: ['127.0.0.1'] }));
  const tls = { certFile: join(directory, 'tls.crt'), keyFile: join(directory, 'tls.key') };
  return await Seaweed.start({ tls });
}

async function startCluster(
  options: Omit<ClusterOptions, 'root' | 'authority'>,
): Promise<RealCluster> {
  const cluster = await RealCluster.start({ root, authority, ...options });
  clusters.push(cluster);
  return cluster;
}

function assertFails({ code, notes }: Result, expected: { code: number; notes: RegExp }): void {
  assert.match(notes, expected.notes);
  assert.equal(code, expected.code, notes);
}

async function assertServesNothing(cluster: RealCluster): Promise<void> {
  for (const args of [['get', 'a/0'], ['scan'], ['set', 'z', 'value']]) {
    assertFails(await cluster.mkv(args), { code: 3, notes: /restore/ });
  }
}

async function assertHasBackedUpData(cluster: RealCluster): Promise<void> {
  const content = await cluster.content();
  assert.deepEqual([...content.keys()], [...backedUp.keys()]);
  for (const [key, value] of content) assert.ok(value === backedUp.get(key), `${key} differs`);
}

/** Fails at once if the process exits first. */
async function whileRunning(process: Started, event: Promise<unknown>): Promise<void> {
  await Promise.race([event, process.ended]);
  assert.ok(process.isRunning(), process.output());
}

before(async () => {
  live = await startCluster({ id: 'old', nodes: 2 });
  await using kv = await live.connect();
  for (const letter of 'abcdefghijklmnopqrstuvwxyz'.slice(0, SHARDS)) {
    if (letter !== 'a') await live.json(['shards', 'split', letter]);
    const keys = Array.from({ length: KEYS_PER_SHARD }, (_, index) => `${letter}/${index}`);
    await Promise.all(keys.map((key) => kv.put(key, randomBytes(SHARD_BYTES / KEYS_PER_SHARD))));
  }
  await kv.put(Uint8Array.of(0xff, 0x00), '');
  await live.json(['role', 'grant', 'editor', '--read', 'a/1', '--write', 'a/']);
  await live.json(['user', 'add', 'alice', '--role', 'editor']);
  token = (await live.mkv(['token', 'create', 'alice'])).out.trim();
  backedUp = await live.content();
});

after(async () => {
  await Promise.all(clusters.map(({ nodes }) => nodes.close()));
  await (await seaweedStart)?.close();
  await removeDirectory(root);
});

describe('backup to a directory', () => {
  test('create needs the permission admin', async () => {
    const result = await live.mkv(['backup', 'create', location], { MKV_TOKEN: token });
    assertFails(result, { code: 8, notes: /admin/ });
  });

  test('Ctrl-C releases the snapshot and leaves no backup', async (t) => {
    const openSnapshots = (): Promise<number> => live.metric('matrixkv_backup_open_snapshots');
    const mkv = live.spawnMkv(['backup', 'create', location, '--rate', '10kB']);
    t.after(() => mkv.signal('SIGKILL'));
    await until({ what: 'the backup reads', withinMs: WITHIN_MS }, async () =>
      (await live.metric('matrixkv_backup_read_bytes_total')) > 0 ? '' : `a read ${mkv.output()}`,
    );
    assert.ok((await openSnapshots()) > 0, mkv.output());
    mkv.signal('SIGINT');
    assert.equal((await mkv.ended).code, 5);
    assert.match(mkv.output(), /Interrupted .* Run the same command again/);
    assert.equal(await openSnapshots(), 0);
    assert.deepEqual(await live.json(['backup', 'list', location]), {
      backups: [],
      unreadable: [],
    });
  });

  test('a second backup uploads nothing, and --keep prunes the first', async () => {
    const first = await live.json(['backup', 'create', location, '--keep=1']);
    assert.equal(first['keys'], backedUp.size);
    const file = join(root, 'result.json');
    backup = await live.json([
      'backup',
      'create',
      `${location}/`,
      '--keep=1',
      '--result-file',
      file,
    ]);
    assert.partialDeepStrictEqual(backup, {
      uploadedChunks: 0,
      pruned: { kept: [backup['name']], deleted: [first['name']] },
    });
    const { name, backupId, takenAt, keys, sizeBytes, uploadedBytes, pauseMs } = backup;
    const expected = { name, backupId, takenAt, keys, sizeBytes, uploadedBytes, pauseMs };
    assert.deepEqual(JSON.parse(await readFile(file, 'utf8')), {
      ...expected,
      oldestTakenAt: takenAt,
    });
    const { out } = await live.mkv(['backup', 'list', location]);
    assert.match(out, /^NAME .*\n\S+ +\S+Z +old +121 +4\.6 MiB .* no +cluster\n$/);
    assert.match((await live.mkv(['backup', 'verify', location])).out, /is intact: 121 keys/);
  });
});

describe('restore into the live cluster', () => {
  const restoreA = ['restore', location, '--prefix', 'a/'];

  test('a complete restore is rejected', async () => {
    const result = await live.mkv(['restore', location]);
    assertFails(result, { code: 1, notes: /already been written to.*--prefix/ });
  });

  test('--prefix writes nothing if a chunk that it needs is corrupt', async () => {
    await using kv = await live.connect();
    for (const key of ['a/1', 'a/2', 'b/1']) await kv.delete(key);
    for (const key of ['a/3', 'a/new']) await kv.put(key, 'changed');
    const copy = await damagedCopy((files) => flipByte(files.chunks.at(-1)));
    const result = await live.mkv(['restore', copy, '--prefix', '']);
    assertFails(result, { code: 5, notes: /is corrupt/ });
    assert.equal(await kv.get('a/1'), undefined);
  });

  test('--prefix keeps existing keys, and needs only the permissions for that prefix', async () => {
    await using kv = await live.connect();
    const result = await live.json(restoreA, { MKV_TOKEN: token });
    assert.partialDeepStrictEqual(result, { written: 2, kept: KEYS_PER_SHARD - 2 });
    assert.equal((await kv.get('a/3'))?.text, 'changed');
    assert.equal(await kv.get('b/1'), undefined);
    const denied = await live.mkv(['restore', location, '--prefix', 'b/'], { MKV_TOKEN: token });
    assertFails(denied, { code: 8, notes: /alice/ });
  });

  test('--overwrite replaces existing keys, and deletes none', async () => {
    await using kv = await live.connect();
    const { out } = await live.mkv([...restoreA, '--overwrite']);
    assert.match(out, /wrote 10 keys, kept 0 existing keys/);
    assert.equal((await kv.delete('a/new')).existed, true);
    await live.json(['restore', location, '--prefix', 'b/1']);
    await assertHasBackedUpData(live);
    versionAfterBackup = (await kv.put('a/0', 'lost')).version;
  });

  test('a prefix that the backup lacks is reported', async () => {
    const result = await live.mkv(['restore', location, '--prefix', 'nothing']);
    assertFails(result, { code: 1, notes: /no key that starts with "nothing".*--backup/ });
  });
});

describe('restore into a new cluster', () => {
  let old: RealCluster;

  // The new node takes the addresses of the old node0, which the old node1 keeps dialing.
  before(async () => {
    old = live;
    await old.nodes.kill(0);
    live = await startCluster({ id: 'new', port: old.port, flags: ['--await-restore'] });
  });

  const damages: [string, RegExp, (files: BackupFiles) => Promise<void>][] = [
    ['a missing chunk', /is missing/, ({ chunks }) => rm(chunks[0] ?? '')],
    ['../ in a name', /backups\/.* is corrupt: (?!.*hash)/, nameChunkOutside],
    ['a flipped byte', /chunks\/.* is corrupt/, ({ chunks }) => flipByte(chunks[0])],
    ['swapped chunks', /chunks\/.* is corrupt/, swapChunks],
  ];
  for (const [name, notes, damage] of damages) {
    test(`verify and restore stop at ${name}, and the cluster serves nothing`, async () => {
      const copy = await damagedCopy(damage);
      assertFails(await live.mkv(['backup', 'verify', copy]), { code: 5, notes });
      const all = await live.mkv(['backup', 'verify', copy, '--all']);
      assertFails(all, { code: 5, notes: /1 of 1 backup cannot be restored/ });
      assertFails(await live.mkv(['restore', copy]), { code: 5, notes });
      await assertServesNothing(live);
    });
  }

  test('an intact copy completes the restore, once', async () => {
    assert.partialDeepStrictEqual(await live.json(['restore', location]), { outcome: 'resumed' });
    await assertHasBackedUpData(live);
    assertFails(await live.mkv(['restore', location]), { code: 1, notes: /already been restored/ });
  });

  test('--skip-if-restored accepts the finished restore, although a newer backup exists', async () => {
    await live.json(['backup', 'create', location]);
    const result = await live.json(['restore', location, '--skip-if-restored']);
    assert.partialDeepStrictEqual(result, { outcome: 'already-restored', name: backup['name'] });
  });

  test('users, roles and tokens work', async () => {
    const alice = { MKV_TOKEN: token };
    assert.partialDeepStrictEqual(await live.json(['whoami'], alice), { roles: ['editor'] });
    assert.equal((await live.mkv(['get', 'a/1'], alice)).code, 0);
    assertFails(await live.mkv(['get', 'b/1'], alice), { code: 8, notes: /alice/ });
  });

  test('--prefix asks for a backup if the user may not read the id of the cluster', async () => {
    const result = await live.mkv(['restore', location, '--prefix', 'a/'], { MKV_TOKEN: token });
    assertFails(result, { code: 2, notes: /several clusters: choose one with --backup/ });
  });

  test('a version from after the backup matches no key', async () => {
    await using kv = await live.connect();
    for await (const { version } of kv.scan()) assert.ok(version > versionAfterBackup);
    const result = await live.mkv(['set', 'a/0', 'x', '--if-version', `${versionAfterBackup}`]);
    assert.equal(result.code, 1, result.notes);
  });

  test('a certificate of the old cluster is rejected, although the authority is the same', async () => {
    const result = await live.mkv(['get', 'a/1', '--tls-dir', old.adminDirectory]);
    assertFails(result, { code: 8, notes: /cluster/ });
  });

  test('a node of the old cluster cannot join', async () => {
    await until({ what: 'the old node is rejected', withinMs: WITHIN_MS }, () =>
      /matrixkv:\/\/new\/node/.test(old.nodes.output(1)) ? '' : old.nodes.output(1).slice(-1_000),
    );
    assert.equal((await live.json<unknown[]>(['stores'])).length, 1);
    await assertHasBackedUpData(live);
    await old.nodes.kill(1);
  });
});

describe('S3', { skip: SKIP_WITHOUT_SEAWEED }, () => {
  const bucket = `s3://${BUCKET}/my cluster/`;
  const keyFile = join(root, 'backup.key');
  let seaweed: Seaweed;
  let wire: Tripwire;
  let variables: Record<string, string>;
  let target: RealCluster;

  before(async () => {
    target = await startCluster({ id: 'third' });
    seaweed = await must(seaweedStart, 'SeaweedFS was started');
    wire = await Tripwire.start(seaweed.endpoint);
    variables = { ...seaweed.environment, AWS_ENDPOINT_URL: wire.url };
    await writeFile(keyFile, `${randomBytes(32).toString('base64')}\n`);
  });
  after(() => wire.close());

  /** Kills and restarts SeaweedFS in the middle of a body that `mkv` transfers. */
  async function survivesRestart(mkv: Started, stopped: Promise<void>): Promise<void> {
    await whileRunning(mkv, stopped);
    await seaweed.kill();
    wire.reset();
    seaweed.restart();
    assert.equal((await mkv.ended).code, 0, mkv.output());
    assert.match(mkv.output(), /Warning: Cannot use s3:.*Retrying/);
  }

  describeS3Store(() => seaweed, authority.cert);

  test('an encrypted backup survives a restart of the server', async () => {
    const stopped = wire.stopAfter(SHARD_BYTES * 5.5, 'upload');
    const mkv = live.spawnMkv(['backup', 'create', bucket, '--key-file', keyFile], variables);
    await survivesRestart(mkv, stopped);
    assert.match(mkv.output(), /Created backup \S+ in s3:\/\/backups\/my cluster: 121 keys/);
  });

  test('verify needs the key, but only read access', async () => {
    const { accessKeyId, secretAccessKey } = READER;
    const reader = {
      ...variables,
      AWS_ACCESS_KEY_ID: accessKeyId,
      AWS_SECRET_ACCESS_KEY: secretAccessKey,
    };
    const verify = ['backup', 'verify', bucket];
    await live.json([...verify, '--key-file', keyFile], reader);
    assertFails(await live.mkv(verify, reader), { code: 2, notes: /encrypted.*--key-file/ });
    const create = await live.mkv(['backup', 'create', bucket, '--key-file', keyFile], reader);
    assertFails(create, { code: 8, notes: /allow s3:PutObject\.$/ });
  });

  test('a killed restore resumes, and survives a restart of the server', async (t) => {
    const restore = ['restore', bucket, '--key-file', keyFile];
    const toNode = await Tripwire.start(target.url());
    t.after(() => toNode.close());
    const nearlyLoaded = toNode.stopAfter(SHARD_BYTES * (SHARDS - 1.5), 'upload');
    const killed = target.spawnMkv([...restore, '--endpoint', toNode.url], variables);
    await whileRunning(killed, nearlyLoaded);
    killed.signal('SIGKILL');
    await killed.ended;
    await assertServesNothing(target);

    const stopped = wire.stopAfter(SHARD_BYTES / 2, 'download');
    const resumed = target.spawnMkv([...restore, '-o', 'json'], variables);
    await survivesRestart(resumed, stopped);
    assert.match(resumed.output(), /"outcome": "resumed"/);
    assert.match(resumed.output(), /"skippedChunks": [1-9]/);
    await assertHasBackedUpData(target);
  });
});

test('a new cluster with the id of the old one is rejected', async () => {
  const cluster = await RealCluster.start({ id: 'old', root: join(root, 'again'), authority });
  clusters.push(cluster);
  const result = await cluster.mkv(['restore', location, '--backup', `${backup['name']}`]);
  assertFails(result, { code: 1, notes: /an old node could join.*another --cluster-id/ });
});

interface BackupFiles {
  readonly manifest: string;
  /** In key order. */
  readonly chunks: readonly string[];
}

async function damagedCopy(damage: (files: BackupFiles) => Promise<void>): Promise<string> {
  const copy = join(root, 'damaged');
  await rm(copy, { recursive: true, force: true });
  await cp(location, copy, { recursive: true });
  const manifest = join(copy, 'backups', `${backup['name']}.json`);
  const paths = globSync(join(copy, 'chunks/*/*'));
  const text = await readFile(manifest, 'utf8');
  const position = (path: string): number => text.indexOf(basename(path));
  const chunks = paths.filter((path) => position(path) >= 0);
  await damage({ manifest, chunks: chunks.sort((a, b) => position(a) - position(b)) });
  return copy;
}

async function flipByte(path = ''): Promise<void> {
  const bytes = await readFile(path);
  const middle = bytes.length >> 1;
  bytes.writeUInt8(bytes.readUInt8(middle) ^ 1, middle);
  await writeFile(path, bytes);
}

async function swapChunks({ chunks: [first = '', second = ''] }: BackupFiles): Promise<void> {
  const bytes = await readFile(first);
  await cp(second, first);
  await writeFile(second, bytes);
}

/** The manifest has a valid hash, and the name leads to an intact copy of the chunk. */
async function nameChunkOutside({ manifest, chunks: [chunk = ''] }: BackupFiles): Promise<void> {
  const outside = join(root, 'outside');
  await cp(chunk, outside);
  const text = (await readFile(manifest, 'utf8')).replace(basename(chunk), '../outside');
  const rest = text.slice(text.indexOf('\n') + 1);
  await writeFile(manifest, `{"id":"${createHash('sha256').update(rest).digest('hex')}",\n${rest}`);
}
