// Exactly-once writes (lesson 4, Raft thesis 6.3): each client session remembers the answers that
// its client may still ask for, so that a repeated call gets the first answer instead of a second
// application. The table is replicated state: it changes only by applied commands.
//
// Forgetting is safe by order: a client id begins with its creation time, and `floor` is the
// highest id that was ever forgotten here. An unknown id above the floor is new; one at or below it
// may have been forgotten, and is refused instead of being applied a second time.
// Therefore the lowest id is forgotten first: an id from the end of all time must not take the
// floor there (ADR 0005).

import { assert } from '../../../kernel/assert.ts';
import type { ByteReader } from '../../../kernel/byte-codec.ts';
import { compareBytes, equalBytes, mapKeyBytes, toMapKey } from '../../../kernel/bytes.ts';
import { BytesMap } from '../../../kernel/bytes-map.ts';
import type { ShardId } from '../../../kernel/ids.ts';
import { CLIENT_ID_BYTES, type SessionStamp } from '../../../kernel/write-session.ts';
import {
  CorruptRecordError,
  finishRecord,
  readRecord,
  recordWriter,
} from '../../storage/checksum.ts';
import { sessionKey } from '../../storage/keys.ts';
import type { ApplyBatch } from '../model/state-machine.ts';
import { SessionResults } from './session-results.ts';

/** Sessions that a shard remembers; the one that was created first is forgotten first. */
export const SESSIONS_MAX = 256;

export type SessionCheck =
  | { readonly type: 'new' }
  | { readonly type: 'duplicate'; readonly result: Uint8Array }
  | { readonly type: 'stale' }
  | { readonly type: 'full' }
  | { readonly type: 'expired' };

interface Session {
  readonly clientId: Uint8Array;
  /** Undefined until somebody asks for one: the record has them. */
  results: SessionResults | undefined;
}

export interface LoadedSession {
  readonly session: Session;
  readonly results: SessionResults;
}

interface Table {
  readonly sessions: BytesMap<Session>;
  /** Their records are older than they are. */
  readonly dirty: Set<Session>;
  /** Their records are still there. */
  readonly evicted: Uint8Array[];
}

/** Records of version 1 also say when the session was used last. */
const RECORD_VERSION = 2;

/** Lower than any client id. */
const NO_FLOOR: Uint8Array = new Uint8Array(CLIENT_ID_BYTES);

/**
 * A split gives each part all sessions, and most of them are never asked for there. So an unloaded
 * table knows only who has a session, and the records are read when somebody comes back.
 *
 * Invariants: every forgotten id <= floor; what is in memory is what the records say, but for the
 * dirty sessions.
 */
export class SessionTable {
  readonly #shardId: ShardId;
  /** Undefined while unloaded. */
  #table: Table | undefined;
  /** While unloaded: all client ids, a character for each byte, which takes the least memory. */
  #ids = '';
  #floor = NO_FLOOR;
  /** Whom `atWork` found last: most writes are those of a few clients. */
  #latest: Session | undefined;

  constructor(shardId: ShardId) {
    this.#shardId = shardId;
  }

  get floor(): Uint8Array {
    return this.#floor;
  }

  get size(): number {
    return this.#loaded().sessions.size;
  }

