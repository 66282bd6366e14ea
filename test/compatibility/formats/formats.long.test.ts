// Data of each format opens whole. `write-format.ts` wrote it with the release that brought the
// format.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { LocalCluster, mkv } from '../../harness/local-cluster.ts';
import { listMembers, untilVoters } from '../../harness/prophet-members.ts';
import { until } from '../../harness/until.ts';
import {
  contentOf,
  EXPECTED_FILE,
  HANDLES_FILE,
  POLICY_FILE,
  policyOf,
  watchAll,
} from './content.ts';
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

const TALLY = join('node0', 'db', 'TALLY');

async function startOn(cluster: LocalCluster, archive: string): Promise<void> {
  mkdirSync(cluster.directory);
  execFileSync('tar', ['-xzf', join(import.meta.dirname, archive), '-C', cluster.directory]);
  const expected = JSON.parse(readFileSync(join(cluster.directory, EXPECTED_FILE), 'utf8'));
  assert.ok(expected.length > 50, `Only ${expected.length} keys were written`);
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
    assert.equal(expected.tokens.length, format >= 6 ? 3 : 2);
    assert.deepEqual(await policyOf(cluster.url(0)), expected);
  }
  const init = { method: 'POST', body: '{"roles":[]}' };
  const revision = format >= 6 ? 17 : ({ 5: 16 }[format] ?? 1);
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
  assert.equal(expected.length, 2 + [16, 17, 18].filter((since) => format >= since).length);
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

for (const format of [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18]) {
  test(`a cluster of format ${format} starts with all keys, values and versions`, async () => {
    const cluster = await LocalCluster.prepare();
    try {
      await startOn(cluster, `format-${format}.tar.gz`);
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
      if (format > 1) return;
      // A program of format 1 compares it with the database before it sees that it must refuse.
      const archive = join(import.meta.dirname, 'format-1.tar.gz');
      const before = execFileSync('tar', ['-xzOf', archive, `./${TALLY}`]);
      assert.deepEqual(readFileSync(join(cluster.directory, TALLY)), before);
    } finally {
      await cluster.close();
    }
  });
}
