// Exactly-once writes (lesson 4, Raft thesis 6.3). Each client session stores the results that its
// client has not acknowledged, so a retried call returns the original result instead of being
// applied again. The table is replicated state: only applied commands change it.
//
// Eviction is safe because ids are ordered. A client id starts with its creation time, and `floor`
// is the highest id that this shard has evicted. An unknown id above the floor is new. One at or
// below it may have been evicted, and is rejected so that it cannot be applied twice. The lowest id
// is evicted first, so that one id from the far future cannot raise the floor (ADR 0005).

import { assert } from '../../../lib/kernel/assert.ts';
import { compareBytes, equalBytes, mapKeyBytes, toMapKey } from '../../../lib/kernel/bytes.ts';
import { BytesMap } from '../../../lib/kernel/bytes-map.ts';
import type { ShardId } from '../../../lib/kernel/ids.ts';
import { CLIENT_ID_BYTES, type SessionStamp } from '../../../lib/kernel/write-session.ts';
import type { ApplyBatch } from '../../core/shard/model/state-machine.ts';
import { CorruptRecordError } from '../../core/storage/checksum.ts';
import { sessionKey } from '../../core/storage/keys.ts';
import type { RecordReader } from '../../core/storage/write-buffer.ts';
import {
  decodeSession,
  encodeSession,
  SESSIONS_MAX,
  type SessionHandover,
  type StoredSession,
} from './session-records.ts';
import { SessionResults } from './session-results.ts';

export type SessionCheck =
  | { readonly type: 'new' }
  | { readonly type: 'duplicate'; readonly result: Uint8Array }
  | { readonly type: 'stale' }
  | { readonly type: 'full' }
  | { readonly type: 'expired' };

interface Session {
  readonly clientId: Uint8Array;
  /** Loaded from the session's record on first use. */
  results: SessionResults | undefined;
}

export interface LoadedSession {
  readonly session: Session;
  readonly results: SessionResults;
}

interface Table {
  readonly sessions: BytesMap<Session>;
  /** Sessions that have changed since their record was written. */
  readonly dirty: Set<Session>;
  /** Ids of evicted sessions whose records have not been deleted yet. */
  readonly evicted: Uint8Array[];
}

/** The results that a merge carries in its log entry. One full session fits. */
const HANDOVER_BYTES_MAX = 512 * 1024;

/** Lower than any client id. */
const NO_FLOOR: Uint8Array = new Uint8Array(CLIENT_ID_BYTES);

/**
 * A split copies all sessions to every part, where most are never used. An unloaded table therefore
 * keeps only the client ids, and reads a session's record when its client returns.
 *
 * Invariants: every evicted id <= floor, and memory matches the records except for dirty sessions.
 */
export class SessionTable {
  readonly #shardId: ShardId;
  /** Undefined while unloaded. */
  #table: Table | undefined;
  /** While unloaded: all client ids, one character per byte, which is the most compact form. */
  #ids = '';
  #floor = NO_FLOOR;
  /** Caches the last result of `findLoaded`, because most writes come from a few clients. */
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

