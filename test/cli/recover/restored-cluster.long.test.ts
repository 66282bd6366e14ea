// Recoveries of a restored cluster: versions never repeat, and shards keep their restore state.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { versionFloorAt } from '../../../src/lib/api/kv/version-floor.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { MemoryEngine } from '../../../src/node/core/storage/testing/memory-engine.ts';
import { KvMachine } from '../../../src/node/features/kv/state/kv-machine.ts';
import { engineReader } from '../../../src/node/features/kv/testing/machine-harness.ts';
import { applyPlan } from '../../../src/recover/apply.ts';
import { collectReport } from '../../../src/recover/collect.ts';
import { describePlan } from '../../../src/recover/describe-plan.ts';
import { makePlan, type Plan } from '../../../src/recover/plan.ts';
import { BACKUP, entriesOf, RestoreCluster } from '../../node/cluster/restore-cluster.ts';

const RESTORED_AT = Date.UTC(2026, 11, 1);
const RECOVERED_AT = RESTORED_AT + 60_000;
const AHEAD_OF_CLOCK = 9 * 2 ** 45;

async function restoring(versionFloor: number): Promise<RestoreCluster> {
  const cluster = await RestoreCluster.start();
  await cluster.begin(BACKUP, versionFloor);
  await cluster.split('m');
  await cluster.load(entriesOf('a', 'z'));
  return cluster;
}

/** Stops n3, and returns its disk. It is the only survivor. */
async function survivorOf(cluster: RestoreCluster): Promise<MemoryEngine> {
  await cluster.nodes.run(300);
  const { node, state } = cluster.nodes.member('n3');
  await cluster.nodes.settle(node.stop());
  return new MemoryEngine({ state });
}

async function planFor(engine: MemoryEngine): Promise<Plan> {
  const request = { lost: ['n1', 'n2'], acceptsEmpty: false, now: RECOVERED_AT };
  return makePlan([await collectReport(engine)], request);
}

/** The lines of the plan that name the shards which it opens to clients. */
async function openedIn(engine: MemoryEngine): Promise<readonly string[]> {
  const text = describePlan(await planFor(engine));
  const lines = text.match(/(?<=^ {2}shard \d+, ).*/gm) ?? [];
  assert.equal(text.includes('restore the backup into a new cluster'), lines.length > 0, text);
  return lines;
}

/** Returns the state machines of the recovered shards. */
async function recover(engine: MemoryEngine, edit = (plan: Plan) => plan): Promise<KvMachine[]> {
  const plan = edit(await planFor(engine));
  await applyPlan(engine, { plan, now: RECOVERED_AT });
  const shards = (await collectReport(engine)).replicas.filter(({ meta }) => meta.id !== 0);
  assert.equal(shards.length, 2);
  const machines = shards.map(({ meta }) => new KvMachine(meta.id, () => meta));
  for (const machine of machines) await machine.load(engineReader(engine));
  return machines;
}

const withSlowClock = (plan: Plan): Plan => ({ ...plan, firstVersion: 2 ** 45 });

for (const [name, floor, edit] of [
  ['a restored cluster', versionFloorAt(RESTORED_AT), undefined],
  ['a restored cluster, with the plan of a slow clock', versionFloorAt(RESTORED_AT), withSlowClock],
  ['a cluster whose versions are ahead of the clock', AHEAD_OF_CLOCK, undefined],
  ['a cluster ahead of the clock, with the plan of a slow clock', AHEAD_OF_CLOCK, withSlowClock],
] as const) {
  test(`a recovery skips the versions of lost writes in ${name}`, async () => {
    const cluster = await restoring(floor);
    await cluster.finish();
    const engine = await survivorOf(cluster);
    assert.deepEqual(await openedIn(engine), []);
    const put = { key: utf8('a'), value: utf8('lost') };
    const lost = await cluster.call(({ kv }, options) => kv.put(put, options));
    for (const { counters, phase } of await recover(engine, edit)) {
      assert.ok(counters.lastVersion >= lost.version);
      assert.deepEqual(phase, { phase: 'finished', backupId: BACKUP });
      // A later restore knows nothing of this recovery, and starts at the floor of its time.
      const isAhead = counters.lastVersion >= versionFloorAt(RECOVERED_AT + 1);
      assert.equal(isAhead, floor > versionFloorAt(RESTORED_AT));
    }
  });
}

test('a recovery keeps the shards of an unfinished restore closed', async () => {
  const engine = await survivorOf(await restoring(1));
  assert.deepEqual(await openedIn(engine), []);
  for (const { phase } of await recover(engine)) {
    assert.deepEqual(phase, { phase: 'loading', backupId: BACKUP });
  }
});

test('a recovery opens a survivor that missed the end of the restore, and its plan says so', async () => {
  const cluster = await restoring(1);
  await cluster.step('z', { action: 'finish', backupId: BACKUP });
  const engine = await survivorOf(cluster);
  assert.match(
    (await openedIn(engine)).join('\n'),
    /^\(first key\) to \S+: .*KEYS MAY BE MISSING$/,
  );
  for (const { phase } of await recover(engine)) {
    assert.deepEqual(phase, { phase: 'finished', backupId: BACKUP });
  }
});

test('a plan names the unwritten shards, which can no longer await a restore', async () => {
  const cluster = await RestoreCluster.start();
  await cluster.nodes.run(5_000);
  const engine = await survivorOf(cluster);
  assert.deepEqual(await openedIn(engine), ['(first key) to (no end): it was never written']);
});

test('a plan names a range that it recreates empty during a restore', async () => {
  const report = await collectReport(await survivorOf(await restoring(1)));
  const replicas = report.replicas.filter(({ meta }) => meta.start.length === 0);
  const request = { lost: ['n1', 'n2'], acceptsEmpty: true, now: RECOVERED_AT };
  const text = describePlan(makePlan([{ ...report, replicas }], request));
  assert.match(text, /^ {2}shard \d+, \S+ to \(no end\): it is recreated empty$/m);
});
