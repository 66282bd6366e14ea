// Counts the requests that this store serves for each shard, in windows of a few seconds.

import type { Clock } from '../../../lib/kernel/clock.ts';
import type { ShardLoad } from '../../../lib/kernel/cluster/shard-load.ts';
import type { ShardId } from '../../../lib/kernel/ids.ts';
import type { Random } from '../../../lib/kernel/random.ts';
import type { Operation, RequestListener } from '../../core/routing/shard-operation.ts';
import type { ShardMeta } from '../../core/shard/model/shard-meta.ts';
import type { ShardAddress } from '../../core/store/shard-access.ts';
import { type KeySpan, spanOf } from './split-keys.ts';

/** One shard's requests in the window that has just ended. */
export interface Measured extends ShardAddress, ShardLoad {
  /** Empty unless `sample` was called at the start of the window. */
  readonly samples: readonly KeySpan[];
}

interface Counts extends ShardAddress {
  readonly since: number;
  reads: number;
  writes: number;
  readonly samples: KeySpan[];
  /** The mean number of requests between two samples. */
  sampleEvery: number;
  untilSample: number;
}

/** Enough to divide a shard into twelve parts that differ by about a tenth. */
const SAMPLES = 1024;

export class LoadMeter implements RequestListener {
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #counts = new Map<ShardId, Counts>();
  #windowMs = 0;
  #windowStart: number;

  constructor(clock: Clock, random: Random) {
    this.#clock = clock;
    this.#random = random;
    this.#windowStart = clock.now();
  }

  record<Request>(operation: Operation<Request, unknown>, request: Request & ShardAddress): void {
    const counts = this.#countsOf(request);
    if (counts === undefined) return;
    if (operation.isLogged === true || operation.isWrite(request))
      counts.writes += operation.countOf?.(request) ?? 1;
    else counts.reads += 1;
    counts.untilSample -= 1;
    if (counts.untilSample > 0 || counts.samples.length >= 2 * SAMPLES) return;
    // The gaps are random, because clients may cycle through their keys.
    counts.untilSample = 1 + this.#random.below(2 * counts.sampleEvery - 1);
    const [key, ...others] = operation.keysOf?.(request) ?? [operation.keyOf(request)];
    counts.samples.push(spanOf(key, others));
  }

  /** Counts reads that a follower has served. The leader does not learn their keys. */
  recordReads({ id, epoch }: ShardMeta, reads: number): void {
    const counts = this.#countsOf({ shardId: id, generation: epoch.generation });
    if (counts !== undefined) counts.reads += reads;
  }

  /** Starts the next window. A shard without requests is reported once more, and then forgotten. */
  endWindow(): readonly Measured[] {
    const now = this.#clock.now();
    this.#windowMs = now - this.#windowStart;
    this.#windowStart = now;
    const measured: Measured[] = [];
    for (const counts of [...this.#counts.values()]) {
      const { shardId, generation, since, reads, writes, samples } = counts;
      if (reads + writes === 0) this.#counts.delete(shardId);
      else this.#restart(counts);
      // A new shard counts from its first request. Skip it if that time is too short for a rate.
      const seconds = (now - since) / 1000;
      if (now - since <= this.#windowMs / 4) continue;
      measured.push({
        shardId,
        generation,
        reads: reads / seconds,
        writes: writes / seconds,
        samples,
      });
    }
    return measured;
  }

  /** Samples the shard's keys during the window that has just begun. */
  sample({ shardId, reads, writes }: Measured): void {
    const counts = this.#counts.get(shardId);
    if (counts === undefined) return;
    counts.sampleEvery = Math.ceil(((reads + writes) * this.#windowMs) / 1000 / SAMPLES);
    counts.untilSample = 1;
  }

  /** The shard's counts, which restart at a new generation. Undefined for an earlier one. */
  #countsOf(address: ShardAddress): Counts | undefined {
    const counts = this.#counts.get(address.shardId);
    if (counts === undefined || counts.generation < address.generation)
      return this.#restart(address);
    return counts.generation === address.generation ? counts : undefined;
  }

  #restart({ shardId, generation }: ShardAddress): Counts {
    const counts = {
      shardId,
      generation,
      since: this.#clock.now(),
      reads: 0,
      writes: 0,
      samples: [],
      sampleEvery: 1,
      untilSample: Number.POSITIVE_INFINITY,
    };
    this.#counts.set(shardId, counts);
    return counts;
  }
}
