// `mkv keyspace copy --prefix` takes one customer out of a real etcd that has several.

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { MkvNode } from '../../harness/mkv-node.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { pause } from '../../harness/until.ts';
import {
  base64,
  contentOf,
  post,
  putOf,
  RELEASES,
  revisionOf,
  save,
  startEtcd,
} from './real-etcd.ts';

const [node, directory] = await Promise.all([MkvNode.start(), makeDirectory()]);
after(() => Promise.all([node.close(), removeDirectory(directory)]));

for (const [version, install] of Object.entries(RELEASES))
  test(`a customer leaves an etcd ${version} with only its own keys and leases`, async (t) => {
    const etcd = await startEtcd(t, await install());
    const put = (key: string, lease = '0') =>
      post(etcd, 'kv/txn', { success: [putOf(key, key, lease)] });
    for (const ID of [1, 2, 3]) await post(etcd, 'lease/grant', { ID, TTL: 3600 });
    await put('/a/held', '1');
    for (const key of ['/a/', '/a/pod']) await put(key);
    const own = await contentOf(etcd);
    const wanted = { kvs: own.kvs, leases: own.leases.slice(0, 1) };
    for (const key of ['/a', '/a0', '/ab/pod', '/b/pod']) await put(key, '2');
    for (const name of ['root', 'a']) {
      await post(etcd, 'auth/user/add', { name, password: 'secret' });
      await post(etcd, 'auth/role/add', { name });
      await post(etcd, 'auth/user/grant', { user: name, role: name });
    }
    const perm = { permType: 'READ', key: base64('/a/'), range_end: base64('/a0') };
    await post(etcd, 'auth/role/grant', { name: 'a', perm });

    let copies = 0;
    const copy = (prefix: string, ...args: string[]) => {
      copies += 1;
      const keyspace = `a-${version.replace('.', '')}-${copies}`;
      const ended = node.mkv(['keyspace', 'copy', keyspace, '--prefix', prefix, '--from', ...args]);
      return { keyspace, ended };
    };
    const assertCopies = async (seen: number, ...args: string[]): Promise<void> => {
      const { keyspace, ended } = copy('/a/', ...args);
      const { code, notes } = await ended;
      assert.equal(code, 0, notes);
      assert.deepEqual(await contentOf({ url: node.url, keyspace }), wanted);
      const status = JSON.parse(await node.ok(['keyspace', 'show', keyspace, '-o', 'json']));
      assert.equal(status.auth, undefined);
      assert.ok(status.compactedRevision > seen + 1 && status.source.includes(`revision ${seen} `));
    };
    const assertFails = async (reason: RegExp, prefix: string, ...args: string[]) => {
      const { keyspace, ended } = copy(prefix, ...args);
      assert.match((await ended).notes, reason);
      assert.doesNotMatch(await node.ok(['keyspace', 'list']), RegExp(`${keyspace} `));
    };

    await assertFails(/end with a slash/, '/a', etcd.url);
    await assertFails(/has no key under \/c\//, '/c/', etcd.url);
    await assertCopies(await revisionOf(etcd), etcd.url);
    // The newest change is another customer's, and then a delete that leaves no record.
    await assertCopies(await revisionOf(etcd), await save(etcd, `other-${version}.db`));
    await put('/a/deleted');
    await post(etcd, 'kv/deleterange', { key: base64('/a/deleted') });
    const revision = await revisionOf(etcd);
    await post(etcd, 'kv/compaction', { revision, physical: true });
    await assertCopies(revision, await save(etcd, `deleted-${version}.db`));

    const { keyspace, ended } = copy('/a/', etcd.url, '--follow', '--quiet-for=1s');
    while ((await Promise.race([ended, pause(20)])) === undefined) await put('/ab/pod', '3');
    assert.equal((await ended).code, 0, (await ended).notes);
    assert.deepEqual(await contentOf({ url: node.url, keyspace }), wanted);

    const last = await revisionOf(etcd);
    await post(etcd, 'auth/enable');
    const password = join(directory, 'password');
    await writeFile(password, 'secret');
    const login = [etcd.url, '--etcd-user=a', '--etcd-password-file', password];
    await assertFails(/the target requires no credentials/, '/a/', ...login);
    await assertCopies(last, ...login, '--skip-users');
  });
