// Makes a backup: locks the location, copies one snapshot and the keyspaces into chunks, and writes
// the manifest. Until that last step the backup does not exist, and its chunks only spare the next
// attempt work.

import type { KeyspaceService, KeyspaceStatus } from '../../api/keyspace/keyspace-service.ts';
import { assert } from '../../kernel/assert.ts';
import { MatrixError } from '../../kernel/errors.ts';
import type { ClusterSnapshot } from '../api/snapshot-service.ts';
import { asResult, BackupError, withAdvice } from '../backup-error.ts';
import { type BackupContext, notify, startProgress } from '../context.ts';
import { CHUNK_BYTES } from '../format/chunker.ts';
import {
  type BackupSummary,
  chunksOf,
  decodeManifest,
  encodeManifest,
  keyMismatch,
  type Manifest,
} from '../format/manifest.ts';
import type { BackupKeyspace } from '../format/manifest-body.ts';
import { manifestObject, newBackupName } from '../format/object-names.ts';
import { requireZstd } from '../format/zstd.ts';
import { listBackups } from '../list-backups.ts';
import { checkPresent, listChunks, sizeOf } from '../location/chunks.ts';
import { LOCK_EXPIRY_MS, LocationLock } from '../location/lock.ts';
import { readManifest } from '../location/manifests.ts';
import { writeObject } from '../location/objects.ts';
import { mayBeSameCluster } from '../retention/cluster-instances.ts';
import { cancellable } from '../tasks/cancellation.ts';
import { listKeyspaces } from '../tasks/list-keyspaces.ts';
import { backOff } from '../tasks/retried-call.ts';
import { ChunkUploader, type UploadCounts } from './chunk-uploader.ts';
import { copyKeyspaces } from './copy-keyspaces.ts';
import { type CopiedShards, copySnapshot } from './copy-snapshot.ts';
import { RateLimiter } from './rate-limiter.ts';
import { SnapshotLostError } from './shard-reader.ts';
import { type SnapshotContext, withSnapshot } from './snapshot-lease.ts';
import { checkSnapshotTime } from './snapshot-time.ts';

const PAUSE_MAX_MS = 5_000;
const SNAPSHOTS_MAX = 4;
const PRUNE_WAIT_MS_MAX = 3_600_000;

export interface CreateOptions extends SnapshotContext {
  /** Without it, the backup has no keyspaces. */
  readonly keyspaces?: KeyspaceService;
  readonly isPerShard?: boolean;
  readonly pauseMaxMs?: number;
  /** Limits what is read from the cluster. Unlimited by default. */
  readonly bytesPerSecondMax?: number | undefined;
  /** Reads every shard and checks every reused chunk, which repairs the corrupt ones. */
  readonly isFull?: boolean;
  /** Accepts a snapshot with any time, so names may be out of order. For simulated clock faults. */
  readonly skipClockCheck?: boolean;
  /** The average size of a chunk. Only tests lower it. */
  readonly chunkBytes?: number;
}

export interface CreateResult extends Readonly<UploadCounts> {
  readonly backup: BackupSummary;
  readonly pauseMs: number;
  readonly readBytes: number;
  /** Shards that were not read, because they had not changed. */
  readonly skippedShards: number;
}

interface LocationState {
  readonly backups: readonly BackupSummary[];
  /** The storage's time minus this machine's. */
  readonly storageAheadMs: number;
}

interface Copied extends CopiedShards, UploadCounts {
  readonly snapshot: ClusterSnapshot;
  readonly keyspaces: readonly BackupKeyspace[];
  readonly readBytes: number;
}

export function createBackup(options: CreateOptions): Promise<CreateResult> {
  return cancellable(options.signal, async () => {
    requireZstd();
    const { backups } = await listBackups(options);
    checkSameKey(options, backups);
    const lock = new LocationLock(options, { kind: 'create' });
    try {
      const storageNow = await acquireAfterPrunes(options, lock);
      const storageAheadMs = storageNow - options.clock.wallNow();
      const copied = await copyCluster(options, { backups, storageAheadMs });
      const backup = await commit(options, { ...copied, lock });
      const { snapshot, shards: _, keyspaces: __, ...counts } = copied;
      return { backup, pauseMs: snapshot.pauseMs, ...counts };
    } finally {
      await lock.release();
    }
  });
}

