// A simulated cluster splits, moves and loses nodes; again and again the disks are looked at as if
// all processes had died in that moment, and some of them are lost. What is left must recover:
// every key is held once, and nothing that any surviving replica had applied is missing.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { every } from '../../../src/lib/kernel/clock.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { NO_ID } from '../../../src/lib/kernel/ids.ts';
import { chance, type Random, SeededRandom } from '../../../src/lib/kernel/random.ts';
import type { Engine } from '../../../src/node/core/storage/engine.ts';
import { dataRange } from '../../../src/node/core/storage/keys.ts';
import { applyPlan } from '../../../src/recover/apply.ts';
import { collectReport } from '../../../src/recover/collect.ts';
import type { NodeReport } from '../../../src/recover/node-report.ts';
import { makePlan, type Plan } from '../../../src/recover/plan.ts';
import { STEADY } from '../../sim/clients/load.ts';
import { EVERY_RUN } from '../../sim/cluster-run.ts';
import { simulate } from '../../sim/simulation.ts';
import { drawSettings, makeRealNode } from '../../sim/world/real-node.ts';
import { SimulatedClock } from '../../sim/world/simulated-clock.ts';
import { FIVE } from '../../sim/world/topologies.ts';
import { AppliedKeys } from './applied-keys.ts';
import { restart } from './restarted-cluster.ts';

const NOW = Date.UTC(2026, 11, 1);
const FIRST_SEED = Number(process.env['MATRIXKV_SEED'] ?? 1);
const SEEDS = 8;
const COLD_RECOVERIES = 20;
const NO_MERGES = { shardCapacityBytes: 60, mergeAfterMs: 0, mergesKeys: false, looksEveryMs: 400 };
const EMPTY_MERGES = { ...NO_MERGES, mergeAfterMs: 20 };
/** The shards have room for each other's keys, and a merge is over within a few looks. */
const COLD_MERGES = {
  shardCapacityBytes: 1_000,
  mergeAfterMs: 20,
  mergesKeys: true,
  looksEveryMs: 100,
};
const FAULTS_MS = 12_000;
/** Of so many recovered clusters one is started, and must serve every key. */
const SERVED_OF = 8;
/** Of so many survivors one is wished to be a member of Prophet; often nobody is. */
const PROPHETS_OF = 6;
const MERGING = {
  clients: 3,
  load: { ...STEADY, deletePercent: 30 },
  errands: { transfers: false, drains: false, splitsAmongKeys: 12, pauseMsMax: 100 },
};

interface Loss {
  readonly seed: number;
  readonly atMs: number;
  readonly lost: readonly string[];
  readonly left: ReadonlyMap<string, Engine>;
}

test('lesson 17: the surviving data is recovered completely, whichever disks are lost and when', async (t) => {
  const counts = { recovered: 0, restarts: 0, cut: 0, empty: 0, needless: 0, hopeless: 0 };
  const random = new SeededRandom(FIRST_SEED);
  for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed += 1) {
    for (const loss of await drawLosses(seed, seed % 2 === 0 ? EMPTY_MERGES : NO_MERGES)) {
      const plan = await recover(loss, random).catch(failureAt(loss));
      if (typeof plan === 'string') counts[plan] += 1;
      else {
        counts.recovered += 1;
        counts.restarts += plan.restarts.length;
        counts.cut += plan.restarts.filter(({ parts }) => parts.some((p) => !p.isKept)).length;
        counts.empty += plan.empties.length;
      }
    }
  }
  t.diagnostic(JSON.stringify(counts));
  assert.ok(counts.recovered > 20 && counts.restarts > 50, JSON.stringify(counts));
});

test('the keys of a shard are recovered if disks are lost while it merges', async () => {
  const random = new SeededRandom(FIRST_SEED);
  let recovered = 0;
  for (let seed = FIRST_SEED; recovered < COLD_RECOVERIES; seed += 1) {
    assert.ok(seed < FIRST_SEED + COLD_RECOVERIES, `Only ${recovered} recoveries met a merge`);
    for (const loss of await drawLosses(seed, COLD_MERGES)) {
      if (!(await hasFrozenKeys(loss))) continue;
      if (typeof (await recover(loss, random).catch(failureAt(loss))) !== 'string') recovered += 1;
    }
  }
});

function failureAt({ seed, atMs, lost }: Loss): (cause: unknown) => never {
  return (cause) => {
    throw new Error(`Seed ${seed} at ${atMs} ms without ${lost.join()}`, { cause });
  };
}

async function hasFrozenKeys({ left }: Loss): Promise<boolean> {
  for (const engine of left.values()) {
    const [report] = await collectAll(new Map([['', engine]]));
    for (const { meta } of report?.replicas.filter(({ isFrozen }) => isFrozen) ?? []) {
      const { entries } = await engine.scan({ ...dataRange(meta), limit: 1, bytesMax: 1 });
      if (entries.length > 0) return true;
    }
  }
  return false;
}

