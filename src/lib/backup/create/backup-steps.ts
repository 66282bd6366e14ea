// The steps that every backup shares: it locks the location, copies data into chunks, and writes
// the manifest. Until that last step the backup does not exist, and its chunks only spare the next
// attempt work.

import { assert } from '../../kernel/assert.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { asResult, BackupError, withAdvice } from '../backup-error.ts';
import { type BackupContext, notify } from '../context.ts';
import { CHUNK_BYTES } from '../format/chunker.ts';
import {
  type BackupSummary,
  chunksOf,
  decodeManifest,
  encodeManifest,
  keyMismatch,
  type Manifest,
  type Origin,
} from '../format/manifest.ts';
import type { ManifestBody } from '../format/manifest-body.ts';
import { manifestObject, newBackupName } from '../format/object-names.ts';
import { listBackups } from '../list-backups.ts';
import { checkPresent, listChunks } from '../location/chunks.ts';
import { LOCK_EXPIRY_MS, LocationLock } from '../location/lock.ts';
import { readManifest } from '../location/manifests.ts';
import { writeObject } from '../location/objects.ts';
import { cancellable } from '../tasks/cancellation.ts';
import { backOff } from '../tasks/retried-call.ts';
import { ChunkUploader, type UploadCounts } from './chunk-uploader.ts';
import { RateLimiter } from './rate-limiter.ts';
import { checkSnapshotTime } from './snapshot-time.ts';
import type { UploadContext } from './store-chunks.ts';

const PRUNE_WAIT_MS_MAX = 3_600_000;

export interface BackupOptions extends BackupContext {
  /** See `Owner`. */
  readonly schedule?: string | undefined;
  /** Limits what is read from the cluster. Unlimited by default. */
  readonly bytesPerSecondMax?: number | undefined;
  /** Reads every shard and checks every reused chunk, which repairs the corrupt ones. */
  readonly isFull?: boolean;
  /** Accepts a snapshot with any time, so names may be out of order. For simulated clock faults. */
  readonly skipClockCheck?: boolean;
  /** The average size of a chunk. Only tests lower it. */
  readonly chunkBytes?: number;
  /** The backups of the location, if the caller has just listed them. */
  readonly listed?: readonly BackupSummary[];
}

export interface BackupResult extends Readonly<UploadCounts> {
  readonly backup: BackupSummary;
  readonly readBytes: number;
}

export interface LockedLocation {
  /** Oldest first. */
  readonly backups: readonly BackupSummary[];
  readonly upload: Omit<UploadContext, 'advance'>;
  /** `newest` is the backup that the new one must follow. */
  checkTime(takenAt: number, newest: BackupSummary | undefined): void;
  commit(content: Omit<Origin, 'name'> & ManifestBody): Promise<BackupResult>;
}

export function withLockedLocation<Result>(
  options: BackupOptions,
  work: (location: LockedLocation) => Promise<Result>,
): Promise<Result> {
  const { clock, store, chunkBytes = CHUNK_BYTES } = options;
  return cancellable(options.signal, async () => {
    assert(chunkBytes >= 1 && chunkBytes <= CHUNK_BYTES, () => `Invalid chunk size ${chunkBytes}`);
    const backups = options.listed ?? (await listBackups(options)).backups;
    checkSameKey(options, backups);
    const lock = new LocationLock(options, { kind: 'create' });
    try {
      const storageAheadMs = (await acquireAfterPrunes(options, lock)) - clock.now();
      const uploader = new ChunkUploader(await listChunks(options));
      const limiter = new RateLimiter(clock, options.bytesPerSecondMax);
      let readBytes = 0;
      const onRead = (bytes: number): void => {
        readBytes += bytes;
      };
      return await work({
        backups,
        upload: { ...options, uploader, limiter, chunkBytes, onRead },
        checkTime(takenAt, newest) {
          if (options.skipClockCheck === true) return;
          const storageNow = clock.now() + storageAheadMs;
          checkSnapshotTime(takenAt, { location: store.location, storageNow, newest });
        },
        async commit(content) {
          const backup = await commit(options, {
            content: { ...content, schedule: options.schedule },
            lock,
          });
          return { backup, ...uploader.counts, readBytes };
        },
      });
    } finally {
      await lock.release();
    }
  });
}

/** All backups of a location must share one key, because a prune must read every manifest. */
export function checkSameKey(
  { store, key }: BackupContext,
  backups: readonly BackupSummary[],
): void {
  const mismatch = backups.map((backup) => keyMismatch(backup, key)).findLast(Boolean);
  if (mismatch === undefined) return;
  const held =
    mismatch.reason === 'not-encrypted'
      ? 'unencrypted backups: omit --key-file'
      : `backups that are encrypted${key === undefined ? '' : ' with another key'}: pass their key with --key-file`;
  throw new BackupError(`${store.location} holds ${held}, or use another location`, mismatch);
}

/** Returns the time on the storage's clock. */
async function acquireAfterPrunes(context: BackupContext, lock: LocationLock): Promise<number> {
  const { clock, store } = context;
  const giveUpAt = clock.now() + PRUNE_WAIT_MS_MAX;
  for (let round = 0; ; round += 1) {
    const { now, conflict } = await lock.acquire();
    if (conflict === undefined) return now;
    const prune = `a prune of ${store.location} (${conflict})`;
    if (clock.now() >= giveUpAt)
      throw new MatrixError('UNAVAILABLE', `Gave up waiting for ${prune}`);
    if (round === 0) {
      const minutes = LOCK_EXPIRY_MS / 60_000;
      notify(context, `Waiting for ${prune}. If it was killed, its lock expires in ${minutes} min`);
    }
    await backOff(context, round);
  }
}

/** Undefined if the manifest is unreadable: an earlier backup only saves work for the new one. */
export async function manifestOf(
  context: BackupContext,
  backup: BackupSummary | undefined,
): Promise<Manifest | undefined> {
  if (backup === undefined) return undefined;
  const manifest = await readManifest(context, backup.name).catch(asResult);
  if (!(manifest instanceof BackupError)) return manifest;
  notify(context, `${manifest.text}. Reading all shards`);
  return undefined;
}

async function commit(
  options: BackupContext,
  {
    content,
    lock,
  }: { readonly content: Omit<Origin, 'name'> & ManifestBody; readonly lock: LocationLock },
): Promise<BackupSummary> {
  const { store, key, random } = options;
  const name = newBackupName(content.takenAt, random);
  const bytes = encodeManifest({ ...content, name }, { key, random });
  // A manifest that a restore would reject must fail now.
  const manifest = decodeManifest(bytes, { name, key });
  const checkChunks = async (): Promise<void> => {
    // If the lock expired meanwhile, a prune may have deleted chunks, or still be deleting them.
    await acquireAfterPrunes(options, lock);
    await checkPresent(options, chunksOf(manifest)).catch(
      withAdvice('It changed during the backup: try again'),
    );
  };
  await checkChunks();
  const object = manifestObject(name);
  try {
    await writeObject(options, { object, bytes });
    while (!lock.isHeld) await checkChunks();
  } catch (error) {
    await store.delete(object).catch(() => {
      // The original error is more useful than that of the cleanup.
    });
    throw error;
  }
  return manifest.summary;
}
