// Labels the revisions that a follower sees with the time, so that no wrong clock can mislabel one.
//
// It runs on the monotonic clock, and stays with whichever is closer to it: the wall clock of the
// node, or that of this process. If both have left it, the storage's clock decides. It follows a
// step only once that has lasted, and labels nothing meanwhile. The same holds for a start at which
// the storage contradicts the other two, which may be one and the same clock.

import { formatTime } from '../../kernel/clock.ts';
import { formatDuration } from '../../kernel/quantity.ts';
import { type BackupContext, notify } from '../context.ts';
import { CLOCK_SKEW_MS_MAX } from '../create/snapshot-time.ts';
import { LocationLock } from '../location/lock.ts';

/** Clocks agree if they differ by less. */
const TOLERANCE_MS = 1000;
/** S3 tells the time in whole seconds, and late. */
const STORAGE_TOLERANCE_MS = 2000;
const STORAGE_SKEW_MS_MAX = 5000;
const STORAGE_READING_MS = 10_000;
const SETTLING_MS = 30_000;
/** The end of a slower call says too little about when the node has read the revision. */
const CALL_MS_MAX = 2000;

/** A call to a node. `startedAt` and `endedAt` are on the monotonic clock. */
export interface Reading {
  readonly startedAt: number;
  readonly endedAt: number;
  readonly nodeTime: number;
}

/** Every offset in this class is a wall clock's time minus that of the monotonic clock. */
export class SteadyClock {
  /** How often it has followed a step. No time is known between the labels on both sides of one. */
  steps = 0;
  readonly #context: BackupContext;
  #offset: number | undefined;
  #doubt: { readonly since: number; readonly offset: number } | undefined;
  #storage:
    | { readonly askedAt: number; readonly own: number; readonly offset: Promise<number> }
    | undefined;

  constructor(context: BackupContext) {
    this.#context = context;
  }

  /** Until then, `now` is only this machine's time. */
  get isSet(): boolean {
    return this.#offset !== undefined;
  }

  /** Milliseconds since 1970. */
  now(): number {
    const { clock } = this.#context;
    return this.#offset === undefined ? clock.wallNow() : clock.now() + this.#offset;
  }

  /** A time of the call that is not before the node's read. Undefined if none can be trusted. */
  async label({ startedAt, endedAt, nodeTime }: Reading): Promise<number | undefined> {
    const { clock } = this.#context;
    const [node, own] = [nodeTime - endedAt, clock.wallNow() - clock.now()];
    const offset = await this.#trustedOffset({ node, own });
    if (offset === undefined) return undefined;
    if (startedAt + offset <= nodeTime && node <= offset) return nodeTime;
    return endedAt - startedAt > CALL_MS_MAX ? undefined : Math.ceil(endedAt + offset);
  }

  async #trustedOffset({ node, own }: Record<'node' | 'own', number>): Promise<number | undefined> {
    const nearestTo = (offset: number): number =>
      Math.abs(node - offset) <= Math.abs(own - offset) ? node : own;
    const [steady, steps] = [this.#offset, this.steps];
    if (steady !== undefined && Math.abs(nearestTo(steady) - steady) <= TOLERANCE_MS) {
      return this.#adopt(nearestTo(steady));
    }
    const storage = await this.#storageOffset(own);
    // Another follower may have decided meanwhile, which outdates this reading.
    if (this.steps !== steps) return undefined;
    const offset = nearestTo(storage);
    const skewMs = Math.abs(storage - offset);
    if (steady !== undefined && skewMs - Math.abs(storage - steady) > STORAGE_TOLERANCE_MS) {
      return steady;
    }
    const isConfirmed = steady === undefined && skewMs <= STORAGE_SKEW_MS_MAX;
    if (isConfirmed && Math.abs(node - own) <= TOLERANCE_MS) return this.#adopt(own);
    if (!isConfirmed && (!this.#hasLasted(own) || skewMs > CLOCK_SKEW_MS_MAX)) return undefined;
    const now = this.#context.clock.now();
    const [nodeTime, ownTime, storageTime] = [node, own, storage].map((one) =>
      formatTime(now + one),
    );
    const text = `The time is ${formatTime(now + offset)} from now on. The node's clock says ${nodeTime}, this machine's ${ownTime}, and the storage's ${storageTime}`;
    notify(this.#context, text);
    this.steps += 1;
    return this.#adopt(offset);
  }

  #adopt(offset: number): number {
    this.#doubt = undefined;
    this.#offset = offset;
    return offset;
  }

  #hasLasted(offset: number): boolean {
    const now = this.#context.clock.now();
    if (this.#doubt === undefined || Math.abs(offset - this.#doubt.offset) > TOLERANCE_MS) {
      this.#doubt = { since: now, offset };
      const text = `The clocks of the node, this machine and the storage have stepped or disagree. Changes are saved without a time until they agree, or have stayed within ${formatDuration(CLOCK_SKEW_MS_MAX)} of each other for ${formatDuration(SETTLING_MS)}`;
      notify(this.#context, text);
    }
    return now - this.#doubt.since >= SETTLING_MS;
  }

  /** Asks again after a step of this machine's clock, which a directory shares. */
  #storageOffset(own: number): Promise<number> {
    const askedAt = this.#context.clock.now();
    const known = this.#storage;
    if (
      known &&
      askedAt - known.askedAt <= STORAGE_READING_MS &&
      Math.abs(own - known.own) <= TOLERANCE_MS
    ) {
      return known.offset;
    }
    this.#storage = { askedAt, own, offset: askStorage(this.#context) };
    return this.#storage.offset;
  }
}

/** The storage tells its time only as that of an object, so this writes a lock. */
async function askStorage(context: BackupContext): Promise<number> {
  const lock = new LocationLock(context, { kind: 'create' });
  try {
    return (await lock.acquire()).now - context.clock.now();
  } finally {
    await lock.release();
  }
}
