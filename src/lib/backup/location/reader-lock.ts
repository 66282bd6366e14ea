// Opens a backup, and keeps a prune from deleting it while it is read. The reader writes a lock
// that names the backup, and then reads the manifest. A prune deletes manifests, and then lists the
// locks again before it deletes chunks. A reader therefore never waits for a prune.

import { createHash } from 'node:crypto';
import { MatrixError } from '../../kernel/errors.ts';
import { BackupError } from '../backup-error.ts';
import { notify } from '../context.ts';
import type { Manifest } from '../format/manifest.ts';
import { manifestObject } from '../format/object-names.ts';
import { throwIfCancelled } from '../tasks/cancellation.ts';
import { LocationLock } from './lock.ts';
import { type BackupChoice, listBackupNames, openBackup } from './manifests.ts';

/** A storage that rejects writes in a way that looks transient must not delay a restore. */
const WRITE_MS_MAX = 10_000;

export interface ReaderLockOptions extends BackupChoice {
  /** Chooses the backup if there is no `name`. By default the newest. */
  readonly defaultName?: (() => Promise<string>) | undefined;
  /** Set by a complete restore, whose attempts share one lock. */
  readonly attempt?: {
    /** Distinguishes the clusters that restore the same backup. */
    readonly target: string;
    /** Whether the cluster depends on this backup, so that the lock must outlast a failure. */
    hasBegun(name: string): boolean;
  };
}

interface PlacedLock {
  end(outcome: { readonly isFailed: boolean }): Promise<void>;
}

export async function withLockedBackup<Result>(
  options: ReaderLockOptions,
  work: (manifest: Manifest) => Promise<Result>,
): Promise<Result> {
  const { manifest, lock } = await openLocked(options);
  let isFailed = false;
  try {
    return await work(manifest);
  } catch (error) {
    isFailed = true;
    if (isMissing(error)) await checkNotDeleted(options, manifest.summary.name);
    throw error;
  } finally {
    await lock?.end({ isFailed });
  }
}

/** Chooses again if a prune deletes the default backup before it is locked. */
async function openLocked(
  options: ReaderLockOptions,
): Promise<{ readonly manifest: Manifest; readonly lock: PlacedLock | undefined }> {
  const choose = async (): Promise<string | undefined> =>
    options.name ?? (await options.defaultName?.()) ?? (await listBackupNames(options)).at(-1);
  let name = await choose();
  for (;;) {
    // Locks only a listed backup, because writing a lock would create a mistyped location.
    const listed = (await listBackupNames(options)).find((one) => one === name);
    const lock = listed === undefined ? undefined : await placeLock(options, listed);
    try {
      return { manifest: await openBackup({ ...options, name }), lock };
    } catch (error) {
      await lock?.end({ isFailed: true });
      const next = isMissing(error) ? await choose() : name;
      if (next === name) throw error;
      name = next;
    }
  }
}

/** Returns undefined if the lock cannot be written, because a reader needs no write access. */
async function placeLock(
  options: ReaderLockOptions,
  backup: string,
): Promise<PlacedLock | undefined> {
  const { clock, attempt } = options;
  const timeout = new AbortController();
  const withinTimeout = (work: Promise<void>): Promise<void> => {
    const timer = clock.after(WRITE_MS_MAX, () => timeout.abort());
    return work.finally(() => timer.cancel());
  };
  const signal = AbortSignal.any([timeout.signal, ...(options.signal ? [options.signal] : [])]);
  const kind = attempt === undefined ? 'read' : 'restore';
  const id = attempt && createHash('sha256').update(attempt.target).digest('hex').slice(0, 16);
  const lock = new LocationLock({ ...options, signal }, { kind, backup, id });
  try {
    await withinTimeout(lock.place());
  } catch (error) {
    throwIfCancelled(options.signal);
    const reason = timeout.signal.aborted ? 'The write timed out' : MatrixError.from(error).text;
    notify(options, `Reading backup ${backup} without a lock, so a prune may delete it. ${reason}`);
    return undefined;
  }
  return {
    end: ({ isFailed }) =>
      withinTimeout(
        isFailed && attempt?.hasBegun(backup) ? lock.abandon() : lock.release(timeout.signal),
      ),
  };
}

/** Reports a backup that was deleted during the read, so that it is not reported as corrupt. */
async function checkNotDeleted(options: ReaderLockOptions, name: string): Promise<void> {
  if ((await listBackupNames(options)).includes(name)) return;
  const advice =
    options.attempt?.hasBegun(name) === true
      ? 'The cluster stays closed to clients: restore another backup into a new cluster'
      : 'See `mkv backup list` for the others';
  const text = `Backup ${name} was deleted from ${options.store.location} while it was being read. ${advice}`;
  throw new BackupError(text, { reason: 'missing', object: manifestObject(name) });
}

function isMissing(error: unknown): boolean {
  return error instanceof BackupError && error.reason === 'missing';
}
