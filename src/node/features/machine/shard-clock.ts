// The clock by which a shard's keys and leases expire (ADR 0051). The leader adds a timestamp to
// each command that sets or tests a deadline, and the last timestamp is replicated state.
//
// Every replica notes when it applied that timestamp, and a new leader counts on from there. That
// is after it was taken, so the clock can lose time but never runs ahead of real time.

import { ByteWriter } from '../../../lib/kernel/byte-codec.ts';
import type { Clock } from '../../../lib/kernel/clock.ts';
import type { ShardId, Term } from '../../../lib/kernel/ids.ts';
import type { ApplyBatch } from '../../core/shard/model/state-machine.ts';
import { checksummedRecord, readRecord } from '../../core/storage/checksum.ts';
import { clockKey } from '../../core/storage/keys.ts';
import type { RecordReader } from '../../core/storage/write-buffer.ts';
import { LeaseGrace } from './lease-grace.ts';

const RECORD_VERSION = 1;

interface Leadership {
  readonly term: Term;
  readonly offsetMs: number;
  /** The shard's time when the leader first read the clock. */
  readonly since: number;
}

export class ShardClock {
  readonly grace = new LeaseGrace();
  readonly #local: Pick<Clock, 'now'>;
  #timestamp: number | undefined;
  /** The local time at which the last timestamp was applied or loaded. It is not replicated. */
  #appliedAt = 0;
  #leadership: Leadership | undefined;

  constructor(local: Pick<Clock, 'now'>) {
    this.#local = local;
  }

  /** False until the first timestamp. A shard has no timers before that. */
  get isRunning(): boolean {
    return this.#timestamp !== undefined;
  }

  /** The time for the state machine, in milliseconds. */
  get timestamp(): number {
    return this.#timestamp ?? 0;
  }

  /** The comparison is strict, because timestamps are rounded down. */
  hasPassed(deadline: number): boolean {
    return deadline < this.timestamp;
  }

  /** The remaining TTL for display. At least 1, because a key that can be read has not expired. */
  remainingMs(deadline: number): number {
    return Math.max(
      1,
      Math.ceil(deadline - this.timestamp - (this.#local.now() - this.#appliedAt)),
    );
  }

  /**
   * The next timestamp of the leader of this term, which must have applied all entries of earlier
   * terms. It ignores its own timestamps, or it would lose the commit latency of each.
   */
  leaderTime(term: Term): number {
    const { offsetMs } = this.#leadershipOf(term);
    return Math.max(this.timestamp, Math.floor(this.#local.now() + offsetMs));
  }

  /** The shard's time at the start of this leadership. Has the precondition of `leaderTime`. */
  leaderSince(term: Term): number {
    return this.#leadershipOf(term).since;
  }

  advance(timestamp: number): void {
    if (timestamp < this.timestamp) return;
    this.#timestamp = timestamp;
    this.#appliedAt = this.#local.now();
    this.grace.record(timestamp);
  }

  /** Throws CorruptRecordError. */
  load(shardId: ShardId, flushed: RecordReader): void {
    const key = clockKey(shardId);
    const record = flushed.get(key);
    this.#timestamp = record && readRecord(key, record, (reader) => reader.u64());
    this.#appliedAt = this.#local.now();
    this.#leadership = undefined;
    this.grace.restart(this.#timestamp);
  }

  /** Writes the clock of this shard, or of one that is split off. */
  writeTo(shardId: ShardId, batch: ApplyBatch): void {
    if (this.#timestamp === undefined) return;
    const key = clockKey(shardId);
    const payload = new ByteWriter(8).u64(this.#timestamp).finish();
    batch.put(key, checksummedRecord(RECORD_VERSION, key, payload));
  }

  #leadershipOf(term: Term): Leadership {
    if (this.#leadership?.term !== term) {
      const offsetMs = this.timestamp - this.#appliedAt;
      this.#leadership = { term, offsetMs, since: Math.floor(offsetMs + this.#local.now()) };
    }
    return this.#leadership;
  }
}