async function drawLosses(
  seed: number,
  { looksEveryMs, ...merges }: typeof NO_MERGES,
): Promise<readonly Loss[]> {
  const random = new SeededRandom(seed);
  const settings = { ...drawSettings(random), drains: false, ...merges };
  const losses: Loss[] = [];
  await simulate({
    prophets: EVERY_RUN.prophets,
    calmMsMax: EVERY_RUN.calmMsMax,
    seed,
    nodes: FIVE,
    makeNode: makeRealNode(settings),
    faultsMs: FAULTS_MS,
    clients: 8,
    keys: 12,
    ...(merges.mergeAfterMs > 0 && MERGING),
    onBegin: ({ scheduler, world }) => {
      const clock = new SimulatedClock({ scheduler });
      every(clock, looksEveryMs, () => {
        const lost = FIVE.filter(() => chance(random, 1, 2));
        if (lost.length === 0 || lost.length === FIVE.length) return;
        const left = new Map([...world.disks()].filter(([name]) => !lost.includes(name)));
        losses.push({ seed, atMs: Math.round(scheduler.now()), lost, left });
      });
    },
  });
  return losses;
}

/** What was done, or why nothing was. */
async function recover(
  { lost, left }: Loss,
  random: Random,
): Promise<Plan | 'needless' | 'hopeless'> {
  const reports = await collectAll(left);
  const prophets = reports.map(({ node }) => node).filter(() => chance(random, 1, PROPHETS_OF));
  const wish = { lost: lostOnes(reports, lost), acceptsEmpty: true, now: NOW, prophets };
  const plan = planOrReason(reports, wish);
  if (typeof plan === 'string') return plan;
  const applied = await AppliedKeys.of(left, reports);
  for (const engine of left.values()) await applyPlan(inOneBatch(engine), { plan, now: NOW });
  const after = await collectAll(left);
  const again = { lost: lostOnes(after, lost), acceptsEmpty: false, now: NOW };
  assert.equal(planOrReason(after, again), 'needless');
  await applied.assertKept(left, after);
  if (chance(random, 1, SERVED_OF)) await restart(left, plan);
  return plan;
}

/** What the log beside the database takes is there before the batch: that would be half a plan. */
function inOneBatch(engine: Engine): Engine {
  return {
    get: (key) => engine.get(key),
    scan: (options) => engine.scan(options),
    snapshot: (ranges) => engine.snapshot(ranges),
    compact: (range) => engine.compact(range),
    stats: () => engine.stats(),
    close: () => engine.close(),
    write: (operations, survives) => {
      assert.ok(operations.every(({ inLog }) => inLog !== true));
      return engine.write(operations, survives);
    },
  };
}

async function collectAll(disks: ReadonlyMap<string, Engine>): Promise<readonly NodeReport[]> {
  const reports: NodeReport[] = [];
  for (const engine of disks.values()) {
    try {
      reports.push(await collectReport(engine));
    } catch (error) {
      // It had not started yet.
      assert.ok(error instanceof MatrixError && error.code === 'INVALID_ARGUMENT', String(error));
    }
  }
  return reports;
}

/** Those that are left may never have heard of a node, or know only the id of its store. */
function lostOnes(reports: readonly NodeReport[], lost: readonly string[]): readonly string[] {
  const prophets = reports.flatMap(({ prophet }) => (prophet === undefined ? [] : [prophet]));
  const stores = prophets.flatMap((prophet) => prophet.stores);
  const names = new Set([
    ...stores.map(({ name }) => name),
    ...prophets.flatMap(({ memberNames }) => memberNames),
  ]);
  const known = new Set([...stores.map(({ id }) => id), ...reports.map(({ storeId }) => storeId)]);
  const metas = reports.flatMap(({ replicas }) => replicas.map(({ meta }) => meta));
  const nameless = metas.flatMap(({ replicas }) => replicas.map(({ storeId }) => storeId));
  const ids = new Set(nameless.filter((id) => id !== NO_ID && !known.has(id)));
  return [...lost.filter((name) => names.has(name)), ...[...ids].map(String)];
}

function planOrReason(
  reports: readonly NodeReport[],
  wish: Parameters<typeof makePlan>[1],
): Plan | 'needless' | 'hopeless' {
  try {
    return makePlan(reports, wish);
  } catch (error) {
    if (!(error instanceof MatrixError) || error.code !== 'PRECONDITION_FAILED') throw error;
    if (error.text.startsWith('Nothing needs to be recovered')) return 'needless';
    assert.match(error.text, /^No surviving store/);
    return 'hopeless';
  }
}
