// Moves data between a keyspace and real etcds, as snapshots and as a member's `db` file.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { callJson } from '../../harness/http-calls.ts';
import { mkv } from '../../harness/local-cluster.ts';
import { createKeyspace, startCluster } from './cluster.ts';
import {
  ALL,
  base64,
  contentOf,
  post,
  putOf,
  RELEASES,
  type Release,
  revisionOf,
  type Server,
  save,
  startEtcd,
} from './real-etcd.ts';

const endpoints = await startCluster();
const source = { url: endpoints[0] ?? '' };
await createKeyspace(endpoints, 'default');

/** Ends with a delete, so that no key has the newest revision. */
async function write(server: Server, { prefix, lease }: { prefix: string; lease: string }) {
  await post(server, 'lease/grant', { ID: lease, TTL: 3600 });
  for (let batch = 0; batch < 40; batch += 1) {
    const key = (at: number) => `${prefix}/${(batch * 70 + at) % 2000}`;
    const success = Array.from({ length: 100 }, (_, at) =>
      putOf(key(at), `${batch}`.repeat(at * 3), at % 9 === 0 ? lease : '0'),
    );
    await post(server, 'kv/txn', { success });
  }
  await post(server, 'kv/txn', { success: [putOf(`${prefix}/large`, 'x'.repeat(1_400_000))] });
  await post(server, 'kv/deleterange', { key: base64('a/3'), range_end: base64('a/4') });
  await post(server, 'kv/deleterange', { key: base64(`${prefix}/5`) });
}

async function statusOf({ etcdutl }: Release, file: string): Promise<{ revision: number }> {
  const args = ['snapshot', 'status', file, '--write-out=json'];
  return JSON.parse((await promisify(execFile)(etcdutl, args)).stdout);
}

const copy = (name: string, file: string) =>
  mkv('keyspace', 'copy', name, '--from', file, '--skip-hash-check', '--endpoint', source.url);
await write(source, { prefix: 'a', lease: '5' });

for (const [version, install] of Object.entries(RELEASES))
  test(`etcd ${version} serves the snapshot of a keyspace, and a keyspace its files`, async (t) => {
    const release = await install();
    let isSaving = true;
    const writer = (async () => {
      while (isSaving) await post(source, 'kv/txn', { success: [putOf('busy', 'v')] });
    })();
    const file = await save(source, `keyspace-${version}.db`).finally(() => {
      isSaving = false;
    });
    await writer;
    const { revision } = await statusOf(release, file);
    const etcd = await startEtcd(t, release, [file]);
    assert.equal(await revisionOf(etcd), revision);
    assert.deepEqual(await contentOf(etcd), await contentOf(source, revision - 1));
    await assert.rejects(post(etcd, 'kv/range', { ...ALL, revision: revision - 1 }), /compacted/);

    // etcd changes the large leaves of the file, and keeps some history.
    await write(etcd, { prefix: 'b', lease: '9007199254740993' });
    await post(etcd, 'kv/compaction', { revision: await revisionOf(etcd), physical: true });
    await write(etcd, { prefix: 'a', lease: '7' });
    const expected = await contentOf(etcd);
    const snapshot = await save(etcd, `etcd-${version}.db`);
    await statusOf(release, snapshot);
    await etcd.stop();
    for (const [kind, path] of Object.entries({ snapshot, member: etcd.db })) {
      const keyspace = `${kind}-${version.replace('.', '')}`;
      const { code, output } = await copy(keyspace, path);
      assert.equal(code, 0, output);
      assert.deepEqual(await contentOf({ ...source, keyspace }), expected);
    }
  });

/** The first response of a watch of all keys that has events, or that ends it. */
async function watchFrom({ url, keyspace }: Server, revision: number) {
  const body = JSON.stringify({ create_request: { ...ALL, start_revision: revision } });
  const headers = keyspace === undefined ? {} : { 'matrixkv-keyspace': keyspace };
  const response = await fetch(`${url}/v3/watch`, { method: 'POST', body, headers });
  let text = '';
  for await (const part of response.body ?? []) {
    text += Buffer.from(part);
    const line = /^.*"(events|canceled)".*\n/m.exec(text)?.[0];
    if (line !== undefined) return JSON.parse(line).result;
  }
  assert.fail(`The watch has ended: ${text}`);
}

test('a watcher that has missed the last delete of a snapshot learns of a compaction', async (t) => {
  await post(source, 'kv/deleterange', { key: base64('a/6') });
  const [file, revision] = [await save(source, 'watched.db'), await revisionOf(source)];
  const etcd = await startEtcd(t, await RELEASES['3.7'](), [file]);
  assert.equal((await copy('watched', file)).code, 0);
  for (const server of [etcd, { ...source, keyspace: 'watched' }]) {
    await post(server, 'kv/txn', { success: [putOf('later', 'v')] });
    assert.ok(Number((await watchFrom(server, revision)).compact_revision) > revision);
  }
  const { events } = await watchFrom(etcd, revision + 1);
  assert.deepEqual(
    events.map(({ kv }: { kv: { key: string } }) => kv.key),
    [base64('later')],
  );
});

test("`--bump-revision` counts from the revision after the keyspace's", async (t) => {
  const release = await RELEASES['3.7']();
  // Only here, because etcd 3.4 loses a lease with a negative id when it starts (etcd#12535).
  await write(source, { prefix: 'c', lease: '-8' });
  const [file, revision] = [await save(source, 'bumped.db'), await revisionOf(source)];
  const etcd = await startEtcd(t, release, [file, '--bump-revision=1000', '--mark-compacted']);
  assert.equal(await revisionOf(etcd), revision + 1001);
  assert.deepEqual(await contentOf(etcd), await contentOf(source));
  await etcd.stop();
  assert.match((await copy('bumped', etcd.db)).output, new RegExp(`revision ${revision + 1001} `));
  assert.deepEqual(await contentOf({ ...source, keyspace: 'bumped' }), await contentOf(source));
});

test('a corrupt snapshot creates no keyspace', async () => {
  const file = await save(source, 'corrupt.db');
  const bytes = await readFile(file);
  await writeFile(file, bytes.fill(1, 500_000, 500_001));
  const { code, output } = await copy('corrupt', file);
  assert.deepEqual([code, /does not match the hash/.test(output)], [2, true], output);
  await assert.rejects(callJson(`${source.url}/v1/keyspaces/corrupt`), /does not exist/);
});
