// Compares restores with a model while clocks step, followers die, the cluster returns to older
// volumes, tenants are replaced, and prunes run. A moment restores exactly or is reported as a gap,
// and a moment of the window that nothing disturbed is no gap.
//
// MATRIXKV_SEED chooses the first seed, and MATRIXKV_SEEDS how many run.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { LOCK_EXPIRY_MS } from '../../../src/lib/backup/location/lock.ts';
import {
  type KeyspaceRestoreOptions,
  restoreKeyspace,
} from '../../../src/lib/backup/restore/restore-keyspace.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { hasCode } from '../../../src/lib/kernel/errors.ts';
import { KV } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { type ModelState, RECOVERY_MS, SAVE_MS } from './restore-model.ts';
import { TENANTS, type Tenant, WINDOW_MS, World } from './restore-model-world.ts';

const FIRST_SEED = Number(process.env['MATRIXKV_SEED'] ?? 1);
const SEEDS = Number(process.env['MATRIXKV_SEEDS'] ?? 2);
/** How long a step of the clocks must last until a follower believes it. */
const SETTLING_MS = 30_000;
const STEPS_MS = [20_000, 600_000, 2 * 86_400_000];

type Fault = (world: World) => Promise<void>;

const FAULTS: readonly Fault[] = [
  (world) => stepClocks(world, ['node']),
  (world) => stepClocks(world, ['follower']),
  (world) => stepClocks(world, ['node', 'follower']),
  (world) => stepClocks(world, ['storage']),
  (world) => rollBack(world, { isFollowed: true }),
  (world) => rollBack(world, { isFollowed: false }),
  restartFollower,
  restoreInPlace,
  recreate,
  runTwoFollowers,
];

for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed += 1) {
  test(`each moment restores exactly, or is a gap beside a fault (seed ${seed})`, async (t) => {
    const world = await World.start(seed);
    try {
      t.diagnostic(await run(world));
    } catch (error) {
      for (const line of world.log) t.diagnostic(line);
      throw error;
    }
  });
}

async function run(world: World): Promise<string> {
  const outcomes: Outcome[] = [];
  await world.work(2 * RECOVERY_MS);
  const first = [...world.store.objects.keys()].filter((name) => !name.startsWith('chunks/'));
  for (const left = [...FAULTS]; left.length > 0;) {
    const [fault] = left.splice(world.random.below(left.length), 1);
    await must(fault, 'A fault must be left')(world);
    await checkNewest(world, world.oneOf(TENANTS));
    // Sometimes the next fault comes before the backup has recovered.
    if (left.length > 0 && world.random.below(4) === 0) continue;
    await world.work(RECOVERY_MS + 2 * SAVE_MS + world.random.below(10_000));
    await checkNewest(world, world.oneOf(TENANTS));
    outcomes.push(...(await checkWindow(world)));
  }
  const count = (wanted: Outcome): number => outcomes.filter((one) => one === wanted).length;
  assert.ok(count('calm') > outcomes.length / 10, 'Too few moments had to be restored');
  const kept = first.filter((name) => world.store.objects.has(name));
  assert.ok(kept.length < first.length, 'No prune has deleted anything');
  return `${count('calm')} calm moments, ${count('disturbed')} disturbed ones, ${count('gap')} gaps`;
}

async function stepClocks(world: World, whose: readonly string[]): Promise<void> {
  const { node } = must(world.followers[0], 'A follower must run');
  const step = (byMs: number): void => {
    world.note(`the clock of the ${whose.join(' and the ')} steps by ${byMs} ms`);
    if (whose.includes('node')) world.etcd.cluster.member(node).clock.setWall(byMs);
    if (whose.includes('storage')) world.storageClock.setWall(byMs);
    if (!whose.includes('follower')) return;
    world.followerOffsetMs += byMs;
    for (const { clock } of world.followers) clock.setWall(byMs);
  };
  const byMs = world.oneOf(STEPS_MS) * world.oneOf([1, -1]);
  const durationMs = world.oneOf([1000, 1000, 30_000, 90_000]);
  await world.disturbing(TENANTS, async () => {
    step(byMs);
    await world.work(durationMs / 2);
    if (world.random.below(3) === 0) {
      await unfollow(world);
      world.follow(node);
      if (whose.length > 1) outvote(world, { byMs, durationMs });
    }
    await world.work(durationMs / 2);
    step(-byMs);
  });
}

/**
 * A new process has only the three clocks, and cannot tell two wrong ones from one. It labels its
 * moments with their time, and needs a while to believe their return. No other moment may suffer.
 */
