// Follows the throughput of a cluster over time, by the request counters of its nodes.

import {
  numberIn,
  objectIn,
  objectsIn,
  parseObject,
  stringIn,
} from '../../../src/lib/kernel/json-reader.ts';
import { call } from '../../../test/harness/http-calls.ts';
import { pause } from '../../../test/harness/until.ts';
import { median } from '../compare/figures.ts';

export interface RateSample {
  readonly perSecond: number;
  readonly endMs: number;
}

const SAMPLE_MS = 5000;

/** Samples consecutive intervals. It drops the one in which `end` settles, as the load may stop. */
export async function sampleRates(url: string, end: Promise<unknown>): Promise<RateSample[]> {
  let hasEnded = false;
  void Promise.allSettled([end]).then(() => {
    hasEnded = true;
  });
  // A busy node may miss a call, and then keeps its last count.
  const counts = new Map<string, number>();
  const read = async (): Promise<{ readonly requests: number; readonly atMs: number }> => {
    const nodes = objectsIn(parseObject((await call(`${url}/v1/stats`)).body), 'nodes');
    for (const node of nodes.filter((one) => 'reads' in one)) {
      const requestsOf = (kind: string): number => numberIn(objectIn(node, kind), 'requests');
      counts.set(stringIn(node, 'name'), requestsOf('reads') + requestsOf('writes'));
    }
    const requests = [...counts.values()].reduce((sum, count) => sum + count, 0);
    return { requests, atMs: performance.now() };
  };
  const samples: RateSample[] = [];
  for (let last = await read(); ;) {
    await pause(SAMPLE_MS);
    const next = await read();
    if (hasEnded) return samples;
    const perSecond = (1000 * (next.requests - last.requests)) / (next.atMs - last.atMs);
    samples.push({ perSecond, endMs: next.atMs });
    last = next;
  }
}

export function medianRate(samples: readonly RateSample[]): number {
  return median(samples.map(({ perSecond }) => perSecond));
}
