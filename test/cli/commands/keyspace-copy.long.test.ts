// Interrupts `mkv keyspace copy` at every call, changes either side, and runs it again. A copy that
// succeeds must have left the source's keys. Another keyspace plays the etcd, in simulated time.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { UsersOptions } from '../../../src/cli/keyspace/copy/carried-users.ts';
import { copyFromEtcd } from '../../../src/cli/keyspace/copy/copy-from-etcd.ts';
import { copyToEtcd } from '../../../src/cli/keyspace/copy/copy-to-etcd.ts';
import { etcdSource } from '../../../src/cli/keyspace/copy/etcd-source.ts';
import { revisionFloorAt } from '../../../src/lib/api/kv/version-floor.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { chance, SeededRandom } from '../../../src/lib/kernel/random.ts';
import { KV, Lease } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { EtcdError } from '../../../src/node/features/etcd/etcd-error.ts';
import { textOf } from '../../node/cluster/feature-cluster.ts';
import { ALL, startKeyspaces } from '../../node/cluster/keyspace-cluster.ts';
import { type Hook, hookedService, simulatedEtcd } from './simulated-etcd.ts';

type Direction = 'from' | 'to';

const INTERRUPTED = new MatrixError('UNAVAILABLE', 'Interrupted');
const LEASE = 7n;
/** More than the first page of an etcd. */
const KEYS = Array.from({ length: 20 }, (_, at) => `key/${10 + at}`);

const rig = await startKeyspaces();
const { cluster, begin } = rig;
const { node, clock } = cluster.member('n4');
const { keyspaces } = node.etcd;
const limit = () => ({ deadline: clock.now() + 30_000 });
const random = new SeededRandom(64);
const pick = <Item>(items: readonly Item[]): Item => must(items[random.below(items.length)], '');
/** The keyspace behind the etcd's address. */
let etcdName = 'etcd';

const put = (keyspace: string, keys: readonly string[], value: string, lease = 0n) => {
  const puts = keys.map((key) => ({ key: utf8(key), value: utf8(value), lease }));
  const success = puts.map((one) => ({ request: { case: 'requestPut', value: one } as const }));
  return begin(KV.methods.txn, { success }, { keyspace });
};
const grant = (keyspace: string, TTL = 3600) =>
  begin(Lease.methods.leaseGrant, { ID: LEASE, TTL }, { keyspace });
const revoke = (keyspace: string) => begin(Lease.methods.leaseRevoke, { ID: LEASE }, { keyspace });

async function contentOf(keyspace: string): Promise<readonly string[]> {
  const { kvs } = await begin(KV.methods.range, ALL, { keyspace });
  return kvs.map(({ key, value, lease }) => `${textOf(key)}=${textOf(value)} @${lease}`);
}

const CHANGES: Readonly<Record<string, (keyspace: string) => Promise<unknown>>> = {
  overwrite: (keyspace) => put(keyspace, [pick(KEYS)], 'changed'),
  insert: (keyspace) => put(keyspace, [pick(['a', 'key/155', 'z'])], 'new'),
  delete: (keyspace) => begin(KV.methods.deleteRange, { key: utf8(pick(KEYS)) }, { keyspace }),
  'end the lease': revoke,
  'grant the lease again': (keyspace) => revoke(keyspace).then(() => grant(keyspace, 7200)),
  'replace the etcd': () => {
    etcdName = 'twin';
    return Promise.resolve();
  },
};

/** The source has keys, and the etcd's twin has other ones at the same revision. */
async function prepare(direction: Direction): Promise<void> {
  etcdName = 'etcd';
  const existing = await keyspaces.list(limit());
  await Promise.all(existing.map(({ name }) => keyspaces.delete(name, limit())));
  const revision = Math.max(1, ...existing.map((one) => one.revision));
  const from = { source: 'the test', revision };
  for (const name of direction === 'from' ? ['etcd', 'twin'] : ['etcd', 'twin', 'k']) {
    await keyspaces.create({ name, from }, limit());
    await keyspaces.open({ name, ...from }, limit());
    if (direction === 'to' && name !== 'k') continue;
    await grant(name);
    await put(name, KEYS, name);
    await put(name, ['key/125', 'key/285'], name, LEASE);
  }
}

async function copy(
  direction: Direction,
  hook: Hook = (call) => call(),
  options: UsersOptions = {},
): Promise<void> {
  const service = hookedService(rig, hook);
  const etcd = simulatedEtcd(rig, { keyspace: () => etcdName, hook });
  const reports = { onProgress() {}, warn() {} };
  const job = { name: 'k', keyspaces: { service, limit }, etcd, clock, random, ...reports };
  await (direction === 'from'
    ? copyFromEtcd({ ...job, etcd: etcdSource(etcd) }, {})
    : copyToEtcd({ ...job, ...options, allowLowerRevision: true }));
}

/** False if the copy has reported a failure. */
function succeeds(copying: Promise<void>): Promise<boolean> {
  return copying.then(
    () => true,
    (error: unknown) => {
      assert.ok(error instanceof MatrixError, error as Error);
      assert.match(error.code, /^(PRECONDITION_FAILED|UNAVAILABLE)$/, error.message);
      return false;
    },
  );
}

/** Fails the call with this number, either before or after it has taken effect. */
function interruptAt(step: number): Hook {
  let calls = 0;
  return async (call) => {
    calls += 1;
    if (calls <= step) return await call();
    if (chance(random, 1, 2)) await call().catch(() => {});
    throw INTERRUPTED;
  };
}

async function countSteps(direction: Direction): Promise<number> {
  await prepare(direction);
  let steps = 0;
  await copy(direction, (call) => {
    steps += 1;
    return call();
  });
  return steps;
}