function outvote(world: World, { byMs, durationMs }: { byMs: number; durationMs: number }): void {
  const [from, until] = [world.now(), world.now() + durationMs / 2 + 1000];
  world.mislabeled.push({ from: from + byMs, until: until + byMs });
  for (const tenant of TENANTS) world.models[tenant].disturb({ from, until: until + SETTLING_MS });
}

async function rollBack(world: World, { isFollowed }: { isFollowed: boolean }): Promise<void> {
  const { cluster } = world.etcd;
  const volumes = [...cluster.members.values()].map(({ name, state }) => ({
    name,
    copy: state.clone(),
  }));
  const copied = { a: world.models.a.state, b: world.models.b.state };
  world.note('the volumes are copied');
  await world.work(world.oneOf([2000, 15_000, 40_000]));
  await world.disturbing(TENANTS, async () => {
    if (!isFollowed) await unfollow(world);
    const lost = { a: world.models.a.state, b: world.models.b.state };
    const from = world.now();
    world.note('the cluster returns to the copies');
    for (const { name, clock } of [...cluster.members.values()]) {
      clock.kill();
      cluster.kill(name);
    }
    for (const { name, copy } of volumes) await cluster.killAndRestart(name, copy);
    await cluster.untilReady();
    for (const tenant of TENANTS) {
      world.models[tenant].record(copied[tenant], { from, until: world.now() });
      assert.deepEqual(await world.read(tenant), copied[tenant]);
    }
    for (const tenant of TENANTS) {
      // The new history stays behind the lost one, reaches the same revision, or passes it.
      const goal = (lost[tenant]?.revision ?? 0) + world.oneOf([-1000, 0, 5, 5]);
      while ((world.models[tenant].state?.revision ?? goal) < goal) await world.write(tenant);
    }
    if (!isFollowed) world.follow();
  });
}

async function restartFollower(world: World): Promise<void> {
  await world.disturbing(TENANTS, async () => {
    await unfollow(world);
    await world.work(world.oneOf([0, 5000, 30_000, WINDOW_MS]));
    if (world.random.below(2) === 0) {
      world.note('a is compacted');
      await world.write('a');
      const revision = world.models.a.state?.revision ?? 0;
      await world.etcd.call(KV.methods.compact, { revision }, { keyspace: 'a' });
    }
    world.follow();
  });
}

/** An administrator tries a few neighboring moments. */
async function restoreInPlace(world: World): Promise<void> {
  const tenant = world.oneOf(TENANTS);
  const model = world.models[tenant];
  const incident = world.now() - SAVE_MS - world.random.below(WINDOW_MS / 4);
  await world.disturbing([tenant], async () => {
    for (let tries = 1 + world.random.below(5); tries > 0; tries -= 1) {
      const at = incident - world.random.below(10_000);
      if (world.isMislabeled(at)) continue;
      world.note(`${tenant} is restored in place to ${world.timeOf(at)}`);
      const allowed = model.statesAt(at, world.now());
      await world.change(tenant, async () => {
        if (!(await restoreAt(world, { keyspace: tenant, at, replace: true }))) return model.state;
        const state = await world.read(tenant);
        assertOneOf(
          state.keys,
          allowed.map(({ keys }) => keys),
        );
        return state;
      });
      await world.work(world.random.below(8000));
    }
  });
}

async function recreate(world: World): Promise<void> {
  const tenant = world.oneOf(TENANTS);
  await world.disturbing([tenant], async () => {
    world.note(`${tenant} is deleted`);
    await world.change(tenant, () => remove(world, tenant).then(() => undefined));
    await world.work(world.oneOf([0, 20_000]));
    await untilGone(world, tenant);
    world.note(`${tenant} is created again`);
    await world.create(tenant);
  });
}

/** A second follower causes no gap, as in a rolling update. The end of the first one may. */
async function runTwoFollowers(world: World): Promise<void> {
  world.follow();
  await world.work(world.oneOf([3000, 30_000]));
  if (world.random.below(2) === 0) await world.oneOf([restoreInPlace, recreate])(world);
  if (world.random.below(3) === 0) await rollBack(world, { isFollowed: true });
  await world.work(world.oneOf([0, 30_000]));
  await world.disturbing(TENANTS, () => unfollow(world));
}

