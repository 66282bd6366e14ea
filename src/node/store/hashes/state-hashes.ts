// The hashes that this store computes for its replicas, in the background and few at a time: of a
// shard's whole state at one applied index, which is everything that a snapshot would copy, and the
// range and members. Reading all of it is also a scrub: a record with a wrong checksum is found
// even if nobody asks for its key (lesson 23).
//
// Only the newest of each shard is kept, in memory: after a restart there is nothing to compare,
// and the next check begins anew.

import { createHash, type Hash } from 'node:crypto';
import { ByteWriter } from '../../../kernel/byte-codec.ts';
import { type Clock, sleep } from '../../../kernel/clock.ts';
import type { LogIndex, ShardId } from '../../../kernel/ids.ts';
import type { ShardMeta } from '../../shard/model/shard-meta.ts';
import { encodeShardMeta } from '../../shard/model/shard-meta-codec.ts';
import { stateRangesOf } from '../../shard/model/state-ranges.ts';
import { CorruptRecordError, openRecord } from '../../storage/checksum.ts';
import type { Engine, EngineEntry, EngineSnapshot } from '../../storage/engine.ts';
import { readPages } from '../../storage/read-pages.ts';
import type { StoreContext } from '../store-context.ts';

/** What a store answers when it is asked for the hash of a replica at an index. */
export type HashResult =
  /** Never asked for, forgotten, or there was no room. */
  | { readonly type: 'unknown' }
  | { readonly type: 'pending' }
  | { readonly type: 'done'; readonly hash: Uint8Array };

export type StateHashesOptions = Pick<
  StoreContext,
  'engine' | 'clock' | 'observer' | 'recordCorrupted'
>;

/** Each holds a snapshot of the engine, and with it files that were deleted meanwhile. */
const RUNNING_MAX = 2;
const PAGE_KEYS = 1000;
const PAGE_BYTES = 256 * 1024;
/** Between two pages, so that clients notice nothing: at most 12 MiB a second. */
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

  /**
   * To be called in the moment in which the disk holds the state as of this index, and nothing
   * later of this shard.
   */
  begin(meta: ShardMeta, index: LogIndex): void {
    const computation: Computation = { index, result: UNKNOWN };
    this.#newest.set(meta.id, computation);
    if (this.#running.size >= RUNNING_MAX || this.#isStopped) return;
    computation.result = { type: 'pending' };
    const running = this.#compute(meta, computation).finally(() => this.#running.delete(running));
    this.#running.add(running);
  }

  /** Of the replica here, as of exactly this index. */
  at(shardId: ShardId, index: LogIndex): HashResult {
    const computation = this.#newest.get(shardId);
    return computation?.index === index ? computation.result : UNKNOWN;
  }

  /** The replica went away. */
  forget(shardId: ShardId): void {
    this.#newest.delete(shardId);
  }

  /** Resolves when nothing holds a snapshot of the engine any more. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#newest.clear();
    await Promise.all(this.#running);
  }

  async #compute(meta: ShardMeta, computation: Computation): Promise<void> {
    const { engine, clock, recordCorrupted, observer } = this.#options;
    const snapshot = engine.snapshot(stateRangesOf(meta));
    const isStopped = (): boolean => this.#newest.get(meta.id) !== computation;
    try {
      const hash = await hashState({ engine, clock, meta, snapshot, isStopped });
      computation.result = hash === undefined ? UNKNOWN : { type: 'done', hash };
    } catch (error) {
      computation.result = UNKNOWN;
      if (error instanceof CorruptRecordError) recordCorrupted(meta.id, error);
      else observer.log.warn({ shard: meta.id, error }, 'State of a shard could not be hashed');
    } finally {
      await snapshot.close();
    }
  }
}

interface HashedState {
  readonly engine: Engine;
  readonly clock: Clock;
  readonly meta: ShardMeta;
  readonly snapshot: EngineSnapshot;
  /** Asked between pages: true gives up. */
  readonly isStopped: () => boolean;
}

/** Undefined when it was stopped. Throws CorruptRecordError for a damaged record. */
async function hashState(state: HashedState): Promise<Uint8Array | undefined> {
  const { engine, clock, meta, snapshot, isStopped } = state;
  const hash = createHash('sha256');
  hash.update(encodeShardMeta(new ByteWriter(128), meta).finish());
  for (const range of stateRangesOf(meta)) {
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