async function isOpen(): Promise<boolean> {
  return (await keyspaces.list(limit())).some(({ name, phase }) => `${name} ${phase}` === 'k open');
}

async function assertCopied(what: string): Promise<void> {
  assert.deepEqual(await contentOf('k'), await contentOf(etcdName), what);
}

/** A closed keyspace, or one without the lease, rejects the change. */
async function change(name: string, side: string): Promise<void> {
  await CHANGES[name]?.(side === 'etcd' ? etcdName : side).catch((error: unknown) => {
    assert.ok(error instanceof EtcdError);
  });
}

/** Gives each scenario its own minute of simulated time. */
const run = cluster.settle.bind(cluster);

for (const direction of ['from', 'to'] as const) {
  const sides = direction === 'from' ? ['etcd'] : ['etcd', 'k'];

  test(`an interrupted copy ${direction} an etcd ends with the source's keys, or fails`, async () => {
    const steps = await run(countSteps(direction));
    const scenario = async (step: number, name: string): Promise<void> => {
      await prepare(direction);
      const side = pick(sides);
      const what = `step ${step}, then ${name} in ${side}`;
      assert.equal(await succeeds(copy(direction, interruptAt(step))), false, what);
      if (direction === 'from' && (await isOpen())) return await assertCopied(what);
      await change(name, side);
      const isDone = await succeeds(copy(direction, interruptAt(random.below(steps))));
      if (isDone || (direction === 'from' && (await isOpen()))) return await assertCopied(what);
      if (await succeeds(copy(direction))) return await assertCopied(what);
      const isHarmless = name === 'nothing' || (name === 'end the lease' && side === 'etcd');
      assert.ok(!isHarmless, `The copy must succeed: ${what}`);
      if (direction === 'from') assert.equal(await isOpen(), false, what);
    };
    for (let step = 0; step < steps; step += 1)
      for (const name of ['nothing', ...Object.keys(CHANGES)]) await run(scenario(step, name));
  });

  test(`a copy ${direction} an etcd notices a change before its last reads`, async () => {
    // The last reads are three pages, or two pages followed by the status and the opening.
    const steps = (await run(countSteps(direction))) - (direction === 'from' ? 3 : 2);
    const source = direction === 'from' ? 'etcd' : 'k';
    const scenario = async (step: number, name: string): Promise<void> => {
      await prepare(direction);
      // A lease that ends in the source may outlive the copy in the target.
      const side = name === 'end the lease' ? sides.find((one) => one !== source) : pick(sides);
      if (side === undefined) return;
      let calls = 0;
      const hook: Hook = async (call) => {
        calls += 1;
        if (calls === step) await change(name, side);
        return await call();
      };
      if (await succeeds(copy(direction, hook)))
        await assertCopied(`${name} in ${side} at ${step}`);
    };
    for (let step = 1; step <= steps; step += 1)
      for (const name of Object.keys(CHANGES)) await run(scenario(step, name));
  });
}

test('a copy does not delete a keyspace that an overlapping copy has just opened', async () => {
  await run(prepare('from'));
  const source = 'etcd 1 at revision 5 (attempt 0)';
  await run(keyspaces.create({ name: 'k', from: { source, revision: 5 } }, limit()));
  const hook: Hook = async (call) => {
    const result = await call();
    const found = result as { source?: string } | undefined;
    if (found?.source === source) await keyspaces.open({ name: 'k', source }, limit());
    return result;
  };
  assert.equal(await run(succeeds(copy('from', hook))), false);
  const after = await run(keyspaces.status('k', limit()));
  assert.deepEqual([after.phase, after.source], ['open', source]);
});

test('a copy to an etcd rejects a lease that would end too early', async () => {
  await run(prepare('to').then(() => grant('etcd', 60)));
  await assert.rejects(run(copy('to')), /has lease 7 with a TTL of 60 s instead of 3600 s/);
});

test("a copy to an open etcd does not drop the protection of the cluster's users", async () => {
  await run(prepare('to'));
  const options = { isClusterProtected: true };
  await assert.rejects(
    run(copy('to', undefined, options)),
    /requires no credentials.*--skip-users/,
  );
  assert.deepEqual(await run(contentOf('etcd')), []);
  await run(copy('to', undefined, { ...options, skipUsers: true }));
});

test('a copy does not start ahead of the clock, from which a restore continues', async () => {
  await run(prepare('from'));
  const now = Date.UTC(2027, 0, 1);
  clock.setWall(now - clock.wallNow());
  etcdName = 'restored';
  const from = { source: 'a minute ago', revision: revisionFloorAt(now - 60_000) };
  await run(keyspaces.create({ name: etcdName, from }, limit()));
  await run(keyspaces.open({ name: etcdName, ...from }, limit()));
  await run(copy('from'));
  const { revision } = await rig.status();
  assert.ok(revision > revisionFloorAt(now) && revision < revisionFloorAt(now + 60_000));
});

test('a copy of a prefix outlasts the writes and compactions of the other customers', async () => {
  const scenario = async (): Promise<void> => {
    await prepare('from');
    const own = (await contentOf('etcd')).filter((one) => one.startsWith('key/'));
    const hook: Hook = async (call) => {
      const { header } = await put('etcd', ['key', 'key0', 'keys/1'], 'foreign');
      await begin(
        KV.methods.compact,
        { revision: must(header, '').revision },
        { keyspace: 'etcd' },
      );
      return await call();
    };
    const etcd = etcdSource(simulatedEtcd(rig, { keyspace: () => 'etcd', hook, prefix: 'key/' }));
    const job = { name: 'k', etcd, clock, random, onProgress() {}, warn() {} };
    await copyFromEtcd({ ...job, keyspaces: { service: keyspaces, limit } }, {});
    assert.deepEqual(await contentOf('k'), own);
  };
  await cluster.settle(scenario());
});
