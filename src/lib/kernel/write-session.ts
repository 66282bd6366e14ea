// Write sessions, which make retries idempotent (lesson 4, ADR 0005). The client library has one,
// and a node has one for callers without their own. A client id is a six-byte wall-clock time in
// milliseconds followed by ten random bytes. Later sessions therefore have greater ids, which lets
// a shard tell a new session from one that it has evicted.
//
// A process uses one session at a time. It replaces the session when a shard has evicted it, or
// when one slow write pins so many later results that shards would refuse to store more.
//
// Invariants:
// - A sequence number is used for only one write.
// - No sequence number at or above a session's lowest outstanding one is reported as acknowledged.
// - The session ids of a process only increase.

import { ByteReader, ByteWriter } from './byte-codec.ts';
import { compareBytes, EMPTY } from './bytes.ts';
import type { Clock } from './clock.ts';
import { MatrixError } from './errors.ts';
import type { Random } from './random.ts';

export const CLIENT_ID_BYTES = 16;
const TIME_BYTES = 6;
const RANDOM_BYTES = CLIENT_ID_BYTES - TIME_BYTES;
/**
 * Six bytes last until the year 10889. Clock values and session floors in the last 35 years of that
 * range are not adopted: shards would never evict such sessions, and ids could overflow.
 */
const PLAUSIBLE_MS_MAX = 2 ** (8 * TIME_BYTES) - 2 ** 40;

/**
 * How far a session id may be ahead of the clock on a node with `--auth`: about 1,000 years. The
 * limit moves with the clock, so an id above any floor that a user can cause is soon allowed.
 */
const AHEAD_MS_MAX = 2 ** 45;

/** A new session is newer than the shard's floor, so more than a few renewals indicate a bug. */
const RENEWALS_MAX = 3;

/** Identifies one write. All retries of the write carry the same stamp. */
export interface SessionStamp {
  /** 16 bytes: a six-byte time and ten random bytes. */
  readonly clientId: Uint8Array;
  readonly sequence: number;
  /** The client has the results of all lower sequence numbers, so the shard may discard them. */
  readonly acknowledgedBelow: number;
}

/** An outstanding write. */
export interface OpenWrite {
  /** The same for all attempts. */
  readonly stamp: SessionStamp;
  /** Call when the write has a result or is abandoned, so shards may discard it. Idempotent. */
  end(): void;
}

/** All attempts of one write with one stamp. */
export interface Attempts<Result> {
  run(): Promise<Result>;
  /** True if any attempt has an unknown outcome. */
  readonly mayHaveApplied: boolean;
}

export interface WriteSessionOptions {
  readonly clock: Clock;
  readonly random: Random;
  /** The limit on outstanding writes. Further writes fail with OVERLOADED. */
  readonly outstandingMax: number;
  /** The session is replaced when it gets this many writes ahead of its oldest outstanding one. */
  readonly spanMax: number;
}

interface Session {
  readonly clientId: Uint8Array;
  nextSequence: number;
  /** In ascending order, because a Set keeps insertion order. */
  readonly outstanding: Set<number>;
}

export class WriteSession {
  readonly #options: WriteSessionOptions;
  #current: Session;
  #outstanding = 0;

  constructor(options: WriteSessionOptions) {
    this.#options = options;
    this.#current = this.#open(0);
  }

  get outstanding(): number {
    return this.#outstanding;
  }

  /**
   * Runs one write to completion. All attempts within a session carry the same stamp. A shard that
   * has evicted the session cannot tell whether it applied an earlier attempt, so the write
   * restarts in a new session only if no attempt can have been applied. Throws OVERLOADED
   * synchronously if too many writes are outstanding.
   */
  write<Result>(
    attemptsWith: (stamp: SessionStamp) => Attempts<Result>,
    weight = 1,
    renewals = 0,
  ): Promise<Result> {
    const open = this.begin(weight);
    const attempts = attemptsWith(open.stamp);
    return attempts.run().then(
      (result) => {
        open.end();
        return result;
      },
      (error: unknown) => {
        open.end();
        const expiry = expiryOf(error);
        if (expiry === undefined) throw error;
        this.expire(open.stamp.clientId, expiry.hint?.sessionFloor ?? EMPTY);
        if (attempts.mayHaveApplied || renewals >= RENEWALS_MAX) throw error;
        return this.write(attemptsWith, weight, renewals + 1);
      },
    );
  }