/** The lock of a killed prune holds up new full backups until it expires. */
async function unfollow(world: World): Promise<void> {
  await world.unfollow();
  if (![...world.store.objects.keys()].some((name) => /^locks\/.*prune/.test(name))) return;
  const span = { from: world.now(), until: world.now() + LOCK_EXPIRY_MS };
  for (const tenant of TENANTS) world.models[tenant].disturb(span);
}

type Outcome = 'calm' | 'disturbed' | 'gap';

/** Sweeps the window with dry runs, which give the revision, and restores a few moments in full. */
async function checkWindow(world: World): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  const end = world.now();
  for (let at = end - WINDOW_MS - 30_000; at < end + 30_000; at += 1 + world.random.below(16_000)) {
    if (world.isMislabeled(at)) continue;
    const keyspace = world.oneOf(TENANTS);
    const model = world.models[keyspace];
    const isCalm = model.isCalm(at, world.now());
    const allowed = model.statesAt(at, world.now());
    const isFull = world.random.below(6) === 0;
    const as = `copy-${world.now()}`;
    const restored = await restoreAt(world, { keyspace, at, as, dryRun: !isFull });
    outcomes.push(restored ? (isCalm ? 'calm' : 'disturbed') : 'gap');
    if (restored === undefined) continue;
    const { revision } = restored.keyspace;
    const had = model
      .spansOf(revision)
      .map(({ from, until }) => `${world.timeOf(from)} to ${world.timeOf(until)}`);
    const problem = `${keyspace} at ${world.timeOf(at)} is restored to revision ${revision}, which it had from [${had}]`;
    assert.ok(at <= world.now() && allowed.some((state) => state.revision === revision), problem);
    if (isFull) await checkCopy(world, { as, allowed, what: `${keyspace} at ${world.timeOf(at)}` });
  }
  return outcomes;
}

async function checkNewest(world: World, keyspace: Tenant): Promise<void> {
  const allowed = world.models[keyspace].newestStates(world.now());
  const as = `copy-${world.now()}`;
  await restore(world, { keyspace, as }).catch((error: unknown) => {
    // The user must choose between a deleted keyspace and its successor.
    const name = /--backup (\S+) --at latest for the later one/.exec(String(error))?.[1];
    if (name === undefined || !world.models[keyspace].wasDeleted) throw error;
    return restore(world, { keyspace, as, name, moment: 'latest' });
  });
  await checkCopy(world, { as, allowed, what: `the newest state of ${keyspace}` });
}

async function checkCopy(
  world: World,
  { as, allowed, what }: { as: string; allowed: readonly ModelState[]; what: string },
): Promise<void> {
  world.note(`${what} is restored as ${as}`);
  const { keys, config } = await world.read(as);
  assertOneOf(
    keys,
    allowed.map((state) => state.keys),
  );
  const withKeys = allowed.filter((state) => isDeepStrictEqual(state.keys, keys));
  assertOneOf(
    config,
    withKeys.map((state) => state.config),
  );
  await remove(world, as);
}

/** Returns undefined for a gap, and fails if the moment must not be one. */
async function restoreAt(
  world: World,
  { at, ...options }: Partial<KeyspaceRestoreOptions> & { keyspace: Tenant; at: number },
): Promise<Awaited<ReturnType<typeof restore>> | undefined> {
  const isCalm = world.models[options.keyspace].isCalm(at, world.now());
  try {
    return await restore(world, { ...options, moment: { at } });
  } catch (error) {
    const isRequired = isCalm && at >= world.now() - WINDOW_MS;
    if (hasCode(error, 'NOT_FOUND') && !isRequired) return undefined;
    world.note(`${options.keyspace} cannot be restored to ${world.timeOf(at)}`);
    throw error;
  }
}

function restore(
  world: World,
  options: Partial<KeyspaceRestoreOptions> & { keyspace: Tenant },
): ReturnType<typeof restoreKeyspace> {
  return world.etcd.cluster.settle(
    restoreKeyspace({ ...world.command(), withUsers: true, ...options }),
  );
}

function remove(world: World, name: string): Promise<void> {
  return world.etcd.admin((keyspaces, limit) => keyspaces.delete(name, limit));
}

async function untilGone(world: World, name: string): Promise<void> {
  const list = () => world.etcd.admin((keyspaces, limit) => keyspaces.list(limit));
  while ((await list()).some((one) => one.name === name)) await world.etcd.cluster.run(200);
}

/** A failure shows the difference from the newest of the allowed values. */
function assertOneOf<Value>(actual: Value, allowed: readonly Value[]): void {
  assert.deepEqual(actual, allowed.find((one) => isDeepStrictEqual(one, actual)) ?? allowed.at(-1));
}
