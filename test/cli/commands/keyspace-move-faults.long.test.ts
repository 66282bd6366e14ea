// Interrupts `mkv keyspace move` at its calls while a client writes, and runs it again. Two
// keyspaces of one simulated cluster play the source and the target.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { moveBetweenClusters } from '../../../src/cli/keyspace/copy/move/between-clusters.ts';
import type { KeyspaceService } from '../../../src/lib/api/keyspace/keyspace-service.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { KV } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { textOf } from '../../node/cluster/feature-cluster.ts';
import { ALL, startKeyspaces } from '../../node/cluster/keyspace-cluster.ts';
import { type Hook, simulatedEtcd } from './simulated-etcd.ts';

const rig = await startKeyspaces();
const { cluster, begin } = rig;
const { node, clock } = cluster.member('n4');
const { keyspaces } = node.etcd;
const limit = () => ({ deadline: clock.now() + 30_000 });
const random = new SeededRandom(86);
const run = cluster.settle.bind(cluster);
const KILLED = new Error('Killed');

const find = (name: string) => keyspaces.status(name, limit()).catch(() => undefined);
const configure = (changes: object) => keyspaces.configure({ name: 'source', ...changes }, limit());

/** A cluster in which the moved keyspace is stored under `name`. */
function clusterWith(name: string, hook: Hook) {
  const service = new Proxy(keyspaces, {
    get: (_, method: keyof KeyspaceService) => (first: string | object, second: unknown) => {
      const request = typeof first === 'string' ? name : { ...first, name };
      return hook(() => Reflect.apply(keyspaces[method], keyspaces, [request, second]), method);
    },
  });
  return { service, limit };
}

function move(hook: Hook = (call) => call(), target = 'target') {
  return moveBetweenClusters({
    ...{ name: 'shop', clock, random, onStage() {}, note() {}, onFreeze() {} },
    from: clusterWith('source', hook),
    to: clusterWith(target, hook),
    connect: async () => simulatedEtcd(rig, { keyspace: () => 'source', hook }),
  });
}

async function prepare(): Promise<void> {
  const existing = await keyspaces.list(limit());
  await Promise.all(existing.map(({ name }) => keyspaces.delete(name, limit())));
  await keyspaces.create({ name: 'source' }, limit());
}

/** Writes to whichever side accepts it. Returns a function that checks the target. */
function startWriter(): () => Promise<void> {
  const acknowledged: string[] = [];
  let [isRunning, hasSwitched] = [true, false];
  const put = (keyspace: string, key: string) =>
    begin(KV.methods.put, { key: utf8(key) }, { keyspace }).then(Boolean, () => false);
  const ended = (async () => {
    for (let count = 1000; isRunning; count += 1) {
      if (await put('source', `${count}`)) assert.ok(!hasSwitched, 'Both sides accept writes');
      else if (await put('target', `${count}`)) hasSwitched = true;
      else continue;
      acknowledged.push(`${count}`);
      await sleep(clock, 40);
    }
  })();
  return async () => {
    isRunning = false;
    await ended;
    const { kvs } = await begin(KV.methods.range, ALL, { keyspace: 'target' });
    assert.deepEqual(
      kvs.map(({ key }) => textOf(key)),
      acknowledged,
    );
  };
}

test('a move that is killed at any change finishes when it runs again, and loses no write', async () => {
  const scenario = async (step: number, hasEffect: boolean): Promise<boolean> => {
    await prepare();
    const verify = startWriter();
    let changes = 0;
    const hook: Hook = async (call, method) => {
      if (/create|amend|configure|open/.test(method)) changes += 1;
      if (changes < step) return await call();
      if (hasEffect) await call();
      throw KILLED;
    };
    await move(hook).catch((error: unknown) => assert.equal(error, KILLED));
    await sleep(clock, 200);
    await move();
    await sleep(clock, 200);
    await verify();
    return changes >= step;
  };
  for (const hasEffect of [false, true])
    for (let step = 1; await run(scenario(step, hasEffect));) step += 1;
});

test('a move opens no target beside a source that is writable again', async () => {
  await run(prepare());
  let freezes = 0;
  const hook: Hook = async (call, method) => {
    if (method === 'configure') freezes += 1;
    // The last amendment follows the move's first sight of the read-only source.
    if (method === 'amend' && freezes === 1) await configure({ readOnly: false });
    return await call();
  };
  await run(move(hook));
  assert.deepEqual([freezes, (await run(find('source')))?.readOnly], [2, true]);
  await assert.rejects(run(move(undefined, 'third')), /may have moved to another cluster/);
  await run(configure({ readOnly: false }));
  await assert.rejects(run(move()), /already moved, but its source is writable/);
});

test('a move stops no write if the name is taken, or the settings have changed', async () => {
  await run(prepare().then(() => keyspaces.create({ name: 'taken' }, limit())));
  await assert.rejects(run(move(undefined, 'taken')), /already has a keyspace/);
  const hook: Hook = async (call, method) => {
    if (method === 'create') await configure({ retentionMs: 5000 });
    return await call();
  };
  await assert.rejects(run(move(hook)), /settings of keyspace shop have changed/);
  assert.equal((await run(find('source')))?.readOnly, false);
  assert.equal((await run(move())).retentionMs, 5000);
});
