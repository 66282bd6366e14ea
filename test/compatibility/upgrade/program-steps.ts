// The upgrade steps for scripts and programs.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFile, rename, writeFile } from 'node:fs/promises';
import { Keyv } from 'keyv';
import { KeyvMatrix } from '../../../src/adapters/keyv.ts';
import { MatrixLevel } from '../../../src/adapters/level.ts';
import { NEW, OLD } from './release.ts';
import type { Steps } from './upgrade.ts';

export const PROGRAM_STEPS: Steps = {
  async *'step 6: input must be UTF-8, but a backup key stays as it is'(cluster) {
    const { oldMkv, mkv } = cluster;
    const line = '{"key":"größe","value":"€"}\r\n';
    const batch = '{"writes":[{"type":"put","key":"größe","value":"€"}]}';
    await writeFile(cluster.path('16.jsonl'), utf16(line));
    await writeFile(cluster.path('16.key'), utf16(`${randomBytes(32).toString('hex')}\r\n`));
    await oldMkv.ok('import 16.jsonl');
    assert.match(await cluster.send('POST /v1/batch', utf16(batch)), /^\{/);
    await oldMkv.ok('backup create encrypted --key-file 16.key');
    yield;
    await mkv.fails('import 16.jsonl', /save it as UTF-8/);
    assert.match(await cluster.send('POST /v1/batch', utf16(batch)), /^400 .*UTF-8/);
    await writeFile(cluster.path('8.jsonl'), `\ufeff${line}`);
    await mkv.ok('import 8.jsonl');
    assert.match(await cluster.send('POST /v1/batch', `\ufeff${batch}`), /^\{/);
    await mkv.ok('delete größe');
    await mkv.ok('restore encrypted --key-file 16.key --prefix größe');
    assert.equal(await mkv.ok('get größe'), '€');
  },

  async *'step 17: a copy fails unless it can carry the users'(cluster) {
    const { oldMkv, mkv } = cluster;
    await cluster.createKeyspace('source');
    await cluster.addEtcdUser('source', 'root', 'root');
    await cluster.etcd('source', ['auth/role/add', { name: 'reader' }]);
    const perm = { key: 'AA==', range_end: 'AA==' };
    await cluster.etcd('source', ['auth/role/grant', { name: 'reader', perm }]);
    await cluster.addEtcdUser('source', 'reader', 'reader');
    await oldMkv.ok('keyspace set source --etcd-auth on');
    await writeFile(cluster.path('password'), 'reader');
    const tls = cluster.isProtected ? ' --etcd-cacert admin/ca.crt' : '';
    const login = `--etcd-user reader --etcd-password-file password${tls}`;
    const from = `--from ${cluster.urls[0]} --from-keyspace source ${login}`;
    await oldMkv.ok(`keyspace copy earlier ${from}`);
    yield;
    await mkv.fails(`keyspace copy target ${from}`, /--skip-users/);
    await mkv.ok(`keyspace copy target ${from} --skip-users`);
    assert.equal(await cluster.get('target'), 'source');
  },

  async *'step 17: an export does not resume a file of 0.2.0'(cluster) {
    const { oldMkv, mkv } = cluster;
    await cluster.send('PUT /v1/kv/exported', 'value');
    await oldMkv.ok('export out.jsonl');
    // An interrupted export leaves this name.
    await rename(cluster.path('out.jsonl'), cluster.path('out.jsonl.partial'));
    yield;
    await mkv.fails('export out.jsonl --resume', /--force/);
    await mkv.ok('export out.jsonl --force');
    assert.match(await readFile(cluster.path('out.jsonl'), 'utf8'), /"exported"/);
  },

  async *'step 17: a Level iterator fails when it loses its snapshot'(cluster) {
    await using client = await cluster.connect(NEW);
    const [strict, loose] = [{}, { snapshots: false }].map(
      (options) => new MatrixLevel('large', { client, ...options }),
    );
    assert.ok(strict !== undefined && loose !== undefined);
    const keys = Array.from({ length: 5000 }, (_, index) => `${index}`);
    await strict.batch(keys.map((key) => ({ type: 'put', key, value: key })));
    const [failing, passing] = [strict.keys(), loose.keys()];
    for (const iterator of [failing, passing]) await iterator.next();
    yield;
    await assert.rejects(failing.all(), /snapshots: false/);
    assert.equal((await passing.all()).length, keys.length - 1);
  },

  async *'step 18: keepTtl creates no key, and a KeyvMatrix serves one Keyv'(cluster) {
    await using old = await cluster.connect(OLD);
    await old.put('kept/old', '', { keepTtl: true });
    yield;
    await using client = await cluster.connect(NEW);
    for (const one of [old, client])
      await assert.rejects(one.put('kept/new', '', { keepTtl: true }), /put it without keepTtl/);
    await client.put('kept/new', '');
    await client.put('kept/new', '', { keepTtl: true });

    const store = new KeyvMatrix({ client });
    const first = new Keyv({ store, namespace: 'first' });
    assert.throws(() => new Keyv({ store, namespace: 'second' }), /give each its own KeyvMatrix/);
    const second = new Keyv({ store: new KeyvMatrix({ client }), namespace: 'second' });
    await first.set('key', 'value');
    assert.deepEqual([await first.get('key'), await second.get('key')], ['value', undefined]);
  },
};

/** These need `--auth`. */
export const PERMISSION_STEPS: Steps = {
  async *'step 17: a large getMany needs to read the range between its keys'(cluster) {
    await cluster.oldMkv.ok('user add gaps --read a/ --read z/');
    await cluster.issue('user gaps');
    const keys = Array.from({ length: 20_000 }, (_, index) => `${'az'[index % 2]}/${index}`);
    await using old = await cluster.connect(OLD, 'gaps');
    await old.getMany(keys);
    yield;
    await using client = await cluster.connect(NEW, 'gaps');
    await assert.rejects(client.getMany(keys), /atomic: false/);
    assert.equal((await client.getMany(keys, { atomic: false })).length, keys.length);
  },
};

/** As Windows PowerShell writes it. */
export function utf16(text: string): Buffer {
  return Buffer.from(`\ufeff${text}`, 'utf16le');
}
