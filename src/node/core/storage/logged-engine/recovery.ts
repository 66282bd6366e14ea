// Replays the WAL at startup and checks that it is consistent with the database.

import { ByteArena } from '../../../../lib/kernel/byte-arena.ts';
import { EMPTY } from '../../../../lib/kernel/bytes.ts';
import type { ShardId } from '../../../../lib/kernel/ids.ts';
import type { Random } from '../../../../lib/kernel/random.ts';
import type { Engine, WriteOperation } from '../engine.ts';
import { isLogKey, shardIdOfLogKey } from '../keys.ts';
import { DELETED } from '../merged-scan.ts';
import type { LogFiles } from '../segment-log/log-files.ts';
import { type RecordPlace, SegmentLog } from '../segment-log/segment-log.ts';
import type { SortedMap } from '../sorted-map.ts';
import { hasState, type LogPosition, putPosition, readPosition } from './log-position.ts';
import { RaftLayers } from './raft-layers.ts';
import { decodeWrite, type LoggedWrite } from './write-codec.ts';

/** An independent count of writes. The WAL alone cannot detect that its tail is missing. */
export interface WriteCounter {
  /** A lower bound on the number of writes. */
  readonly count: number;
  note(writes: number): void;
  close(): Promise<void>;
}

export interface RecoveryOptions {
  /** The name in error messages: the storage directory. */
  readonly name: string;
  readonly database: Engine;
  readonly files: LogFiles;
  readonly random: Random;
  /** Reports that acknowledged writes are missing. Called before the evidence is removed. */
  readonly onLoss: (reason: string) => Promise<void>;
  readonly writeCounter?: WriteCounter;
  readonly segmentBytes?: number;
}

export interface Recovered {
  readonly log: SegmentLog;
  readonly raft: RaftLayers;
  readonly position: LogPosition;
  /** The number of the last write. */
  readonly number: number;
}

/** Each crash can add one range, so a crash loop needs a limit. */
const LOST_RANGES_MAX = 32;
/** As large as Node's buffer pool. With small slabs, allocations dominate the replay. */
const SLAB_BYTES_MAX = 64 * 1024;

export async function recover(options: RecoveryOptions): Promise<Recovered> {
  const { database, onLoss, writeCounter } = options;
  const position = readPosition(database);
  const raft = new RaftLayers();
  const arenas = new Map<ShardId, ByteArena>();
  let number = position.writes;
  let inDatabase = 0;
  let loss: string | undefined;
  const lose = async (reason: string): Promise<void> => {
    if (loss === undefined) await onLoss(reason);
    loss ??= reason;
  };
  const log = await openLog(options, position.from, {
    onRecord: (content, { sequence, segment }) => {
      const write = copyEntries(decodeWrite(content), arenas);
      number = Math.max(number, write.number);
      inDatabase = Math.max(inDatabase, write.inDatabase);
      raft.apply(write, { segment, isInState: hasState(position, sequence) });
    },
    onLoss: (reason) => lose(`synced writes are missing: ${reason}`),
  });
  if (log.last < position.last) {
    await lose(`synced writes are missing: the WAL ends before record ${position.last}`);
  }
  if (inDatabase > position.writes) {
    await lose(`synced writes are missing in the database: ${inDatabase - position.writes}`);
  }
  const missing = (writeCounter?.count ?? 0) - number;
  if (missing > 0) await lose(`synced writes are missing at the end: ${missing}`);
  number += Math.max(missing, 0);
  const known = withoutState(position, log.last);
  if (loss !== undefined || known.lost.length > LOST_RANGES_MAX) {
    return resetLog(options, { log, raft, position, number });
  }
  return { log, raft, position: known, number };
}

/**
 * Copies the entries of each shard into its own arena, as `putEntries` does. In shared buffers, the
 * log of one quiet shard would retain the whole WAL. `RaftLayers` copies all other records.
 */
function copyEntries(write: LoggedWrite, arenas: Map<ShardId, ByteArena>): LoggedWrite {
  const operations = write.operations.map((operation) => {
    const { type, key, value } = operation;
    if (type !== 'put' || !isLogKey(key)) return operation;
    const shardId = shardIdOfLogKey(key);
    const arena = arenas.get(shardId) ?? new ByteArena(SLAB_BYTES_MAX);
    arenas.set(shardId, arena);
    return { type, key: arena.copy(key), value: arena.copy(value) };
  });
  return { ...write, operations };
}

/** Marks the state after the last checkpoint as lost. Replicas recreate it in later writes. */
function withoutState(position: LogPosition, last: number): LogPosition {
  const lost = position.lost.filter((range) => range.last >= position.from);
  if (last > position.last) lost.push({ first: position.last + 1, last });
  return { ...position, lost };
}

/** Moves the remaining Raft state to the database, and restarts the WAL past all known records. */
async function resetLog(options: RecoveryOptions, left: Recovered): Promise<Recovered> {
  const last = Math.max(left.log.last, left.position.last);
  const position = { writes: left.number, from: last + 1, last, lost: [] };
  await options.database.write([...operationsOf(left.raft.flat()), putPosition(position)]);
  // The files stay open, because the new WAL reuses them.
  const log = await openLog(options, position.from, {
    onRecord: () => {},
    onLoss: async () => {},
  });
  return { log, raft: new RaftLayers(), position, number: left.number };
}

function openLog(
  { name, files, random, segmentBytes }: RecoveryOptions,
  from: number,
  events: {
    readonly onRecord: (content: Uint8Array, place: RecordPlace) => void;
    readonly onLoss: (reason: string) => Promise<void>;
  },
): Promise<SegmentLog> {
  const size = segmentBytes === undefined ? {} : { segmentBytes };
  return SegmentLog.open({ name, files, random, from, ...size, ...events });
}

export function operationsOf(records: SortedMap): WriteOperation[] {
  const operations: WriteOperation[] = [];
  for (const { key, value } of records.from(EMPTY)) {
    operations.push(value === DELETED ? { type: 'delete', key } : { type: 'put', key, value });
  }
  return operations;
}
