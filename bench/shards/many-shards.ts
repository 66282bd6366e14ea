// What thousands of shards cost in which nothing happens (ADR 0018). They come from splits, as all
// shards do: the nodes split at so few bytes that each key gets a shard of its own.

import { performance } from 'node:perf_hooks';
import { connect } from '../../src/client/connect.ts';
import { PlainNodes } from '../../test/process/plain-nodes.ts';
import { until } from '../../test/process/until.ts';
import { keyOf } from '../load/key-choice.ts';
import { readMetrics } from '../node-figures.ts';
import { type IdleUsage, watchIdle } from '../process-usage.ts';
import { Progress } from '../progress.ts';
import { MEMBERS } from '../systems/bench-system.ts';
import { startMembers } from '../systems/matrixkv.ts';

/** The lowest that a node takes. A value of this size leaves no room for a second one. */
const CAPACITY_BYTES = 512;
/**
 * Made at a time: new shards are awake, and thousands of them would keep the nodes busy with one
 * another.
 */
const PORTION = 500;
const PATIENCE_MS = 600_000;
const POLL_MS = 1_000;
/** Prophet's group never sleeps, and sleeping leaders take turns at a heartbeat. */
const AWAKE_MAX = 1;
const AWAKE_SHARE_MAX = 0.02;

export interface ShardsPlan {
  readonly shards: number;
  /** How long the idle nodes are watched. */
  readonly seconds: number;
}

export interface IdleShards {
  readonly shards: number;
  /** Until all were there and slept. */
  readonly madeMs: number;
  /** One after the other. */
  readonly nodes: readonly IdleUsage[];
}

export async function measureShards(
  { shards, seconds }: ShardsPlan,
  stop: AbortSignal,
): Promise<IdleShards> {
  const progress = new Progress(Math.ceil(shards / PORTION) + 2);
  const nodes = await PlainNodes.prepare({
    nodes: MEMBERS,
    flags: ['--shard-capacity', String(CAPACITY_BYTES), '--log-level', 'warn'],
  });
  const system = await startMembers(nodes);
  try {
    const start = performance.now();
    for (let made = 1; made < shards; ) {
      progress.step(`${made} of ${shards} shards created`);
      const next = Math.min(made + PORTION, shards);
      await addShards(nodes, { from: made, to: next }, stop);
      await untilThere(nodes, { shards: next, awakeMax: PORTION }, stop);
      made = next;
    }
    progress.step('waiting for all shards to hibernate');
    const awakeMax = AWAKE_MAX + Math.ceil(shards * AWAKE_SHARE_MAX);
    await untilThere(nodes, { shards, awakeMax }, stop);
    const madeMs = performance.now() - start;
    progress.step(`measuring the idle nodes for ${seconds} s`);
    return { shards, madeMs, nodes: await watchIdle(system.pids, seconds * 1_000) };
  } finally {
    progress.close();
    await system.close();
  }
}

/**
 * Keys behind all others, so that they lie in one shard: the last one, which is cut at each of
 * them. They are written together or not at all: one of them tells whether a call without an answer
 * was carried out.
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

/** Every node holds so many shards, and nearly all of them sleep. */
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

/** The gauges are some seconds old. They count Prophet's group too. */
async function countShards(url: string) {
  const metrics = await readMetrics(url);
  const replicas = metrics.get('matrixkv_store_shards') ?? 0;
  const asleep = metrics.get('matrixkv_store_shards_asleep') ?? 0;
  return { held: replicas - 1, awake: replicas - asleep };
}
