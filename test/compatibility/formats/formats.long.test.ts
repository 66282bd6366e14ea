// The data of each release opens whole. `write-release.ts` wrote it with that release, and left one
// node behind, whose logs today's code must apply with the same result.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { LocalCluster, mkv } from '../../harness/local-cluster.ts';
import { listMembers, untilVoters } from '../../harness/prophet-members.ts';
import { until } from '../../harness/until.ts';
import { unpack } from './archives.ts';
import { requiredKinds } from './command-kinds.ts';
import {
  contentOf,
  EXPECTED_FILE,
  HANDLES_FILE,
  POLICY_FILE,
  policyOf,
  watchAll,
} from './content.ts';
import { assertEqualHashes, recordHashes } from './hashes.ts';
import { LARGE } from './keyspace-commands.ts';
import {
  etcdOf,
  KEYSPACES_FILE,
  keyspacesOf,
  LEASE_ID,
  putMany,
  send,
  UNFINISHED,
} from './keyspace-content.ts';
import { assertLineage } from './keyspace-lineage.ts';
import { assertProtected } from './keyspace-users.ts';
import { assertReplay } from './replay.ts';

/** `lacks` is a command that only the two archives before have unapplied. */
const RELEASES = [
  { archive: 'release-8e96c9e.tar.zst', format: 1 },
  { archive: 'release-eb52e34.tar.zst', format: 3 },
  { archive: 'release-b43923c7.tar.zst', format: 9 },
  { archive: 'release-c3fd86d8.tar.zst', format: 12 },
  { archive: 'release-272e17ff.tar.zst', format: 14, lacks: 'merge' },
  { archive: 'release-208e9529.tar.zst', format: 17, lacks: 'merge' },
];
/** Idle clusters of formats that no release has. Only the first has an identity of format 2. */
const UNRELEASED = [
  { archive: 'format-2.tar.gz', format: 2 },
  { archive: 'format-18.tar.gz', format: 18 },
];
const TALLY = join('node0', 'db', 'TALLY');

async function start(cluster: LocalCluster): Promise<void> {
  const expected = JSON.parse(readFileSync(join(cluster.directory, EXPECTED_FILE), 'utf8'));
  assert.ok(expected.length > 50, `Only ${expected.length} keys were written`);
  recordHashes(cluster);
  await cluster.start();
  for (const node of [0, 1, 2]) assert.deepEqual(await contentOf(cluster.url(node)), expected);
  const key = `${cluster.url(1)}/v1/kv/new`;
  assert.equal((await fetch(key, { method: 'PUT', body: 'value' })).status, 201);
  // What was left unfinished is cleaned up, and every shard has its replicas.
  await until({ what: 'the cluster is healthy', withinMs: 60_000 }, async () => {
    const { code, output } = await mkv('--endpoint', cluster.url(0), 'status');
    return code === 0 ? '' : output;
  });
}

/** The nodes are still configured with three founders: node1 was replaced, and node2 removed. */
async function assertChangedMembers(cluster: LocalCluster): Promise<void> {
  await untilVoters(cluster, [0, 1]);
  const hasFounderId = (await listMembers(cluster)).map(({ id = 0 }) => id <= 3);
  assert.deepEqual(hasFounderId, [true, false]);
}

/** Earlier formats have no policy, and accept one once their cluster version is raised. */
async function assertPolicy(cluster: LocalCluster, format: number): Promise<void> {
  if (format >= 5) {
    const expected = JSON.parse(readFileSync(join(cluster.directory, POLICY_FILE), 'utf8'));
    assert.equal(expected.tokens.length, 3);
    assert.deepEqual(await policyOf(cluster.url(0)), expected);
  }
  const init = { method: 'POST', body: '{"roles":[]}' };
  const revision = format >= 5 ? 17 : 1;
  await until({ what: 'the policy accepts a change', withinMs: 60_000 }, async () => {
    const text = await (await fetch(`${cluster.url(0)}/v1/auth/users/new/grant`, init)).text();
    return JSON.parse(text).revision === revision ? '' : text;
  });
}

