// Passes a queue through the cluster many times: keys are written in order, and the oldest are
// deleted. Shards are small and merge quickly, so that minutes stand for months.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '../../../src/client/connect.ts';
import { readShards } from '../../../test/harness/cluster-views.ts';
import { PlainNodes } from '../../../test/harness/plain-nodes.ts';
import { directoryBytes } from '../../harness/node-figures.ts';
import { Progress } from '../../harness/progress.ts';
import { MEMBERS } from '../../systems/bench-system.ts';
import { startMembers } from '../../systems/matrixkv.ts';
import { median } from '../compare/figures.ts';

export interface QueuePlan {
  readonly liveBytes: number;
  /** How many times the live data is replaced. */
  readonly passes: number;
}

/** Disk sizes are those of the largest node. */
export interface QueueStage {
  readonly passes: number;
  /** The time without writes before the measurement. */
  readonly idleMs: number;
  readonly shards: number;
  readonly diskBytes: number;
  /** The part of the disk size that the write-ahead log takes. It has a fixed limit. */
  readonly walBytes: number;
  /** The median time to find the same oldest key again, which the scan cache serves. */
  readonly headMs: number;
  /** The median time to find it after each batch of deletes, as a consumer does. */
  readonly consumerMs: number;
  readonly countMs: number;
}

type Client = Awaited<ReturnType<typeof connect>>;

const PREFIX = 'queue/';
const VALUE_BYTES = 1000;
const BATCH_KEYS = 100;
const CAPACITIES_PER_LIVE_SIZE = 8;
const IDLE_MS = 10_000;
const READS = 201;

export async function measureQueue(
  { liveBytes, passes }: QueuePlan,
  stop: AbortSignal,
): Promise<readonly QueueStage[]> {
  const capacity = Math.ceil(liveBytes / CAPACITIES_PER_LIVE_SIZE);
  const flags = [`--shard-capacity=${capacity}`, '--merge-after=1s', '--log-level=warn'];
  const nodes = await PlainNodes.prepare({ nodes: MEMBERS, flags });
  const system = await startMembers(nodes);
  const progress = new Progress(passes);
  let kv: Client | undefined;
  try {
    kv = await connect({ endpoints: system.endpoints });
    const queue = new Queue(kv, Math.ceil(liveBytes / VALUE_BYTES / BATCH_KEYS) * BATCH_KEYS);
    const stages: QueueStage[] = [];
    for (let pass = 0; pass <= passes; pass += 1) {
      if (pass > 0) progress.step(`pass ${pass}`);
      const isMeasured = pass === 1 || pass === passes;
      await queue.pass(stop, isMeasured);
      for (const idleMs of isMeasured ? [0, IDLE_MS] : []) {
        await sleep(idleMs, undefined, { signal: stop });
        stages.push({ passes: pass, idleMs, ...(await sizesOf(nodes)), ...(await queue.time()) });
      }
    }
    return stages;
  } finally {
    progress.close();
    await kv?.close();
    await system.close();
  }
}

class Queue {
  readonly #kv: Client;
  readonly #length: number;
  #tail = 0;
  #consumerMs: number[] = [];

  constructor(kv: Client, length: number) {
    this.#kv = kv;
    this.#length = length;
  }

  /** Appends as many keys as the queue holds, and deletes the ones that they push out. */
  async pass(stop: AbortSignal, isMeasured: boolean): Promise<void> {
    this.#consumerMs = [];
    for (const end = this.#tail + this.#length; this.#tail < end; this.#tail += BATCH_KEYS) {
      stop.throwIfAborted();
      const values = randomBytes(BATCH_KEYS * VALUE_BYTES);
      const puts = keysFrom(this.#tail).map((key, at) => {
        return {
          type: 'put',
          key,
          value: values.subarray(at * VALUE_BYTES, (at + 1) * VALUE_BYTES),
        } as const;
      });
      const head = this.#tail - this.#length;
      const deletes = keysFrom(head).map((key) => ({ type: 'delete', key }) as const);
      await Promise.all([this.#kv.batch(puts), head >= 0 && this.#kv.batch(deletes)]);
      if (isMeasured) this.#consumerMs.push(await this.#timeHead(head + BATCH_KEYS));
    }
  }

  async time(): Promise<Pick<QueueStage, 'headMs' | 'consumerMs' | 'countMs'>> {
    const times: number[] = [];
    while (times.length < READS) times.push(await this.#timeHead(this.#tail - this.#length));
    const startedAt = performance.now();
    assert.equal(await this.#kv.count({ prefix: PREFIX }), this.#length);
    const countMs = performance.now() - startedAt;
    return { headMs: median(times), consumerMs: median(this.#consumerMs), countMs };
  }

  async #timeHead(expected: number): Promise<number> {
    const startedAt = performance.now();
    const found: string[] = [];
    for await (const { key } of this.#kv.scan({ prefix: PREFIX, limit: 1 }))
      found.push(Buffer.from(key).toString());
    const ms = performance.now() - startedAt;
    assert.deepEqual(found, keysFrom(expected).slice(0, 1));
    return ms;
  }
}

function keysFrom(first: number): readonly string[] {
  return Array.from(
    { length: BATCH_KEYS },
    (_, at) => PREFIX + String(first + at).padStart(12, '0'),
  );
}

async function sizesOf(
  nodes: PlainNodes,
): Promise<Pick<QueueStage, 'shards' | 'diskBytes' | 'walBytes'>> {
  const largest = async (prefix: string): Promise<number> =>
    Math.max(
      ...(await Promise.all(
        nodes.urls().map((_, at) => directoryBytes(join(nodes.dataDirectory(at), 'db'), prefix)),
      )),
    );
  const shards = (await readShards(nodes.url(0))).length;
  return { shards, diskBytes: await largest(''), walBytes: await largest('RAFTLOG-') };
}
