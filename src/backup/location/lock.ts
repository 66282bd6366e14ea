// Keeps a prune from deleting chunks that a running backup reuses, without conditional writes. Each
// process writes its own lock object and then lists the others, so of two processes at least one
// sees the other. A prune that sees a backup deletes nothing; a backup that sees a prune waits.
//
// A lock expires unless it is rewritten. Its age is measured on the storage's clock, so the clocks
// of the processes need not agree. Its holder stops relying on it after half of that time.

import { utf8 } from '../../kernel/bytes.ts';
import { every, formatTime, type Timer } from '../../kernel/clock.ts';
import { MatrixError } from '../../kernel/errors.ts';
import type { StoredObject } from '../api/object-store.ts';
import type { BackupContext } from '../context.ts';
import { LOCKS, type LockKind, lockKindOf, newLockObject } from '../format/object-names.ts';

export const LOCK_EXPIRY_MS = 300_000;
const REFRESH_MS = 30_000;

export interface LockSurvey {
  /** The time on the storage's clock. */
  readonly now: number;
  /** An unexpired lock of the other kind. */
  readonly conflict: string | undefined;
}

interface Moment {
  readonly monotonic: number;
  readonly wall: number;
}

export function isExpiredLock({ name, modifiedAt }: StoredObject, now: number): boolean {
  return lockKindOf(name) !== undefined && now - modifiedAt > LOCK_EXPIRY_MS;
}

export class LocationLock {
  readonly #context: BackupContext;
  readonly #kind: LockKind;
  readonly #object: string;
  /** When the last write began that continued the lock without a gap. */
  #writtenAt: Moment | undefined;
  #timer: Timer | undefined;
  #refreshing: Promise<void> | undefined;

  constructor(context: BackupContext, kind: LockKind) {
    this.#context = context;
    this.#kind = kind;
    this.#object = newLockObject(kind, context.random);
  }

  /** Whether others have seen the lock as unexpired ever since the last `acquire`. */
  get isHeld(): boolean {
    if (this.#writtenAt === undefined) return false;
    const { monotonic, wall } = this.#moment();
    // The monotonic clock stops while the machine is suspended.
    const ageMs = Math.max(monotonic - this.#writtenAt.monotonic, wall - this.#writtenAt.wall);
    return ageMs < LOCK_EXPIRY_MS / 2;
  }

  /** May be repeated. The lock stays in place even if there is a conflict. */
  async acquire(): Promise<LockSurvey> {
    const { store, clock, signal } = this.#context;
    const startedAt = this.#moment();
    await this.#write(signal);
    this.#writtenAt = startedAt;
    this.#timer ??= every(clock, REFRESH_MS, () => {
      this.#refreshing ??= this.#refresh().finally(() => {
        this.#refreshing = undefined;
      });
    });
    const locks: StoredObject[] = [];
    for await (const object of store.list(LOCKS, signal)) locks.push(object);
    const now = locks.find(({ name }) => name === this.#object)?.modifiedAt;
    if (now === undefined) {
      const text = `${store.location} does not list ${this.#object}, which was just written: backups need storage with consistent listings`;
      throw new MatrixError('UNSUPPORTED', text);
    }
    const other = this.#kind === 'create' ? 'prune' : 'create';
    const conflict = locks.find(
      (lock) => lockKindOf(lock.name) === other && !isExpiredLock(lock, now),
    );
    return { now, conflict: conflict?.name };
  }

  /** Idempotent, and never fails. It ignores the signal, because it also runs after an abort. */
  async release(): Promise<void> {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#writtenAt = undefined;
    await this.#refreshing;
    await this.#context.store.delete(this.#object).catch(() => {
      // The lock expires by itself.
    });
  }

  async #refresh(): Promise<void> {
    const startedAt = this.#moment();
    try {
      await this.#write(this.#context.signal);
      if (this.isHeld) this.#writtenAt = startedAt;
    } catch {
      // `isHeld` turns false if the next writes fail too.
    }
  }

  /** The content is only for people who wonder about the file. */
  #write(signal: AbortSignal | undefined): Promise<void> {
    const { store, clock } = this.#context;
    const content = { operation: this.#kind, refreshedAt: formatTime(clock.wallNow()) };
    return store.put(this.#object, utf8(`${JSON.stringify(content)}\n`), signal);
  }

  #moment(): Moment {
    const { clock } = this.#context;
    return { monotonic: clock.now(), wall: clock.wallNow() };
  }
}
