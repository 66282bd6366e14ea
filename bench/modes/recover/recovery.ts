// Measures recovery times: failover after a leader is killed, the restart of a node with a lot of
// data, and re-replication to another node after a node is permanently lost.

import { performance } from 'node:perf_hooks';
import { readShards, storeIdOf } from '../../../test/harness/cluster-views.ts';
import { PlainNodes } from '../../../test/harness/plain-nodes.ts';
import { until } from '../../../test/harness/until.ts';
import { Progress } from '../../harness/progress.ts';
import { fillKeys } from '../../load/load-run.ts';
import { MEMBERS } from '../../systems/bench-system.ts';
import { startMembers, untilReplicated } from '../../systems/matrixkv.ts';
import { measureFailOver } from './fail-over.ts';

const VALUE_BYTES = 16 * 1024;
const PATIENCE_MS = 600_000;
/** The time until a lost node counts as down. The default of minutes would only add waiting. */
const STORE_DOWN = '5s';
/** The spare node, which starts when another node is lost. */
const SPARE = MEMBERS;

export interface RecoveryPlan {
  /** The number of leader kills, and also of node restarts. */
  readonly rounds: number;
  readonly dataBytes: number;
}

export interface Recovery {
  readonly failOverMs: readonly number[];
  readonly restartMs: readonly number[];
  /** The time from the first to the last replica on the new node. */
  readonly replicationMs: number;
  readonly dataBytes: number;
}

export async function measureRecovery(plan: RecoveryPlan, stop: AbortSignal): Promise<Recovery> {
  const { rounds } = plan;
  const progress = new Progress(2 * rounds + 2);
  const nodes = await prepareWithSpare();
  const system = await startMembers(nodes);
  const members = Array.from({ length: MEMBERS }, (_, index) => index);
  const step = async (what: string): Promise<void> => {
    progress.step(what);
    stop.throwIfAborted();
    await nodes.untilReady(members, PATIENCE_MS);
    await untilReplicated(nodes, { members, withinMs: PATIENCE_MS });
  };
  try {
    const failOverMs: number[] = [];
    for (let round = 1; round <= rounds; round += 1) {
      await step(`killing the leader, ${round} of ${rounds}`);
      failOverMs.push(await measureFailOver(nodes, members));
    }
    await step('writing data');
    const keys = Math.ceil(plan.dataBytes / VALUE_BYTES);
    await fillKeys(system, { keys, valueBytes: VALUE_BYTES }, stop);
    const restartMs: number[] = [];
    for (let round = 1; round <= rounds; round += 1) {
      await step(`killing and restarting a node, ${round} of ${rounds}`);
      restartMs.push(await measureRestart(nodes, round % MEMBERS));
    }
    await step('re-replicating a lost node');
    const replicationMs = await measureReplication(nodes);
    return { failOverMs, restartMs, replicationMs, dataBytes: keys * VALUE_BYTES };
  } finally {
    progress.close();
    await system.close();
  }
}

export function prepareWithSpare(): Promise<PlainNodes> {
  return PlainNodes.prepare({ nodes: MEMBERS + 1, flags: ['--store-down-after', STORE_DOWN] });
}

/** Returns the time from process start to readiness. */
export async function measureRestart(nodes: PlainNodes, index: number): Promise<number> {
  await nodes.kill(index);
  const start = performance.now();
  await nodes.start(index);
  await nodes.untilReady([index], PATIENCE_MS);
  return performance.now() - start;
}

/** Loses the last member. */
export async function measureReplication(nodes: PlainNodes): Promise<number> {
  const [kept, lost] = [0, MEMBERS - 1];
  await nodes.kill(lost);
  await nodes.start(SPARE);
  await nodes.untilReady([SPARE], PATIENCE_MS);
  const spare = await storeIdOf(nodes.url(kept), `node${SPARE}`);
  await until({ what: 'a replica on the new node', withinMs: PATIENCE_MS }, async () => {
    const shards = await readShards(nodes.url(kept));
    const isThere = shards.some(({ replicas }) => replicas.some((r) => r.storeId === spare));
    return isThere ? '' : 'all';
  });
  const start = performance.now();
  await untilReplicated(nodes, { members: [kept, 1, SPARE], withinMs: PATIENCE_MS });
  return performance.now() - start;
}
