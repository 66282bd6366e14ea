// The upgrade steps that concern access to keyspaces.

import assert from 'node:assert/strict';
import type { Steps } from './upgrade.ts';

export const TENANT_STEPS: Steps = {
  async *'step 4: the parts of a request must name one keyspace'(cluster) {
    for (const name of ['bound', 'other']) await cluster.createKeyspace(name);
    const port = cluster.boundPort;
    const host = { headers: { host: 'other-etcd' } };
    const native = () => cluster.send('GET /v1/kv?limit=1', undefined, { port });
    assert.equal(await cluster.get('other', { port }), 'bound');
    assert.equal(await cluster.get('bound', host), 'bound');
    assert.match(await native(), /^\{"items"/);
    yield;
    assert.match(await cluster.get('other', { port }), /^400 .*use the client port/);
    assert.match(await cluster.get('bound', host), /^400 .*host name/);
    assert.match(await native(), /^404 .*only the etcd API.*client port/);
    assert.equal(await cluster.get('', { port }), 'bound');
    assert.equal(await cluster.get('other', host), 'other');
    assert.match(await cluster.send('GET /health', undefined, { port }), /"true"/);
  },
};

/** These need `--auth`. */
export const CREDENTIAL_STEPS: Steps = {
  async *"step 3: a client authority's certificates need etcd users"(cluster) {
    const { oldMkv, mkv } = cluster;
    await oldMkv.ok('certs authority --dir tenant');
    await cluster.issue('user app --authority tenant');
    const commonName = 'MatrixKV user app';
    for (const name of ['prepared', 'unprepared']) {
      await cluster.createKeyspace(name);
      await oldMkv.ok(`keyspace set ${name} --client-ca tenant/ca.crt`);
      assert.equal(await cluster.get(name, { as: 'app' }), name);
    }
    assert.match(await oldMkv.ok('keyspace show prepared'), /authentication: off, .* 1 client CA/);
    await cluster.addEtcdUser('prepared', commonName, 'root');
    await oldMkv.ok('keyspace set prepared --etcd-auth on');
    assert.equal(await cluster.get('prepared', { as: 'app' }), 'prepared');
    yield;
    assert.equal(await cluster.get('prepared', { as: 'app' }), 'prepared');
    assert.match(await cluster.get('unprepared', { as: 'app' }), /^403 .*permission denied/);
    assert.match(await mkv.ok('keyspace list'), /keyspace unprepared .*add an etcd user/);
    await cluster.addEtcdUser('unprepared', commonName, 'root');
    assert.equal(await cluster.get('unprepared', { as: 'app' }), 'unprepared');
  },

  async *'step 4: credentials for several keyspaces must name one'(cluster) {
    await cluster.oldMkv.ok('user add several --keyspace default --keyspace other');
    await cluster.issue('user several');
    assert.equal(await cluster.get('', { as: 'several' }), '');
    yield;
    assert.match(await cluster.get('', { as: 'several' }), /^400 .*send the header/);
    assert.equal(await cluster.get('default', { as: 'several' }), '');
  },

  async *'step 11: the permissions for deleted keyspaces must go'(cluster) {
    const { oldMkv, mkv } = cluster;
    const as = 'former';
    await oldMkv.ok('user add former --keyspace cleaned --keyspace forgotten --read former/');
    await cluster.issue('user former');
    for (const name of ['cleaned', 'forgotten']) {
      await cluster.createKeyspace(name);
      await oldMkv.ok(`keyspace delete ${name} --yes`);
    }
    yield;
    assert.match(await mkv.ok('role list'), /cleaned/);
    await mkv.ok('keyspace delete cleaned --yes');
    assert.doesNotMatch(await mkv.ok('role list'), /cleaned/);
    await mkv.ok('keyspace create cleaned');
    assert.match(await cluster.get('cleaned', { as }), /^403 /);
    await mkv.ok('user grant former --keyspace cleaned');
    assert.equal(await cluster.get('cleaned', { as }), '');

    const remedy = 'role revoke former --keyspace forgotten';
    assert.match(await mkv.ok('keyspace create forgotten'), new RegExp(remedy));
    await mkv.ok(remedy);
    assert.match(await cluster.get('forgotten', { as }), /^403 /);
  },
};
