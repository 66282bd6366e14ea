// The encoding of sessions: as records on disk, and in the command that merges a shard.

import { type ByteReader, type ByteWriter, DecodeError } from '../../../lib/kernel/byte-codec.ts';
import { CLIENT_ID_BYTES } from '../../../lib/kernel/write-session.ts';
import { finishRecord, readRecord, recordWriter } from '../../core/storage/checksum.ts';
import { SessionResults } from './session-results.ts';

export interface StoredSession {
  readonly clientId: Uint8Array;
  readonly results: SessionResults;
}

/** The session table of a frozen shard. */
export interface SessionHandover {
  readonly floor: Uint8Array;
  readonly sessions: readonly StoredSession[];
}

/** Maximum number of sessions per shard. The session with the lowest id is evicted first. */
export const SESSIONS_MAX = 256;
/** Version 1 records have an additional last-used field, which is ignored. */
const RECORD_VERSION = 2;

export function encodeSession(key: Uint8Array, { clientId, results }: StoredSession): Uint8Array {
  const writer = recordWriter(RECORD_VERSION, CLIENT_ID_BYTES + results.recordBytes);
  results.write(writer.raw(clientId));
  return finishRecord(key, writer);
}

/** Throws CorruptRecordError. */
export function decodeSession(key: Uint8Array, record: Uint8Array): StoredSession {
  return readRecord(key, record, readSession);
}

export function writeSessions(writer: ByteWriter, { floor, sessions }: SessionHandover): void {
  writer.raw(floor).u32(sessions.length);
  for (const { clientId, results } of sessions) results.write(writer.raw(clientId));
}

/** Throws DecodeError. */
export function readSessions(reader: ByteReader): SessionHandover {
  const floor = Uint8Array.from(reader.raw(CLIENT_ID_BYTES));
  const length = reader.u32();
  if (length > SESSIONS_MAX) throw new DecodeError(`A shard cannot have ${length} sessions`);
  return { floor, sessions: Array.from({ length }, () => readSession(reader, RECORD_VERSION)) };
}

function readSession(reader: ByteReader, version: number): StoredSession {
  const clientId = Uint8Array.from(reader.raw(CLIENT_ID_BYTES));
  const acknowledgedBelow = reader.u64();
  if (version === 1) reader.u64();
  return { clientId, results: SessionResults.read(reader, acknowledgedBelow) };
}