  /**
   * Throws OVERLOADED if too many writes are outstanding. A write with a large result takes
   * `weight` sequence numbers, so the session is replaced before a shard's limit is reached.
   */
  begin(weight = 1): OpenWrite {
    if (this.#outstanding >= this.#options.outstandingMax) {
      throw new MatrixError('OVERLOADED', `Too many writes in flight: ${this.#outstanding}`);
    }
    if (spanOf(this.#current) >= this.#options.spanMax) this.#replace(0);
    const session = this.#current;
    const sequence = session.nextSequence;
    session.nextSequence += weight;
    session.outstanding.add(sequence);
    this.#outstanding += 1;
    return {
      stamp: {
        clientId: session.clientId,
        sequence,
        acknowledgedBelow: lowestOutstanding(session),
      },
      end: () => {
        if (session.outstanding.delete(sequence)) this.#outstanding -= 1;
      },
    };
  }

  /** Handles a shard's eviction of a session. Later writes use an id above `floor`. */
  expire(clientId: Uint8Array, floor: Uint8Array): void {
    const isCurrent = compareBytes(clientId, this.#current.clientId) === 0;
    const isTooOld = compareBytes(this.#current.clientId, floor) <= 0;
    const floorMs = timeOf(floor);
    if (isCurrent || isTooOld) this.#replace(floorMs > PLAUSIBLE_MS_MAX ? 0 : floorMs);
  }

  #replace(floorMs: number): void {
    this.#current = this.#open(Math.max(floorMs, timeOf(this.#current.clientId)) + 1);
  }

  #open(earliestMs: number): Session {
    const { clock, random } = this.#options;
    const createdMs = Math.max(Math.min(Math.floor(clock.wallNow()), PLAUSIBLE_MS_MAX), earliestMs);
    const randomBytes = Uint8Array.from({ length: RANDOM_BYTES }, () => random.below(256));
    return {
      clientId: clientIdOf(createdMs, randomBytes),
      nextSequence: 1,
      outstanding: new Set(),
    };
  }
}

/** Rejects an id that could raise a shard's floor so far that no session can exceed it. */
export function checkSessionTime({ clientId }: SessionStamp, wallMs: number): void {
  // Comparing the first byte settles all ids before the year 3000 without an allocation.
  if ((clientId[0] ?? 0) < AHEAD_MS_MAX / 2 ** 40) return;
  if (timeOf(clientId) <= wallMs + AHEAD_MS_MAX) return;
  const text = 'The session id starts with a time too far in the future: check the clock';
  throw new MatrixError('INVALID_ARGUMENT', text, { retry: 'later' });
}

/** Returns the greatest id with the same time, as a floor that does not reveal the session. */
export function withoutRandomPart(clientId: Uint8Array): Uint8Array {
  return Uint8Array.from(clientId).fill(0xff, TIME_BYTES);
}

/** Finds a SESSION_EXPIRED error, also as the cause of an OUTCOME_UNKNOWN error. */
function expiryOf(error: unknown): MatrixError | undefined {
  if (!(error instanceof MatrixError)) return undefined;
  if (error.code === 'SESSION_EXPIRED') return error;
  return expiryOf(error.cause);
}

function spanOf(session: Session): number {
  return session.nextSequence - lowestOutstanding(session);
}

function lowestOutstanding(session: Session): number {
  for (const sequence of session.outstanding) return sequence;
  return session.nextSequence;
}

function clientIdOf(createdMs: number, randomBytes: Uint8Array): Uint8Array {
  const time = new ByteWriter(8)
    .u64(createdMs)
    .finish()
    .subarray(8 - TIME_BYTES);
  return new ByteWriter(CLIENT_ID_BYTES).raw(time).raw(randomBytes).finish();
}

/** Returns 0 for a malformed client id, which a peer may have sent. */
function timeOf(clientId: Uint8Array): number {
  if (clientId.length !== CLIENT_ID_BYTES) return 0;
  const padded = new Uint8Array(8);
  padded.set(clientId.subarray(0, TIME_BYTES), 8 - TIME_BYTES);
  return new ByteReader(padded).u64();
}
