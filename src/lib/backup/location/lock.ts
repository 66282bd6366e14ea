// Keeps a prune from deleting chunks that a running backup reuses, without conditional writes. Each
// process writes its own lock object and then lists the others, so of two processes at least one
// sees the other. A prune that sees a backup deletes nothing; a backup that sees a prune waits.
// A reader's lock protects only one backup (reader-lock.ts).
//
// A lock expires unless it is rewritten. Its age is measured on the storage's clock, so the clocks
// of the processes need not agree. Its holder stops relying on it after half of that time.

import { utf8 } from '../../kernel/bytes.ts';
import { every, formatTime, type Timer } from '../../kernel/clock.ts';
import { MatrixError } from '../../kernel/errors.ts';
import type { StoredObject } from '../api/object-store.ts';
import type { BackupContext } from '../context.ts';
import { LOCKS, type LockName, lockNameOf, lockObject, newLockId } from '../format/object-names.ts';

export const LOCK_EXPIRY_MS = 300_000;
/** An interrupted restore can be resumed only from its backup, so its lock lasts longer. */
const RESTORE_LOCK_EXPIRY_MS = 24 * 3_600_000;
const REFRESH_MS = 30_000;

export interface LockSurvey {
  /** The time on the storage's clock. */
  readonly now: number;
  /** The name of an unexpired opposing lock: a prune's for a backup, or a backup's for a prune. */
  readonly conflict: string | undefined;
  /** The unexpired locks of readers. */
  readonly readers: readonly ReaderLock[];
}

export interface ReaderLock {
  readonly backup: string;
  readonly object: string;
  /** False for a restore that was interrupted. */
  readonly isRunning: boolean;
}

interface Moment {
  readonly monotonic: number;
  readonly wall: number;
}

export function isExpiredLock({ name, modifiedAt }: StoredObject, now: number): boolean {
  const kind = lockNameOf(name)?.kind;
  const expiryMs = kind === 'restore' ? RESTORE_LOCK_EXPIRY_MS : LOCK_EXPIRY_MS;
  return kind !== undefined && now - modifiedAt > expiryMs;
}

export class LocationLock {
  readonly #context: BackupContext;
  readonly #name: LockName;
  readonly #object: string;
  /** The start of the last write that renewed the lock before it could expire. */
  #writtenAt: Moment | undefined;
  #timer: Timer | undefined;
  #refreshing: Promise<void> | undefined;

  constructor(
    context: BackupContext,
    { id = newLockId(context.random), ...name }: LockName & { readonly id?: string | undefined },
  ) {
    this.#context = context;
    this.#name = name;
    this.#object = lockObject(name, id);
  }

  /** Whether others have seen the lock as unexpired ever since the last `acquire`. */
  get isHeld(): boolean {
    if (this.#writtenAt === undefined) return false;
    const { monotonic, wall } = this.#moment();
    // The monotonic clock stops while the machine is suspended.
    const ageMs = Math.max(monotonic - this.#writtenAt.monotonic, wall - this.#writtenAt.wall);
    return ageMs < LOCK_EXPIRY_MS / 2;
  }

  /** Writes the lock, and rewrites it until `release` or `abandon`. */
  async place(): Promise<void> {
    const { clock, signal } = this.#context;
    const startedAt = this.#moment();
    await this.#write(signal);
    this.#writtenAt = startedAt;
    this.#timer ??= every(clock, REFRESH_MS, () => {
      this.#refreshing ??= this.#refresh().finally(() => {
        this.#refreshing = undefined;
      });
    });
  }

  /** Writes the lock and lists the others. Repeatable. The lock stays even after a conflict. */
  async acquire(): Promise<LockSurvey> {
    const { store } = this.#context;
    await this.place();
    const locks = await this.#list();
    const now = locks.find(({ name }) => name === this.#object)?.modifiedAt;
    if (now === undefined) {
      const text = `${store.location} does not list ${this.#object}, which was just written: backups need storage with consistent listings`;
      throw new MatrixError('UNSUPPORTED', text);
    }
    return this.#survey(locks, now);
  }

  /** Lists the locks without writing one, so the caller must supply the time. */
  async survey(now: number): Promise<LockSurvey> {
    return this.#survey(await this.#list(), now);
  }

  /** Idempotent, and never fails. It also runs after an abort, so it takes its own signal. */
  async release(signal?: AbortSignal): Promise<void> {
    await this.abandon();
    await this.#context.store.delete(this.#object, signal).catch(() => {
      // The lock expires by itself.
    });
  }

  /** Leaves the lock to expire. */
  async abandon(): Promise<void> {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#writtenAt = undefined;
    await this.#refreshing;
  }

  #list(): Promise<StoredObject[]> {
    const { store, signal } = this.#context;
    return Array.fromAsync(store.list(LOCKS, signal));
  }

  #survey(locks: readonly StoredObject[], now: number): LockSurvey {
    const unexpired = locks.filter((lock) => !isExpiredLock(lock, now));
    const other = this.#name.kind === 'create' ? 'prune' : 'create';
    const conflict = unexpired.find(({ name }) => lockNameOf(name)?.kind === other);
    const readers = unexpired.flatMap(({ name: object, modifiedAt }) => {
      const backup = lockNameOf(object)?.backup;
      const isRunning = now - modifiedAt <= LOCK_EXPIRY_MS;
      return backup === undefined ? [] : [{ backup, object, isRunning }];
    });
    return { now, conflict: conflict?.name, readers };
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

  /** Writes the lock object. No program reads its content, which only explains it to people. */
  #write(signal: AbortSignal | undefined): Promise<void> {
    const { store, clock } = this.#context;
    const content = { operation: this.#name.kind, refreshedAt: formatTime(clock.wallNow()) };
    return store.put(this.#object, utf8(`${JSON.stringify(content)}\n`), signal);
  }

  #moment(): Moment {
    const { clock } = this.#context;
    return { monotonic: clock.now(), wall: clock.wallNow() };
  }
}
