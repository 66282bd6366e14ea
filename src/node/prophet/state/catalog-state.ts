// The replicated part of the catalog of keyspaces (ADR 0072). The records of the shards say which
// keyspaces exist, so it only adds the shards that were dropped.
//
// Invariant: a dropped shard stays dropped, and the last revision of a name never decreases.

import { keyspaceKey } from '../../../lib/api/keyspace/keyspace-name.ts';
import { type ByteReader, ByteWriter } from '../../../lib/kernel/byte-codec.ts';
import { compareBytes, earlierEnd, keyAfter } from '../../../lib/kernel/bytes.ts';
import type { ShardId, StoreId } from '../../../lib/kernel/ids.ts';
import { isFreeBefore } from '../../../lib/kernel/native-range.ts';
import { NEW_CONF_VERSION, type ShardMeta } from '../../core/shard/model/shard-meta.ts';
import type { ApplyBatch } from '../../core/shard/model/state-machine.ts';
import { droppedShardKey, open, withChecksum } from './records.ts';

export interface DroppedShard {
  readonly shardId: ShardId;
  /** The name of its keyspace. */
  readonly name: string;
  readonly generation: number;
  /** No client has seen a higher revision of the keyspace. */
  readonly revision: number;
}

export interface KeyspacePlacement {
  readonly name: string;
  /** The replica on the first store starts the election. */
  readonly storeIds: readonly StoreId[];
}

export class CatalogState {
  readonly #droppedIds = new Set<ShardId>();
  readonly #lastRevisions = new Map<string, number>();
  #droppedGeneration = 0;

  isDropped(shardId: ShardId): boolean {
    return this.#droppedIds.has(shardId);
  }

  /** Undefined if no shard of this name was dropped. */
  lastRevisionOf(name: string): number | undefined {
    return this.#lastRevisions.get(name);
  }

  load(key: Uint8Array, value: Uint8Array): void {
    this.#add(open(key, value, readDropped));
  }

  drop(dropped: DroppedShard, batch: ApplyBatch): void {
    // A second record for the shard would replace the first, which may have a higher revision.
    if (this.isDropped(dropped.shardId)) return;
    const key = droppedShardKey(dropped.shardId);
    batch.put(key, withChecksum(key, writeDropped(new ByteWriter(), dropped)));
    this.#add(dropped);
  }

  /**
   * The first metadata of a keyspace's shard, or undefined unless its key is known to be free. Its
   * generation replaces every route that a node may have cached for the key.
   */
  newShard(
    { name, storeIds }: KeyspacePlacement,
    { shards, id }: { readonly shards: Iterable<ShardMeta>; readonly id: ShardId },
  ): ShardMeta | undefined {
    const start = keyspaceKey(name);
    let generation = this.#droppedGeneration;
    let next: ShardMeta | undefined;
    for (const shard of shards) {
      generation = Math.max(generation, shard.epoch.generation);
      const isLater = shard.end.length === 0 || compareBytes(shard.end, start) > 0;
      if (isLater && (next === undefined || earlierEnd(next.end, shard.end) === shard.end))
        next = shard;
    }
    if (!isFreeBefore(start, next)) return undefined;
    return {
      id,
      start,
      end: keyAfter(start),
      epoch: { generation: generation + 1, confVersion: NEW_CONF_VERSION },
      replicas: storeIds.map((storeId, at) => ({ replicaId: id + 1 + at, storeId, role: 'voter' })),
    };
  }

  #add({ shardId, name, generation, revision }: DroppedShard): void {
    this.#droppedIds.add(shardId);
    this.#lastRevisions.set(name, Math.max(this.#lastRevisions.get(name) ?? 0, revision));
    this.#droppedGeneration = Math.max(this.#droppedGeneration, generation);
  }
}

export function writeDropped(writer: ByteWriter, dropped: DroppedShard): ByteWriter {
  const { shardId, name, generation, revision } = dropped;
  return writer.u64(shardId).text(name).u64(generation).u64(revision);
}

export function readDropped(reader: ByteReader): DroppedShard {
  const [shardId, name] = [reader.u64(), reader.text()];
  return { shardId, name, generation: reader.u64(), revision: reader.u64() };
}