  /** Classifies a call without changing the replicated state. */
  check(stamp: SessionStamp, records: RecordReader): SessionCheck {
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

  /** The fast path: the client's session if its results are in memory, otherwise undefined. */
  findLoaded(clientId: Uint8Array): LoadedSession | undefined {
    if (this.#latest === undefined || !equalBytes(this.#latest.clientId, clientId)) {
      this.#latest = this.#table?.sessions.get(clientId);
    }
    const { results } = this.#latest ?? {};
    return this.#latest && results && { session: this.#latest, results };
  }

  /** Stores the result of a call that `check` classified as new. */
  record(stamp: SessionStamp, result: Uint8Array, batch: ApplyBatch): void {
    const session = this.#open(stamp.clientId);
    this.remember({ session, results: this.#resultsOf(session, batch) }, stamp, result);
  }

  /** Like `record`, for a session that is already loaded. */
  remember(
    { session, results }: LoadedSession,
    { sequence, acknowledgedBelow }: Omit<SessionStamp, 'clientId'>,
    result: Uint8Array,
  ): void {
    results.add(sequence, result);
    results.acknowledge(acknowledgedBelow);
    this.#loaded().dirty.add(session);
  }

  /** Writes each session that changed since the last flush, once, and deletes the evicted ones. */
  flush(batch: ApplyBatch): void {
    const { dirty, evicted: forgotten } = this.#loaded();
    for (const clientId of forgotten.splice(0)) batch.delete(sessionKey(this.#shardId, clientId));
    for (const session of dirty) this.#write(this.#shardId, session, batch);
    dirty.clear();
  }

  /** Copies all sessions to another shard, so that every part of a split detects duplicates. */
  copyTo(shardId: ShardId, batch: ApplyBatch): void {
    const { sessions } = this.#loaded();
    for (const session of sessions.values()) this.#write(shardId, session, batch);
  }

  /** The table for a merge. Beyond the size limit, the lowest ids count as evicted. */
  handOver(records: RecordReader): SessionHandover {
    const all = this.#loaded().sessions.values();
    const sessions: StoredSession[] = [];
    let bytes = 0;
    for (const session of all.sort((a, b) => compareBytes(b.clientId, a.clientId))) {
      const { clientId } = session;
      const results = this.#resultsOf(session, records);
      bytes += results.recordBytes;
      if (bytes > HANDOVER_BYTES_MAX) return { floor: higher(this.#floor, clientId), sessions };
      sessions.push({ clientId, results });
    }
    return { floor: this.#floor, sessions };
  }

  /** Adds the table of a merged shard. A session that either one may have evicted is evicted. */
  absorb(other: SessionHandover, records: RecordReader): void {
    const { sessions, dirty } = this.#loaded();
    const theirs = new Set(other.sessions.map(({ clientId }) => toMapKey(clientId)));
    for (const { clientId, results } of other.sessions) {
      const known = sessions.get(clientId);
      if (known === undefined && compareBytes(clientId, this.#floor) <= 0) continue;
      const session = known ?? { clientId, results: new SessionResults() };
      this.#resultsOf(session, records).absorb(results);
      sessions.set(clientId, session);
      dirty.add(session);
    }
    for (const session of sessions.values()) {
      const isBelowFloor = compareBytes(session.clientId, other.floor) <= 0;
      if (isBelowFloor && !theirs.has(toMapKey(session.clientId))) this.#evict(session);
    }
    this.#floor = higher(this.#floor, other.floor);
    while (sessions.size > SESSIONS_MAX) this.#evictLowest();
  }

  /** Frees the memory of an idle table. Does nothing if it has unflushed changes. */
  unload(): void {
    if (this.#table === undefined || this.#table.dirty.size + this.#table.evicted.length > 0)
      return;
    this.#unloadTo(this.#table.sessions.values());
  }

  /** Replaces the table with the stored records, which are in key order. */
  load(records: readonly { key: Uint8Array; value: Uint8Array }[], floor: Uint8Array): void {
    this.#floor = equalBytes(floor, NO_FLOOR) ? NO_FLOOR : Uint8Array.from(floor);
    // Decode every record now, so that corruption is detected at load instead of on first use.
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
    const [first, ...others] = this.#loaded().sessions.values();
    assert(first !== undefined, 'A full session table cannot be empty');
    const lowest = others.reduce(
      (low, other) => (compareBytes(other.clientId, low.clientId) < 0 ? other : low),
      first,
    );
    this.#evict(lowest);
  }

  #evict(session: Session): void {
    const { sessions, dirty, evicted } = this.#loaded();
    this.#latest = undefined;
    sessions.delete(session.clientId);
    dirty.delete(session);
    evicted.push(session.clientId);
    this.#floor = higher(this.#floor, session.clientId);
  }

  #resultsOf(session: Session, records: RecordReader): SessionResults {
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
    batch.put(key, encodeSession(key, { clientId, results }));
  }
}

function higher(a: Uint8Array, b: Uint8Array): Uint8Array {
  return compareBytes(a, b) >= 0 ? a : b;
}
