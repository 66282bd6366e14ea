// Parses the keys of a node's database. Production code only builds keys, but the simulator
// observes writes from outside and must identify each record by its key.

import type { LogIndex, ShardId } from '../../../src/lib/kernel/ids.ts';

export type StoredKey =
  | { readonly type: 'log'; readonly shardId: ShardId; readonly index: LogIndex }
  | { readonly type: 'hard-state'; readonly shardId: ShardId }
  | { readonly type: 'apply-state'; readonly shardId: ShardId }
  | { readonly type: 'session'; readonly shardId: ShardId }
  | { readonly type: 'machine-state'; readonly shardId: ShardId }
  | { readonly type: 'meta'; readonly shardId: ShardId }
  | { readonly type: 'data' }
  /** A timer or a lease. Like data, it belongs to the shard that holds a user key. */
  | { readonly type: 'deadline' }
  | { readonly type: 'prophet' }
  /** The identity, ranges to destroy, staged snapshots. */
  | { readonly type: 'other' };

const NUMBER_AT = 1;
const PART_AT = 9;
const INDEX_AT = 10;

/** See the table in src/node/core/storage/keys.ts. */
export function namedBy(key: Uint8Array): StoredKey {
  const bytes = new DataView(key.buffer, key.byteOffset, key.byteLength);
  switch (key[0]) {
    case 0x02:
      return partNamedBy(bytes);
    case 0x03:
      return { type: 'meta', shardId: numberAt(bytes, NUMBER_AT) };
    case 0x10:
      return { type: 'data' };
    case 0x11:
    case 0x12:
      return { type: 'deadline' };
    case 0x13:
      return { type: 'machine-state', shardId: numberAt(bytes, NUMBER_AT) };
    case 0x20:
      return { type: 'prophet' };
    default:
      return { type: 'other' };
  }
}

/** Returns the shard that the record belongs to, or undefined if the key names none. */
export function shardIdIn(key: Uint8Array): ShardId | undefined {
  const [prefix = 0] = key;
  const isOfShard = (prefix >= 0x02 && prefix <= 0x06) || prefix === 0x13;
  return isOfShard
    ? numberAt(new DataView(key.buffer, key.byteOffset, key.byteLength), NUMBER_AT)
    : undefined;
}

function partNamedBy(bytes: DataView): StoredKey {
  const shardId = numberAt(bytes, NUMBER_AT);
  switch (bytes.getUint8(PART_AT)) {
    case 0x01:
      return { type: 'log', shardId, index: numberAt(bytes, INDEX_AT) };
    case 0x02:
      return { type: 'hard-state', shardId };
    case 0x03:
      return { type: 'apply-state', shardId };
    case 0x05:
      return { type: 'session', shardId };
    // The counters, the locks, the commit records, the clock and the state of the history.
    case 0x06:
    case 0x07:
    case 0x08:
    case 0x09:
    case 0x0a:
      return { type: 'machine-state', shardId };
    default:
      return { type: 'other' };
  }
}

function numberAt(bytes: DataView, at: number): number {
  return bytes.getUint32(at) * 0x1_0000_0000 + bytes.getUint32(at + 4);
}