/** A prune needs to read all manifests of a location, and it has only one key. */
function checkSameKey({ store, key }: BackupContext, backups: readonly BackupSummary[]): void {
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

/** Each snapshot starts with an empty list of shards, so a backup never mixes two of them. */
async function copyCluster(
  options: CreateOptions,
  { backups, storageAheadMs }: LocationState,
): Promise<Copied> {
  const { isPerShard = false, pauseMaxMs = PAUSE_MAX_MS, chunkBytes = CHUNK_BYTES } = options;
  assert(chunkBytes >= 1 && chunkBytes <= CHUNK_BYTES, () => `Invalid chunk size ${chunkBytes}`);
  const uploader = new ChunkUploader(await listChunks(options));
  const limiter = new RateLimiter(options.clock, options.bytesPerSecondMax);
  let readBytes = 0;
  const onRead = (bytes: number): void => {
    readBytes += bytes;
  };
  const copy = { ...options, uploader, limiter, chunkBytes, onRead };
  for (let attempt = 1; ; attempt += 1) {
    try {
      const { listed, advance, ...native } = await withSnapshot(
        { ...options, request: { isPerShard, pauseMaxMs } },
        async (lease) => {
          const { snapshot } = lease;
          const newest = backups.findLast((backup) => mayBeSameCluster(backup, snapshot));
          if (options.skipClockCheck !== true) {
            const { location } = options.store;
            const storageNow = options.clock.wallNow() + storageAheadMs;
            checkSnapshotTime(snapshot.takenAt, { location, storageNow, newest });
          }
          const earlier = await manifestOf(options, newest);
          const listed = await listKeyspaces(options);
          if (earlier !== undefined) checkSameHistory({ snapshot, listed }, earlier);
          const previous = options.isFull === true ? undefined : earlier;
          if (previous !== undefined) uploader.trust(chunksOf(previous));
          const keyspaceBytes = listed.reduce((sum, { liveBytes }) => sum + liveBytes, 0);
          const advance = startProgress(options, sizeOf(snapshot.shards) + keyspaceBytes);
          const shards = previous?.shards ?? [];
          const copied = await copySnapshot({ ...copy, advance, lease, previous: shards });
          return { ...copied, snapshot, listed, advance };
        },
      );
      // The snapshot is released by now, so the stores keep no old values for it.
      const { keyspaces: service } = options;
      const keyspaces =
        service === undefined
          ? []
          : await copyKeyspaces({ ...copy, advance, keyspaces: service }, listed);
      return { ...native, ...uploader.counts, keyspaces, readBytes };
    } catch (error) {
      if (!(error instanceof SnapshotLostError) || attempt === SNAPSHOTS_MAX) throw error;
      notify(options, `${error.text}. Starting over with a new snapshot`);
    }
  }
}

/** A cluster whose disks were rolled back keeps its instance id, and would displace newer data. */
function checkSameHistory(
  { snapshot, listed }: { snapshot: ClusterSnapshot; listed: readonly KeyspaceStatus[] },
  earlier: Manifest,
): void {
  const highest = (shards: readonly { readonly lastVersion: number }[]): number =>
    shards.reduce((max, { lastVersion }) => Math.max(max, lastVersion), 0);
  // A revision never decreases, even if its keyspace is deleted and created again.
  const revisions = new Map(earlier.keyspaces.map(({ name, revision }) => [name, revision]));
  const isBehind = listed.some(({ name, revision }) => revision < (revisions.get(name) ?? 0));
  if (!isBehind && highest(snapshot.shards) >= highest(earlier.shards)) return;
  const text = `The data of cluster ${snapshot.clusterId} is older than in backup ${earlier.summary.name}, so the cluster was recreated or rolled back: restore that backup, or use another location`;
  throw new MatrixError('PRECONDITION_FAILED', text);
}

/** The earlier backup only saves work, so a problem with it does not stop this one. */
async function manifestOf(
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
  options: CreateOptions,
  { snapshot, shards, keyspaces, lock }: Copied & { readonly lock: LocationLock },
): Promise<BackupSummary> {
  const { store, key, random, isPerShard = false } = options;
  const { clusterId, instanceId, policy } = snapshot;
  const takenAt = Math.floor(snapshot.takenAt);
  const name = newBackupName(takenAt, random);
  const origin = { name, clusterId, instanceId, takenAt, isPerShard };
  const bytes = encodeManifest({ ...origin, shards, keyspaces, policy }, { key, random });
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
      // The first error says more.
    });
    throw error;
  }
  return manifest.summary;
}