  /** What applying this call would mean. Changes nothing. */
  check(stamp: SessionStamp, records: Records): SessionCheck {
    const session = this.#loaded().sessions.get(stamp.clientId);
    if (session === undefined) {
      return compareBytes(stamp.clientId, this.#floor) > 0 ? { type: 'new' } : { type: 'expired' };
    }
    const results = this.#resultsOf(session, records);
    if (stamp.sequence < results.acknowledgedBelow) return { type: 'stale' };
    const result = results.get(stamp.sequence);
    if (result !== undefined) return { type: 'duplicate', result };
    return results.isFull(stamp.acknowledgedBelow) ? { type: 'full' } : { type: 'new' };
  }

  /** The session of a client that is at work here; undefined when somebody has to look closer. */
  findLoaded(clientId: Uint8Array): LoadedSession | undefined {
    if (this.#latest === undefined || !equalBytes(this.#latest.clientId, clientId)) {
      this.#latest = this.#table?.sessions.get(clientId);
    }
    const { results } = this.#latest ?? {};
    return this.#latest && results && { session: this.#latest, results };
  }

  /** Remembers the answer of a call that `check` called new. */
  record(stamp: SessionStamp, result: Uint8Array, batch: ApplyBatch): void {
    const session = this.#open(stamp.clientId);
    this.remember({ session, results: this.#resultsOf(session, batch) }, stamp, result);
  }

  /** The same, for a session that is known. */
  remember(
    { session, results }: LoadedSession,
    { sequence, acknowledgedBelow }: Omit<SessionStamp, 'clientId'>,
    result: Uint8Array,
  ): void {
    results.add(sequence, result);
    results.acknowledge(acknowledgedBelow);
    this.#loaded().dirty.add(session);
  }

  /**
   * Writes the sessions that changed since the last call, however many calls they had.
   */
  flush(batch: ApplyBatch): void {
    const { dirty, evicted: forgotten } = this.#loaded();
    for (const clientId of forgotten.splice(0)) batch.delete(sessionKey(this.#shardId, clientId));
    for (const session of dirty) this.#write(this.#shardId, session, batch);
    dirty.clear();
  }

  /** Writes the whole table under another shard's id: both halves of a split remember. */
  copyTo(shardId: ShardId, batch: ApplyBatch): void {
    const { sessions } = this.#loaded();
    for (const session of sessions.values()) this.#write(shardId, session, batch);
  }

  /** Nobody has written for a while: the records have all that is to be remembered. */
  unload(): void {
    if (this.#table === undefined || this.#table.dirty.size + this.#table.evicted.length > 0)
      return;
    this.#unloadTo([...this.#table.sessions.values()]);
  }

  /** Replaces the memory by what the disk holds. Records are in key order; so is the table then. */
  load(records: readonly { key: Uint8Array; value: Uint8Array }[], floor: Uint8Array): void {
    this.#floor = equalBytes(floor, NO_FLOOR) ? NO_FLOOR : Uint8Array.from(floor);
    // Whether a record can be read must show now, and not when somebody asks.
    this.#unloadTo(records.map(({ key, value }) => decodeSession(key, value)));
  }

  #unloadTo(sessions: readonly Pick<Session, 'clientId'>[]): void {
    this.#ids = sessions.map(({ clientId }) => toMapKey(clientId)).join('');
    this.#table = undefined;
    this.#latest = undefined;
  }

  #loaded(): Table {
    if (this.#table !== undefined) return this.#table;
    const table: Table = {
      sessions: new BytesMap<Session>(),
      dirty: new Set<Session>(),
      evicted: [],
    };
    for (let at = 0; at < this.#ids.length; at += CLIENT_ID_BYTES) {
      const clientId = mapKeyBytes(this.#ids.slice(at, at + CLIENT_ID_BYTES));
      table.sessions.set(clientId, { clientId, results: undefined });
    }
    this.#ids = '';
    this.#table = table;
    return table;
  }

  #open(clientId: Uint8Array): Session {
    const { sessions } = this.#loaded();
    const known = sessions.get(clientId);
    if (known !== undefined) return known;
    if (sessions.size >= SESSIONS_MAX) this.#evictLowest();
    const session: Session = { clientId: Uint8Array.from(clientId), results: new SessionResults() };
    sessions.set(session.clientId, session);
    return session;
  }

  #evictLowest(): void {
    const { sessions, dirty, evicted: forgotten } = this.#loaded();
    const [first, ...others] = sessions.values();
    assert(first !== undefined, 'A full session table has a first session');
    const lowest = others.reduce(
      (low, other) => (compareBytes(other.clientId, low.clientId) < 0 ? other : low),
      first,
    );
    this.#latest = undefined;
    sessions.delete(lowest.clientId);
    dirty.delete(lowest);
    forgotten.push(lowest.clientId);
    if (compareBytes(lowest.clientId, this.#floor) > 0) this.#floor = lowest.clientId;
  }

  #resultsOf(session: Session, records: Records): SessionResults {
    if (session.results !== undefined) return session.results;
    const key = sessionKey(this.#shardId, session.clientId);
    const record = records.get(key);
    if (record === undefined) throw new CorruptRecordError(key, 'it is missing');
    const { results } = decodeSession(key, record);
    session.results = results;
    return results;
  }

  #write(shardId: ShardId, session: Session, batch: ApplyBatch): void {
    const { clientId } = session;
    const results = this.#resultsOf(session, batch);
    const key = sessionKey(shardId, clientId);
    const writer = recordWriter(RECORD_VERSION, CLIENT_ID_BYTES + results.recordBytes);
    results.write(writer.raw(clientId));
    batch.put(key, finishRecord(key, writer));
  }
}

type Records = Pick<ApplyBatch, 'get'>;

interface StoredSession {
  readonly clientId: Uint8Array;
  readonly results: SessionResults;
}

function decodeSession(key: Uint8Array, record: Uint8Array): StoredSession {
  return readRecord(key, record, readSession);
}

function readSession(reader: ByteReader, version: number): StoredSession {
  const clientId = Uint8Array.from(reader.raw(CLIENT_ID_BYTES));
  const acknowledgedBelow = reader.u64();
  if (version === 1) reader.u64();
  return { clientId, results: SessionResults.read(reader, acknowledgedBelow) };
}
