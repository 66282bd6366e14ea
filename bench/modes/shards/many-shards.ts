// Measures the cost of thousands of idle shards (ADR 0018). Like all shards, they are created by
// splits: the shard capacity is so small that each key gets its own shard.

import { performance } from 'node:perf_hooks';
import { connect } from '../../../src/client/connect.ts';
import { readShards } from '../../../test/harness/cluster-views.ts';
import { PlainNodes } from '../../../test/harness/plain-nodes.ts';
import { until } from '../../../test/harness/until.ts';
import { readMetrics } from '../../harness/node-figures.ts';
import { type IdleUsage, watchIdle } from '../../harness/process-usage.ts';
import { Progress } from '../../harness/progress.ts';
import { keyOf } from '../../load/key-choice.ts';
import { MEMBERS } from '../../systems/bench-system.ts';
import { startMembers } from '../../systems/matrixkv.ts';

/** The smallest capacity that a node accepts. One value of this size fills a shard. */
const CAPACITY_BYTES = 512;
/** The node flags that `createShards` needs. */
export const SMALL_SHARDS = ['--shard-capacity', String(CAPACITY_BYTES), '--log-level', 'warn'];
/**
 * The number of shards created at a time. New shards are awake, and the Raft traffic of thousands
 * would overload the nodes.
 */
const PORTION = 500;
const PATIENCE_MS = 600_000;
const POLL_MS = 1_000;
/** Several scheduling rounds of Prophet. */
const BALANCE_POLL_MS = 3_000;
/** Prophet's group never hibernates, and hibernating leaders take turns to send a heartbeat. */
const AWAKE_MAX = 1;
const AWAKE_SHARE_MAX = 0.02;

export interface ShardsPlan {
  readonly shards: number;
  /** How long the idle nodes are measured. */
  readonly seconds: number;
}

export interface IdleShards {
  readonly shards: number;
  /** The time until all shards existed and hibernated. */
  readonly madeMs: number;
  /** In node order. */
  readonly nodes: readonly IdleUsage[];
}

export async function measureShards(
  { shards, seconds }: ShardsPlan,
  stop: AbortSignal,
): Promise<IdleShards> {
  const progress = new Progress(stepsToCreate(shards) + 3);
  const nodes = await PlainNodes.prepare({ nodes: MEMBERS, flags: SMALL_SHARDS });
  const system = await startMembers(nodes);
  try {
    const start = performance.now();
    await createShards(nodes, { shards, progress, stop });
    progress.step('waiting for Prophet to balance the leaders');
    await untilLeadersStay(nodes, stop);
    progress.step('waiting for all shards to hibernate');
    await untilAsleep(nodes, { shards, stop });
    const madeMs = performance.now() - start;
    progress.step(`measuring the idle nodes for ${seconds} s`);
    return { shards, madeMs, nodes: await watchIdle(system.pids, seconds * 1_000) };
  } finally {
    progress.close();
    await system.close();
  }
}

interface Wanted {
  readonly shards: number;
  readonly stop: AbortSignal;
}

/** The number of progress steps that `createShards` takes. */
export function stepsToCreate(shards: number): number {
  return Math.ceil(shards / PORTION);
}

export async function createShards(
  nodes: PlainNodes,
  { shards, progress, stop }: Wanted & { readonly progress: Progress },
): Promise<void> {
  for (let made = 1; made < shards;) {
    progress.step(`${made} of ${shards} shards created`);
    const next = Math.min(made + PORTION, shards);
    await addShards(nodes, { from: made, to: next }, stop);
    await untilThere(nodes, { shards: next, awakeMax: PORTION }, stop);
    made = next;
  }
}

/** New shards keep the leader of their parent, and a node that transfers leaders is not idle. */
async function untilLeadersStay(nodes: PlainNodes, stop: AbortSignal): Promise<void> {
  let previous = '';
  await until(
    { what: 'stable leaders', withinMs: PATIENCE_MS, pollMs: BALANCE_POLL_MS },
    async () => {
      if (stop.aborted) return '';
      const leaders = (await readShards(nodes.url(0)))
        .map(({ leaderStoreId }) => leaderStoreId)
        .join();
      const haveMoved = leaders !== previous;
      previous = leaders;
      return haveMoved ? 'the end of the transfers' : '';
    },
  );
}

export async function untilAsleep(nodes: PlainNodes, { shards, stop }: Wanted): Promise<void> {
  const awakeMax = AWAKE_MAX + Math.ceil(shards * AWAKE_SHARE_MAX);
  await untilThere(nodes, { shards, awakeMax }, stop);
}

/**
 * Writes keys that sort after all others, so that they belong to the last shard, which then splits
 * at each of them. The batch is atomic, so reading one key shows whether a call without a response
 * was applied.
 */
async function addShards(
  nodes: PlainNodes,
  { from, to }: { readonly from: number; readonly to: number },
  stop: AbortSignal,
): Promise<void> {
  const endpoints = nodes.urls().map((_, index) => nodes.peerAddress(index));
  const client = await connect({ endpoints });
  try {
    const value = new Uint8Array(CAPACITY_BYTES);
    const keys = Array.from({ length: to - from }, (_, offset) => keyOf(from + offset));
    await until({ what: `${to} keys`, withinMs: PATIENCE_MS, pollMs: POLL_MS }, async () => {
      const isDone = stop.aborted || (await client.get(keyOf(from))) !== undefined;
      if (!isDone) await client.batch(keys.map((key) => ({ type: 'put', key, value })));
      return '';
    });
  } finally {
    await client.close();
  }
}

/** Waits until every node has the wanted number of shards, and nearly all of them hibernate. */
async function untilThere(
  nodes: PlainNodes,
  wanted: { readonly shards: number; readonly awakeMax: number },
  stop: AbortSignal,
): Promise<void> {
  const wait = { what: `${wanted.shards} shards`, withinMs: PATIENCE_MS, pollMs: POLL_MS };
  await until(wait, async () => {
    if (stop.aborted) return '';
    const counts = await Promise.all(nodes.urls().map(countShards));
    const isThere = counts.every(
      ({ held, awake }) => held >= wanted.shards && awake <= wanted.awakeMax,
    );
    return isThere ? '' : JSON.stringify(counts);
  });
  stop.throwIfAborted();
}

/** The gauges lag by a few seconds, and they include Prophet's group. */
export async function countShards(url: string): Promise<{ held: number; awake: number }> {
  const metrics = await readMetrics(url);
  const replicas = metrics.get('matrixkv_store_shards') ?? 0;
  const asleep = metrics.get('matrixkv_store_shards_asleep') ?? 0;
  return { held: replicas - 1, awake: replicas - asleep };
}
