// Computes replica hashes in the background, with limited concurrency. A hash covers a shard's
// state at one applied index: its range, its members and everything that a snapshot would copy. The
// scan doubles as a scrub, which finds checksum errors in keys that are never read (lesson 23).
//
// Only the latest hash of each shard is kept, in memory. After a restart there is nothing to
// compare until the next check.

import { createHash, type Hash } from 'node:crypto';
import { ByteWriter } from '../../../../lib/kernel/byte-codec.ts';
import type { KeyRange } from '../../../../lib/kernel/bytes.ts';
import { type Clock, sleep } from '../../../../lib/kernel/clock.ts';
import type { LogIndex, ShardId } from '../../../../lib/kernel/ids.ts';
import type { ShardMeta } from '../../shard/model/shard-meta.ts';
import { encodeShardMeta } from '../../shard/model/shard-meta-codec.ts';
import { CorruptRecordError, openRecord } from '../../storage/checksum.ts';
import type { Engine, EngineEntry, EngineSnapshot } from '../../storage/engine.ts';
import { readPages } from '../../storage/read-pages.ts';
import type { StoreContext } from '../store-context.ts';

/** The response to a request for a replica's hash at an index. */
export type HashResult =
  /** The hash was never requested, was discarded, or was skipped at the concurrency limit. */
  | { readonly type: 'unknown' }
  | { readonly type: 'pending' }
  | { readonly type: 'done'; readonly hash: Uint8Array };

export type StateHashesOptions = Pick<
  StoreContext,
  'engine' | 'kindOf' | 'clock' | 'observer' | 'recordCorrupted'
>;

/** Limited because each computation holds an engine snapshot, which pins deleted files. */
const RUNNING_MAX = 2;
const PAGE_KEYS = 1000;
const PAGE_BYTES = 256 * 1024;
/** The pause between pages. It limits the scan to about 12 MiB/s to protect client latency. */
const PAGE_EVERY_MS = 20;
const UNKNOWN: HashResult = { type: 'unknown' };

interface Computation {
  readonly index: LogIndex;
  result: HashResult;
}

export class StateHashes {
  readonly #options: StateHashesOptions;
  readonly #newest = new Map<ShardId, Computation>();
  readonly #running = new Set<Promise<void>>();
  #isStopped = false;

  constructor(options: StateHashesOptions) {
    this.#options = options;
  }

  /** Must be called while the engine holds the shard's state as of exactly this index. */
  begin(meta: ShardMeta, index: LogIndex): void {
    const computation: Computation = { index, result: UNKNOWN };
    this.#newest.set(meta.id, computation);
    if (this.#running.size >= RUNNING_MAX || this.#isStopped) return;
    computation.result = { type: 'pending' };
    const running = this.#compute(meta, computation).finally(() => this.#running.delete(running));
    this.#running.add(running);
  }

  /** The local replica's hash at exactly this index. */
  at(shardId: ShardId, index: LogIndex): HashResult {
    const computation = this.#newest.get(shardId);
    return computation?.index === index ? computation.result : UNKNOWN;
  }

  forget(shardId: ShardId): void {
    this.#newest.delete(shardId);
  }

  /** Resolves once all engine snapshots are released. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#newest.clear();
    await Promise.all(this.#running);
  }

  async #compute(meta: ShardMeta, computation: Computation): Promise<void> {
    const { engine, clock, recordCorrupted, observer, kindOf } = this.#options;
    const ranges = kindOf(meta).stateRanges(meta);
    const snapshot = engine.snapshot(ranges);
    const isStopped = (): boolean => this.#newest.get(meta.id) !== computation;
    try {
      const hash = await hashState({ engine, clock, meta, ranges, snapshot, isStopped });
      computation.result = hash === undefined ? UNKNOWN : { type: 'done', hash };
    } catch (error) {
      computation.result = UNKNOWN;
      if (error instanceof CorruptRecordError) recordCorrupted(meta.id, error);
      else observer.log.warn({ shard: meta.id, error }, 'Failed to hash the state of a shard');
    } finally {
      await snapshot.close();
    }
  }
}

interface HashedState {
  readonly engine: Engine;
  readonly clock: Clock;
  readonly meta: ShardMeta;
  readonly ranges: readonly KeyRange[];
  readonly snapshot: EngineSnapshot;
  /** Checked between pages. True aborts the computation. */
  readonly isStopped: () => boolean;
}

/** Returns undefined if aborted. Throws CorruptRecordError for a corrupt record. */
async function hashState(state: HashedState): Promise<Uint8Array | undefined> {
  const { engine, clock, meta, ranges, snapshot, isStopped } = state;
  const hash = createHash('sha256');
  hash.update(encodeShardMeta(new ByteWriter(128), meta).finish());
  for (const range of ranges) {
    const options = { ...range, snapshot, limit: PAGE_KEYS, bytesMax: PAGE_BYTES };
    for await (const page of readPages(engine, options)) {
      if (isStopped()) return undefined;
      addPage(hash, page);
      await sleep(clock, PAGE_EVERY_MS);
    }
  }
  return isStopped() ? undefined : hash.digest();
}

function addPage(hash: Hash, page: readonly EngineEntry[]): void {
  for (const { key, value } of page) {
    openRecord(key, value);
    const lengths = new ByteWriter(16).u64(key.length).u64(value.length).finish();
    hash.update(lengths).update(key).update(value);
  }
}
