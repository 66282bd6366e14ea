// The sessions under which a writer writes: a client, or a node for users without one (lesson 4,
// ADR 0005). A client id is six bytes of wall-clock milliseconds and ten of chance: later sessions
// have greater ids, which is how shards know that they cannot have forgotten a new one.
//
// One session serves the whole process. It is replaced in two cases: a shard forgot it, or one slow
// write keeps so many later answers from being forgotten that shards would refuse to remember more.
//
// Invariants: a sequence is used for one write only; nothing at or above the lowest outstanding
// sequence of a session is called acknowledged; session ids of one process only grow.

import { ByteReader, ByteWriter } from './byte-codec.ts';
import { compareBytes, EMPTY } from './bytes.ts';
import type { Clock } from './clock.ts';
import { MatrixError } from './errors.ts';
import type { Random } from './random.ts';

export const CLIENT_ID_BYTES = 16;
const TIME_BYTES = 6;
const RANDOM_BYTES = CLIENT_ID_BYTES - TIME_BYTES;
/**
 * Six bytes hold the time until the year 10889. No clock and no floor is followed into the last
 * thirty-five years of it: sessions there would be remembered by every shard that they write to,
 * and leave no room to count on.
 */
const PLAUSIBLE_MS_MAX = 2 ** (8 * TIME_BYTES) - 2 ** 40;

/**
 * A new session is later than what the shard forgot: more than a few renewals are somebody's bug.
 */
const RENEWALS_MAX = 3;

/** Which client call this is, the same for every retry of the call. */
export interface SessionStamp {
  /** 16 bytes: six of time, ten of chance. */
  readonly clientId: Uint8Array;
  readonly sequence: number;
  /** The client has its answers to everything below: the shard may forget them. */
  readonly acknowledgedBelow: number;
}

/** One write from its first attempt to its end. */
export interface OpenWrite {
  /** The same for all attempts. */
  readonly stamp: SessionStamp;
  /** The answer is known, or given up: shards need not remember it. Harmless when repeated. */
  end(): void;
}

/** All attempts at one write under one stamp. */
export interface Attempts<Result> {
  run(): Promise<Result>;
  /** True when an attempt was made whose outcome nobody knows. */
  readonly mayHaveApplied: boolean;
}

export interface WriteSessionOptions {
  readonly clock: Clock;
  readonly random: Random;
  /** Writes without answer; beyond, OVERLOADED. */
  readonly outstandingMax: number;
  /** A session goes no further than this beyond its oldest open write. */
  readonly spanMax: number;
}

interface Session {
  readonly clientId: Uint8Array;
  nextSequence: number;
  /** In ascending order, as a Set keeps the order of insertion. */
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
   * Carries one write to its end. All attempts of one session carry the same stamp. A shard that
   * has forgotten the session cannot tell whether it applied an earlier attempt; only if none can
   * have been, the write starts anew under a new session. Throws OVERLOADED at once when too many
   * writes are open.
   */
  write<Result>(
    attemptsWith: (stamp: SessionStamp) => Attempts<Result>,
    renewals = 0,
  ): Promise<Result> {
    const open = this.begin();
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
        return this.write(attemptsWith, renewals + 1);
      },
    );
  }

  /** Throws OVERLOADED when too many writes are open. */
  begin(): OpenWrite {
    if (this.#outstanding >= this.#options.outstandingMax) {
      throw new MatrixError('OVERLOADED', `${this.#outstanding} writes wait for their answer`);
    }
    if (spanOf(this.#current) >= this.#options.spanMax) this.#replace(0);
    const session = this.#current;
    const sequence = session.nextSequence;
    session.nextSequence += 1;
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

  /** A shard has forgotten this session: from now on one later than `floor` is used. */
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

/**
 * The refusal that says that the session was forgotten, also when it is told as unknown outcome.
 */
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

/** 0 for what is no client id: a peer sent it, and it means nothing. */
function timeOf(clientId: Uint8Array): number {
  if (clientId.length !== CLIENT_ID_BYTES) return 0;
  const padded = new Uint8Array(8);
  padded.set(clientId.subarray(0, TIME_BYTES), 8 - TIME_BYTES);
  return new ByteReader(padded).u64();
}
