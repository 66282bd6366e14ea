// Measures how long a backup delays writes in a cluster with many shards, most of which hibernate.

import { performance } from 'node:perf_hooks';
import type { Client } from '../../../src/client/connect.ts';
import { pause } from '../../../test/harness/until.ts';
import { keyOf } from '../../load/key-choice.ts';
import type { MeasuredCluster } from './measured-cluster.ts';

const WRITERS = 16;
/** Writers that never rest would compete with the nodes for the processor. */
const GAP_MS = 10;
/** Wakes the writers' shards before the measurement. */
const WARMUP_MS = 300;

export interface WritePause {
  /** The highest latency of a write while `mkv backup create` ran. */
  readonly longestWriteMs: number;
  /** The upper bound that the command reported. */
  readonly reportedMs: number;
}

/** Each writer has its own shard. A failed write fails the measurement. */
export async function measureWritePause(
  { client, run }: MeasuredCluster,
  { shards, location }: { readonly shards: number; readonly location: string },
): Promise<WritePause> {
  const keys = Array.from({ length: WRITERS }, (_, at) =>
    keyOf(Math.floor((at * shards) / WRITERS)),
  );
  const state = { isMeasuring: false, isOver: false };
  const backUp = async (): Promise<number> => {
    await pause(WARMUP_MS);
    state.isMeasuring = true;
    const { result } = await run(['backup', 'create', location, '--rate', 'unlimited']);
    return Number(result['pauseMs']);
  };
  const [reportedMs, ...latencies] = await Promise.all([
    backUp().finally(() => {
      state.isOver = true;
    }),
    ...keys.map((key) => longestWriteMs(client, { key, state })),
  ]);
  return { longestWriteMs: Math.max(...latencies), reportedMs };
}

async function longestWriteMs(
  client: Client,
  writer: {
    readonly key: string;
    readonly state: { readonly isMeasuring: boolean; readonly isOver: boolean };
  },
): Promise<number> {
  const { key, state } = writer;
  let longestMs = 0;
  for (let number = 0; !state.isOver; number += 1) {
    const start = performance.now();
    await client.put(key, String(number));
    if (state.isMeasuring) longestMs = Math.max(longestMs, performance.now() - start);
    await pause(GAP_MS);
  }
  return longestMs;
}