async function assertLeaseAndHistory(cluster: LocalCluster, format: number): Promise<void> {
  const { lease, token } = JSON.parse(readFileSync(join(cluster.directory, HANDLES_FILE), 'utf8'));
  const url = cluster.url(0);
  assert.equal((await fetch(`${url}/v1/leases/${lease}`, { method: 'DELETE' })).status, 204);
  const wanted = [
    'new',
    'was-expired',
    format >= 12 ? 'was-expired (expired)' : 'was-expired',
    'with-lease',
    'with-lease',
    'with-ttl',
    'x-committed',
    ...(format >= 12 ? ['counter', 'with-lease', 'with-ttl'] : []),
  ];
  const changed: string[] = [];
  for await (const { events } of watchAll(url, token)) {
    changed.push(...events.map(({ key, expired }) => (expired ? `${key} (expired)` : key)));
    if (changed.length >= wanted.length) break;
  }
  assert.deepEqual(changed.sort(), wanted.sort());
}

async function assertKeyspaces(cluster: LocalCluster, format: number): Promise<void> {
  const url = cluster.url(0);
  const expected = JSON.parse(readFileSync(join(cluster.directory, KEYSPACES_FILE), 'utf8'));
  assert.ok(expected.length >= (format >= 17 ? 5 : 3));
  // The writer can read these sizes before the last trim. The replay compares the records.
  const large = expected.find(({ status }: { status: { name: string } }) => status.name === LARGE);
  for (const field of ['sizeBytes', 'indexBytes']) delete large?.status[field];
  // A later release may add fields to the status.
  const statusless = (all: object[]) => all.map((one) => ({ ...one, status: undefined }));
  const found = await keyspacesOf(url);
  assert.partialDeepStrictEqual(found, expected);
  assert.deepEqual(statusless(found), statusless(expected));
  assert.match((await mkv('--endpoint', url, 'role', 'list')).output, /^all .*keyspace sample$/m);
  const etcd = etcdOf(url, 'sample');
  const { compactedRevision, revision } = expected[1].status;
  const compacted = { key: btoa('a'), revision: compactedRevision - 1 };
  await assert.rejects(etcd('kv/range', compacted), /has been compacted/);
  await etcd('lease/revoke', { ID: LEASE_ID });
  const { header, kvs } = await etcd('kv/range', { key: btoa('leased') });
  assert.deepEqual([header.revision, kvs], [String(revision + 1), undefined]);
  const created = await send(`${url}/v1/keyspaces`, { body: '{"name":"deleted"}' });
  assert.ok((await created.json()).compactedRevision > 2);
  if (format < 16) return;
  await send(`${url}/v1/keyspaces/tenant/open?source=${UNFINISHED}`, {});
  const replaced = await etcdOf(url, 'tenant')('kv/range', { key: btoa('a') });
  assert.equal(atob(replaced.kvs[0].value), UNFINISHED);
}

for (const { archive, format, lacks } of RELEASES) {
  const kinds = requiredKinds(format).filter((kind) => kind !== lacks);
  test(`the lagging node of ${archive} reaches the records of the others`, () =>
    assertReplay(join(import.meta.dirname, archive), kinds));
}

for (const { archive, format } of [...RELEASES, ...UNRELEASED]) {
  test(`the cluster of ${archive} starts with the same content and equal replicas`, async () => {
    const cluster = await LocalCluster.prepare();
    try {
      unpack(join(import.meta.dirname, archive), cluster.directory);
      const tally = format === 1 ? readFileSync(join(cluster.directory, TALLY)) : undefined;
      await start(cluster);
      if (format >= 4) await assertChangedMembers(cluster);
      await assertPolicy(cluster, format);
      const restore = format >= 6 ? { state: 'restored', backupId: 'sample' } : { state: 'in-use' };
      assert.deepEqual(await (await fetch(`${cluster.url(0)}/v1/restore`)).json(), restore);
      if (format >= 8) await assertLeaseAndHistory(cluster, format);
      if (format >= 10) await assertKeyspaces(cluster, format);
      if (format >= 17) await assertProtected(cluster.url(0));
      if (format >= 18) await assertLineage(cluster.url(0), cluster.directory);
      if (format >= 15) await putMany(cluster.url(0));
      if (format >= 14) {
        // The key is in the last range that an unfinished transaction had locked.
        const key = format >= 15 ? 'yx-undecided-2' : 'x-undecided-2';
        const put = await fetch(`${cluster.url(0)}/v1/kv/${key}`, { method: 'PUT', body: '' });
        assert.equal(put.status, 201);
      }
      await assertEqualHashes(cluster);
      if (tally === undefined) return;
      // A program of format 1 compares it with the database before it sees that it must refuse.
      assert.deepEqual(readFileSync(join(cluster.directory, TALLY)), tally);
    } finally {
      await cluster.close();
    }
  });
}
