// Finds orphaned data from an unfinished removal, snapshot or replacement. A removed replica may
// leave only the two copies of its tombstone. A replica that voted and was removed before it had
// any state may leave only its vote. The clients have stopped, so all TTLs and leases must end too.

import { EMPTY, type KeyRange } from '../../../src/lib/kernel/bytes.ts';
import { PROPHET_SHARD, type ShardId } from '../../../src/lib/kernel/ids.ts';
import { decodeMeta } from '../../../src/node/core/shard/shard-records.ts';
import type { Engine, EngineEntry } from '../../../src/node/core/storage/engine.ts';
import {
  dataRange,
  garbageRange,
  metasRange,
  quarantineKey,
  quarantinesRange,
  shardIdOfMetaKey,
  stagingsRange,
} from '../../../src/node/core/storage/keys.ts';
import { decodeValue } from '../../../src/node/features/kv/state/record.ts';
import { kindOfRecord } from '../faults/record-kinds.ts';
import { shardIdIn } from './stored-key.ts';

/** Far more than a run writes. */
const ENTRIES_MAX = 1_000_000;
/** The records of all shards, except their metas. */
const SHARD_RECORDS: KeyRange = { start: Uint8Array.of(0x02), end: Uint8Array.of(0x03) };
const TIMERS_AND_LEASES: KeyRange = { start: Uint8Array.of(0x11), end: Uint8Array.of(0x13) };
const HISTORIES: KeyRange = { start: Uint8Array.of(0x13), end: Uint8Array.of(0x14) };

export function readAll(disk: Engine, range: KeyRange): Promise<readonly EngineEntry[]> {
  return read(disk, range, false);
}

/** The values are left empty. */
export function readKeys(disk: Engine, range: KeyRange): Promise<readonly EngineEntry[]> {
  return read(disk, range, true);
}

async function read(
  disk: Engine,
  range: KeyRange,
  keysOnly: boolean,
): Promise<readonly EngineEntry[]> {
  const limits = { limit: ENTRIES_MAX, bytesMax: Number.MAX_SAFE_INTEGER };
  return (await disk.scan({ ...range, ...limits, keysOnly })).entries;
}

/** Describes the first leftover, or returns undefined if there is none. */
export async function findLeftover(disk: Engine): Promise<string | undefined> {
  if ((await readAll(disk, garbageRange())).length > 0) return 'a replica is still being destroyed';
  if ((await readAll(disk, stagingsRange())).length > 0) return 'a part of a snapshot is left';
  // A corrupt Prophet member stays in quarantine until an administrator replaces it.
  const isMemberOut = disk.get(quarantineKey(PROPHET_SHARD)) !== undefined;
  const damaged = await readAll(disk, quarantinesRange());
  if (damaged.length > (isMemberOut ? 1 : 0)) return 'a damaged replica is left';
  const there = new Set<ShardId>(isMemberOut ? [PROPHET_SHARD] : []);
  for (const { key, value } of await readAll(disk, metasRange())) {
    if (there.has(shardIdOfMetaKey(key))) continue;
    const { state, meta } = decodeMeta(key, value);
    if (state !== 'tombstone') there.add(meta.id);
  }
  const records = [...(await readKeys(disk, SHARD_RECORDS)), ...(await readKeys(disk, HISTORIES))];
  const countOf = (shardId: ShardId): number =>
    records.filter(({ key }) => shardIdIn(key) === shardId).length;
  for (const { key } of records) {
    const kind = kindOfRecord(key);
    const shardId = shardIdIn(key);
    if (kind === 'locks' || kind === 'commit') return `a transaction has left a record (${kind})`;
    if (shardId !== undefined && there.has(shardId)) continue;
    const isOnlyVote = kind === 'hard-state' && shardId !== undefined && countOf(shardId) === 1;
    if (!isOnlyVote && kind !== 'meta-copy') return `a record (${kind}) of no replica is left`;
  }
  return findUnexpired(disk);
}

async function findUnexpired(disk: Engine): Promise<string | undefined> {
  const [timer] = await readKeys(disk, TIMERS_AND_LEASES);
  if (timer !== undefined) return `a record (${kindOfRecord(timer.key)}) is left`;
  for (const { key, value } of await readAll(disk, dataRange({ start: EMPTY, end: EMPTY }))) {
    const { deadline, isLeased = false } = decodeValue(key, value);
    if (isLeased || deadline !== undefined) return 'a key is left without its timer or lease';
  }
  return undefined;
}
