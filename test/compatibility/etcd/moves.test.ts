// `mkv keyspace copy --follow` between real etcds and keyspaces, while their clients write.

import assert from 'node:assert/strict';
import { dirname } from 'node:path';
import { type TestContext, test } from 'node:test';
import { ApiServer, type Call } from '../../harness/api-server.ts';
import { MKV, mkv } from '../../harness/local-cluster.ts';
import { MkvNode, untilOutput } from '../../harness/mkv-node.ts';
import { findProgram } from '../../harness/programs.ts';
import { startProgram } from '../../harness/started-processes.ts';
import { pause, until } from '../../harness/until.ts';
import { createKeyspace, startCluster } from './cluster.ts';
import { GO_MODULE, go } from './go-tests.ts';
import { run } from './programs.ts';
import {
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

const KUBE = findProgram('kube');
const CONFIG_MAPS = '/api/v1/namespaces/default/configmaps';
const endpoints = await startCluster();
const [url = ''] = endpoints;
const CLUSTER = ['--endpoint', endpoints.join(), '--timeout=60s'];

function startMove(t: TestContext, ...args: string[]) {
  const move = startProgram([MKV, ...CLUSTER, 'keyspace', 'copy', ...args, '--follow']);
  t.after(() => move.signal('SIGKILL'));
  return {
    ...move,
    confirm: () => move.type('stopped\n'),
    untilReady: (times = 1) => untilOutput(move, new RegExp(`(Ready.*){${times}}`, 's')),
    succeeds: async () => assert.equal((await move.ended).code, 0, move.output()),
  };
}

/** Repeats the step until the result is called. */
function repeat(t: TestContext, step: (count: number) => Promise<unknown>): () => Promise<void> {
  let isRunning = true;
  const ended = (async () => {
    for (let count = 0; isRunning; count += 1) await step(count);
  })();
  ended.catch(() => {});
  const stop = () => {
    isRunning = false;
    return ended;
  };
  t.after(stop);
  return stop;
}

/** Puts, deletes, grants, revokes and compacts. */
async function startWriter(t: TestContext, server: Server): Promise<() => Promise<void>> {
  await post(server, 'lease/grant', { ID: 99, TTL: 3600 });
  for (let batch = 0; batch < 20; batch += 1) {
    const keys = Array.from({ length: 100 }, (_, at) => `key/${batch * 100 + at}`);
    await post(server, 'kv/txn', { success: keys.map((key) => putOf(key, key.repeat(200), '99')) });
  }
  const write = async (count: number) => {
    const [key, ID] = [`key/${(count * 37) % 2500}`, `${1 + (count % 7)}`];
    if (count % 50 === 49)
      await post(server, 'kv/compaction', { revision: await revisionOf(server) });
    else if (count % 11 === 0) await post(server, 'lease/revoke', { ID });
    else if (count % 5 === 0) await post(server, 'lease/grant', { ID, TTL: 3600 + count });
    else if (count % 3 === 0) await post(server, 'kv/deleterange', { key: base64(key) });
    else await post(server, 'kv/txn', { success: [putOf(key, `${count}`, count % 2 ? ID : '0')] });
  };
  return repeat(t, (count) => write(count).catch(() => pause(1)));
}

async function withoutRevisions(server: Server) {
  const { kvs, leases } = await contentOf(server);
  return { kvs: kvs.map(({ key, value, lease }: never) => ({ key, value, lease })), leases };
}

const setReadOnly = async (name: string, endpoint = url) =>
  assert.equal((await mkv('keyspace', 'set', name, '--read-only', '-e', endpoint)).code, 0);

/** Expects the copy to reject a new etcd, and runs the commands that it prints. */
async function prepareAsTold(
  etcd: Awaited<ReturnType<typeof startEtcd>>,
  { etcdutl }: Release,
  args: string[],
) {
  const { code, output } = await mkv(...CLUSTER, ...args, '--to', etcd.url);
  assert.deepEqual([code, await revisionOf(etcd)], [1, 1], output);
  assert.match(output, /--allow-lower-revision/);
  const tools = [await go('tool', '-C', GO_MODULE, '-n', 'etcdctl'), etcdutl];
  const environment = { PATH: tools.map(dirname).join(':') };
  const script = [`cd ${dirname(etcd.db)}`, ...(output.match(/^ {2}etcd.*/gm) ?? [])].join(' && ');
  await run(['/bin/sh', '-c', script], environment);
  await etcd.stop();
  await etcd.start(`--data-dir=${dirname(etcd.db)}/default.bumped`);
}

for (const [version, install] of Object.entries(RELEASES))
  test(`keys move from an etcd ${version} that restarts, and back after an interruption`, async (t) => {
    const release = await install();
    const [source, target] = await Promise.all([startEtcd(t, release), startEtcd(t, release)]);
    const keyspace = { url, keyspace: `moved-${version.replace('.', '')}` };
    const stop = await startWriter(t, source);
    const move = startMove(t, keyspace.keyspace, '--from', source.url);
    await move.untilReady();
    await source.stop('SIGKILL');
    await source.start();
    await move.untilReady(2);
    // The deletes are one revision, which the watch sends in fragments.
    for (let batch = 0; batch < 8; batch += 1) {
      const keys = Array.from({ length: 100 }, (_, at) => `long/${batch}/${at}`.padEnd(4000));
      await post(source, 'kv/txn', { success: keys.map((key) => putOf(key, '')) });
    }
    await post(source, 'kv/deleterange', { key: base64('long/'), range_end: base64('long0') });
    await stop();
    move.confirm();
    await move.succeeds();
    assert.deepEqual(await contentOf(keyspace), await contentOf(source));
    assert.ok((await revisionOf(keyspace)) > (await revisionOf(source)));

    await post(keyspace, 'lease/revoke', { ID: 99 });
    const stopAgain = await startWriter(t, keyspace);
    await prepareAsTold(target, version === '3.4' ? await RELEASES['3.5']() : release, [
      'keyspace',
      'copy',
      keyspace.keyspace,
      '--follow',
    ]);
    const interrupted = startMove(t, keyspace.keyspace, '--to', target.url);
    await interrupted.untilReady();
    interrupted.signal('SIGKILL');
    await interrupted.ended;
    const back = startMove(t, keyspace.keyspace, '--to', target.url);
    await back.untilReady();
    await setReadOnly(keyspace.keyspace);
    await back.succeeds();
    await stopAgain();
    assert.deepEqual(await withoutRevisions(target), await withoutRevisions(keyspace));
  });

test('a watch that resumes in the etcd of a copy learns that it must list again', async (t) => {
  const [release, source] = [await RELEASES['3.7'](), { url, keyspace: 'watched' }];
  await createKeyspace(endpoints, source.keyspace);
  await post(source, 'kv/txn', { success: [putOf('a', 'v')] });
  const seen = await revisionOf(source);
  const [prepared, used] = await Promise.all([startEtcd(t, release), startEtcd(t, release)]);
  const copy = ['keyspace', 'copy', source.keyspace];
  await prepareAsTold(prepared, release, copy);
  while ((await revisionOf(used)) <= seen) {
    await post(used, 'kv/txn', { success: [putOf('other', 'v')] });
    await post(used, 'kv/deleterange', { key: base64('other') });
  }
  // The writers of a live move would overtake this etcd.
  assert.equal((await mkv(...CLUSTER, ...copy, '--to', used.url, '--follow')).code, 1);
  for (const etcd of [prepared, used]) {
    const { code, output } = await mkv(...CLUSTER, ...copy, '--to', etcd.url);
    assert.equal(code, 0, output);
    await assert.rejects(post(etcd, 'kv/range', { key: base64('a'), revision: seen }), /compacted/);
  }
});

test('a keyspace moves from another cluster, and ends when it is read-only', async (t) => {
  const other = await MkvNode.start('other');
  t.after(() => other.close());
  await other.ok(['keyspace', 'create', 'shop']);
  const source = { url: other.url, keyspace: 'shop' };
  const stop = await startWriter(t, source);
  const move = startMove(t, 'moved', '--from', other.url, '--from-keyspace', 'shop');
  await move.untilReady();
  await setReadOnly('shop', other.url);
  await move.succeeds();
  await stop();
  assert.deepEqual(await contentOf({ url, keyspace: 'moved' }), await contentOf(source));
});

/** Clients that create, update and delete ConfigMaps, and know what each of them may be. */
function startLoad(t: TestContext, server: ApiServer) {
  /** The acknowledged value, and the later ones whose outcome is unknown. */
  const possible = new Map<string, (string | undefined)[]>();
  const [counts, problems]: [{ acknowledged: number }, string[]] = [{ acknowledged: 0 }, []];
  const clients = Array.from({ length: 4 }, (_, client) => {
    let lastVersion = 0;
    return repeat(t, async (count) => {
      const [name, step] = [`map-${client}-${Math.floor(count / 3)}`, count % 3];
      const isDelete = step === 2 && count % 2 === 0;
      const value = isDelete ? undefined : `${count}`;
      const body = { metadata: { name }, data: { value } };
      const path = `${CONFIG_MAPS}/${name}`;
      const change: Call = isDelete ? { method: 'DELETE', path } : { method: 'PUT', path, body };
      const call: Call = step === 0 ? { method: 'POST', path: CONFIG_MAPS, body } : change;
      possible.set(name, [...(possible.get(name) ?? [undefined]), value]);
      const response = await server.call(call).catch(() => undefined);
      if (response === undefined || response.status >= 300) return await pause(50);
      possible.set(name, [value]);
      counts.acknowledged += 1;
      if (isDelete) return;
      const version = Number(Object(response.body).metadata.resourceVersion);
      if (version <= lastVersion)
        problems.push(`${name} has version ${version} after ${lastVersion}`);
      lastVersion = version;
    });
  });
  return {
    async untilWritten(): Promise<void> {
      const goal = counts.acknowledged + 100;
      await until({ what: 'the clients write', withinMs: 60_000 }, () =>
        counts.acknowledged >= goal ? '' : `${counts.acknowledged} of ${goal}`,
      );
    },
    async verify(): Promise<void> {
      await Promise.all(clients.map((stop) => stop()));
      const { items } = Object((await server.call({ method: 'GET', path: CONFIG_MAPS })).body);
      const found = new Map<string, string>();
      for (const { metadata, data } of items) found.set(metadata.name, data.value);
      for (const [name, values] of possible)
        if (!values.includes(found.get(name)))
          problems.push(`${name} is ${found.get(name)}, not ${values}`);
      assert.deepEqual(problems, []);
    },
  };
}

test('kube-apiserver moves from an etcd to a keyspace and back, and loses no write', {
  skip: KUBE.skip,
}, async (t) => {
  const release = await RELEASES['3.7']();
  const first = await startEtcd(t, release);
  const empty = await save(first, 'empty.db');
  const server = await ApiServer.start(KUBE, { 'etcd-servers': first.url });
  t.after(() => server.kill().then(() => server.close()));
  const load = startLoad(t, server);
  await load.untilWritten();

  const move = startMove(t, 'default', '--from', first.url);
  await move.untilReady();
  await load.untilWritten();
  await server.kill();
  move.confirm();
  await move.succeeds();
  await server.restart(KUBE, { 'etcd-servers': endpoints.join() });
  await load.untilWritten();

  const bump = `--bump-revision=${(await revisionOf({ url })) + 1e9}`;
  const second = await startEtcd(t, release, [empty, bump, '--mark-compacted']);
  const back = startMove(t, 'default', '--to', second.url);
  await back.untilReady();
  await load.untilWritten();
  // The server still runs, and its writes fail from here on.
  await setReadOnly('default');
  await back.succeeds();
  assert.doesNotMatch(back.output(), /Warning/);
  await server.restart(KUBE, { 'etcd-servers': second.url });
  await load.untilWritten();
  await load.verify();
});
