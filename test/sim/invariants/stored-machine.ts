// A model of one machine's disk, updated from its writes, so that the invariants can be checked
// after every write without reading the whole disk.

import { crc32 } from 'node:zlib';
import { must } from '../../../src/lib/kernel/assert.ts';
import { equalBytes, type KeyRange, toMapKey } from '../../../src/lib/kernel/bytes.ts';
import type { LogIndex, ShardId } from '../../../src/lib/kernel/ids.ts';
import type { HardState } from '../../../src/node/core/raft/messages.ts';
import {
  type ApplyState,
  decodeApplyState,
  decodeHardState,
  decodeMeta,
  type MetaRecord,
} from '../../../src/node/core/shard/shard-records.ts';
import type { WriteOperation } from '../../../src/node/core/storage/engine.ts';
import { machineStateKey, ownerKeyOf } from '../../../src/node/core/storage/keys.ts';
import { namedBy } from './stored-key.ts';

/** A checksum that represents a key and its record. */
export type Seal = number;

export interface StoredShard {
  meta: MetaRecord | undefined;
  hardState: HardState | undefined;
  applyState: ApplyState | undefined;
  readonly log: Map<LogIndex, Seal>;
  /** The sessions and the state machine's other per-shard records. */
  readonly machineRecords: RecordSet;
  /** The record among those that has the counters, or a keyspace's revision. */
  machineState?: Uint8Array | undefined;
}

export interface StoredValueSeen {
  readonly userKey: Uint8Array;
  readonly record: Uint8Array;
}

export interface StoredEntrySeen {
  readonly shardId: ShardId;
  readonly index: LogIndex;
  readonly seal: Seal;
  readonly record: Uint8Array;
}

/** The changes of one write, for the checkers. */
export interface WriteSeen {
  readonly machine: StoredMachine;
  /** The previous state of each shard whose own records changed. */
  readonly before: ReadonlyMap<ShardId, ShardBefore>;
  readonly values: readonly StoredValueSeen[];
  /** The log entries that this write has added. */
  readonly entries: readonly StoredEntrySeen[];
}

export interface ShardBefore extends Pick<StoredShard, 'meta' | 'hardState' | 'applyState'> {
  /** The entries that this write has deleted. */
  readonly cut: ReadonlyMap<LogIndex, Seal>;
}

/** An unordered set of records with a combined checksum. */
export class RecordSet {
  readonly #seals = new Map<string, Seal>();
  #sum = 0;

  get sum(): number {
    return this.#sum;
  }

  sumWithin(range: KeyRange): number {
    const [start, end] = [toMapKey(range.start), toMapKey(range.end)];
    let sum = 0;
    for (const [name, seal] of this.#seals) if (name >= start && name < end) sum += seal;
    return sum;
  }

  set(key: Uint8Array, seal: Seal | undefined): void {
    const name = toMapKey(key);
    const old = this.#seals.get(name);
    if (seal === undefined) this.#seals.delete(name);
    else this.#seals.set(name, seal);
    // Sums of 32-bit numbers stay exact for two million records.
    this.#sum += (seal ?? 0) - (old ?? 0);
  }
}

export class StoredMachine {
  readonly name: string;
  readonly shards = new Map<ShardId, StoredShard>();
  /** The values, timers and leases, by engine key. */
  readonly data = new Map<string, { readonly userKey: Uint8Array; readonly seal: Seal }>();
  readonly prophet = new RecordSet();

  constructor(name: string) {
    this.name = name;
  }

  /** Applies one batch. */
  write(operations: readonly WriteOperation[]): WriteSeen {
    const before = new Map<ShardId, ShardBefore & { readonly cut: Map<LogIndex, Seal> }>();
    const values: StoredValueSeen[] = [];
    const entries: StoredEntrySeen[] = [];
    for (const operation of operations) {
      const { key } = operation;
      const record = operation.type === 'put' ? operation.value : undefined;
      const named = namedBy(key);
      switch (named.type) {
        case 'other':
          break;
        case 'prophet':
          this.prophet.set(key, record && sealOf(key, record));
          break;
        case 'deadline':
        case 'data': {
          const userKey = must(ownerKeyOf(key), 'The record belongs to a user key');
          const name = toMapKey(key);
          if (record === undefined) this.data.delete(name);
          else {
            this.data.set(name, { userKey, seal: sealOf(key, record) });
            if (named.type === 'data') values.push({ userKey, record });
          }
          break;
        }
        default: {
          const shard = this.#shard(named.shardId);
          if (!before.has(named.shardId)) {
            const { meta, hardState, applyState } = shard;
            before.set(named.shardId, { meta, hardState, applyState, cut: new Map() });
          }
          if (named.type === 'log' && record === undefined) {
            const seal = shard.log.get(named.index);
            if (seal !== undefined) before.get(named.shardId)?.cut.set(named.index, seal);
          }
          if (named.type === 'log' && record)
            entries.push({ ...named, record, seal: sealOf(key, record) });
          changeShard(shard, named, { key, record });
        }
      }
    }
    return { machine: this, before, values, entries };
  }

  #shard(shardId: ShardId): StoredShard {
    let shard = this.shards.get(shardId);
    if (shard === undefined) {
      shard = {
        meta: undefined,
        hardState: undefined,
        applyState: undefined,
        log: new Map(),
        machineRecords: new RecordSet(),
      };
      this.shards.set(shardId, shard);
    }
    return shard;
  }
}

function changeShard(
  shard: StoredShard,
  named: Exclude<ReturnType<typeof namedBy>, { type: 'data' | 'deadline' | 'prophet' | 'other' }>,
  { key, record }: { readonly key: Uint8Array; readonly record: Uint8Array | undefined },
): void {
  switch (named.type) {
    case 'log':
      if (record === undefined) shard.log.delete(named.index);
      else shard.log.set(named.index, sealOf(key, record));
      return;
    case 'hard-state':
      shard.hardState = record && decodeHardState(key, record);
      return;
    case 'apply-state':
      shard.applyState = record && decodeApplyState(key, record);
      return;
    case 'meta':
      shard.meta = record && decodeMeta(key, record);
      return;
    case 'session':
    case 'machine-state':
      shard.machineRecords.set(key, record && sealOf(key, record));
      if (equalBytes(key, machineStateKey(named.shardId))) shard.machineState = record;
  }
}

function sealOf(key: Uint8Array, record: Uint8Array): Seal {
  return crc32(record, crc32(key));
}

/** In a log record, the data follows the checksum, the version, the term and the kind. */
export function dataOf({ record }: Pick<StoredEntrySeen, 'record'>): Uint8Array {
  return record.subarray(4 + 1 + 8 + 1);
}
