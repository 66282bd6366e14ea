// Copies an etcd or its file into a new keyspace, which stays closed until it is complete. Each
// attempt starts with an empty keyspace, because the etcd may no longer have the earlier keys.

import { loadBatchesOf } from '../../../lib/api/keyspace/batches.ts';
import {
  KEYSPACE_LOAD_ITEMS_MAX,
  type KeyspaceInheritance,
  type KeyspaceSettings,
  type KeyspaceStatus,
  QUOTA_BYTES_MAX,
} from '../../../lib/api/keyspace/keyspace-service.ts';
import { HASH_COST_MAX } from '../../../lib/api/keyspace/password-hash.ts';
import { raisedLimitsOf, requestLimitsOf } from '../../../lib/api/keyspace/request-limits.ts';
import { aboveLostRevisions, revisionFloorAt } from '../../../lib/api/kv/version-floor.ts';
import { EMPTY, toHex } from '../../../lib/kernel/bytes.ts';
import { type Clock, sleep } from '../../../lib/kernel/clock.ts';
import { hasCode, MatrixError } from '../../../lib/kernel/errors.ts';
import { formatSize } from '../../../lib/kernel/quantity.ts';
import { generateBytes, type Random } from '../../../lib/kernel/random.ts';
import { INDEX_ENTRY_BYTES, indexBytesMax } from '../../../node/features/etcd/etcd-limits.ts';
import type { ProgressState } from '../../output/progress.ts';
import type { Keyspaces } from '../keyspace-options.ts';
import { CarriedUsers, type UsersOptions } from './carried-users.ts';
import { checkSizes } from './compare-limits.ts';
import { type CopyResult, type ImportSource, type SourceSummary, Tally } from './copy.ts';
import { ignore } from './etcd-client.ts';
import type { RevisionOptions } from './target-revision.ts';

export interface Copy<Etcd = ImportSource> extends UsersOptions, RevisionOptions {
  readonly name: string;
  readonly keyspaces: Keyspaces;
  readonly etcd: Etcd;
  readonly clock: Clock;
  readonly random: Random;
  /** The first call also tells the command that the target may have changed. */
  readonly onProgress: (state: ProgressState) => void;
  /** Reports a problem that does not fail the copy, but may break its clients. */
  readonly warn: (text: string) => void;
}

export interface Load extends Copy {
  readonly source: string;
  readonly revision: number;
  readonly quotaBytes: number;
  readonly maxRequestBytes: number;
  readonly summary: SourceSummary;
  readonly users: CarriedUsers;
}

export const LOAD_BATCH = { itemsMax: KEYSPACE_LOAD_ITEMS_MAX, bytesMax: 1024 * 1024 };
/** The cluster replicates one batch while the next is read and sent. */
const LOADS_IN_FLIGHT = 2;
const DELETION_POLL_MS = 200;

export async function copyFromEtcd(
  copy: Copy,
  settings: Partial<KeyspaceSettings>,
): Promise<CopyResult> {
  const { name, etcd } = copy;
  const { service, limit } = copy.keyspaces;
  const load = await beginLoad(copy, settings);
  const { source, revision, users } = load;
  const tally = await loadAll(load).catch((error: unknown) => {
    throw hasCode(error, 'HISTORY_GONE') ? sourceChanged(copy, revision) : error;
  });
  await users.refresh();
  if (await etcd.hasChanged({ revision, tally })) throw sourceChanged(copy, revision);
  const { keys, sizeBytes, leases } = await service.status(name, limit());
  // Compare the counts, because a recovery of the cluster can lose keys that were loaded.
  if (keys !== tally.keys) {
    const text = `Keyspace ${name} has ${keys} keys instead of ${tally.keys}, so it stays closed: run the copy again`;
    throw new MatrixError('PRECONDITION_FAILED', text);
  }
  await service.open({ name, source, users: users.encoded }, limit());
  return { revision, keys, sizeBytes, leases, ...users.result };
}

/** Creates the keyspace, empty and closed. */
export async function beginLoad(
  copy: Copy,
  settings: Partial<KeyspaceSettings> & KeyspaceInheritance,
): Promise<Load> {
  const { name, etcd, clock, random } = copy;
  const { service, limit } = copy.keyspaces;
  const users = new CarriedUsers(copy, {
    hashCostMax: HASH_COST_MAX,
    read: async () => (etcd.prefix === undefined ? await etcd.users() : EMPTY),
    losesClusterUsers: async () => copy.isClusterProtected === false && (await etcd.checksLogins()),
  });
  // Read the users first: their snapshot may take so long that the summary's revision is compacted.
  await users.refresh();
  const summary = await etcd.summary();
  if (etcd.prefix !== undefined && summary.keys === 0)
    throw new MatrixError('NOT_FOUND', `${etcd.description} has no key under ${etcd.prefix}`);
  const prefix = `${summary.origin} at revision `;
  const unfinished = await discardUnfinished(copy, prefix);
  // Keep the first attempt's revision, so that a retry detects writers that were not stopped.
  const { revision = summary.revision, ...earlier } = unfinished ?? {};
  // The keyspace rejects the late calls of other attempts, because their source differs.
  const source = `${prefix}${revision} (attempt ${toHex(generateBytes(random, 4))})`;
  const from = { source, revision: startAbove(revision, clock.wallNow()) };
  const created = await service.create({ name, ...earlier, ...settings, from }, limit());
  const [{ quotaBytes }, limits] = [created, requestLimitsOf(created)];
  copy.onProgress({ done: 0 });
  for (const text of await etcd.warnings({ name, ...limits })) copy.warn(text);
  return { ...copy, ...limits, source, revision, quotaBytes, summary, users };
}

/** Deletes the keyspace of an earlier attempt, and returns its revision and settings. */
async function discardUnfinished(
  copy: Copy,
  prefix: string,
): Promise<(KeyspaceSettings & { readonly revision: number }) | undefined> {
  const { clock } = copy;
  const found = await findKeyspace(copy);
  if (found?.phase === 'open') throw alreadyExists(found, prefix);
  if (!found?.source.startsWith(prefix)) return undefined;
  copy.onProgress({ done: 0 });
  const { phase, source, quotaBytes, retentionMs } = found;
  if (phase === 'loading') await discard(copy, source);
  while ((await findKeyspace(copy))?.phase === 'deleting') await sleep(clock, DELETION_POLL_MS);
  if (phase === 'deleting') return undefined;
  const revision = Number.parseInt(source.slice(prefix.length), 10);
  return { revision, quotaBytes, retentionMs, ...raisedLimitsOf(found) };
}

/** An overlapping copy may have opened or replaced the keyspace since its status was read. */
function discard({ name, keyspaces }: Copy, source: string): Promise<void> {
  return keyspaces.service.discard({ name, source }, keyspaces.limit()).catch((error: unknown) => {
    if (!hasCode(error, 'PRECONDITION_FAILED')) throw error;
    const text = `Another copy has just opened or replaced keyspace ${name}: see \`mkv keyspace list\``;
    throw new MatrixError('PRECONDITION_FAILED', text, { cause: error });
  });
}

export function findKeyspace({
  name,
  keyspaces,
}: Pick<Copy, 'name' | 'keyspaces'>): Promise<KeyspaceStatus | undefined> {
  return keyspaces.service.status(name, keyspaces.limit()).catch(ignore('NOT_FOUND'));
}

/**
 * The first revision has a margin, because each lease that ends shows etcd's watchers a later one
 * until they move. The clock's floor caps the margin, because a restore may continue from there.
 */
export function startAbove(revision: number, now: number): number {
  const floors = [0, revisionFloorAt(now)];
  return Math.min(...floors.map((floor) => aboveLostRevisions({ revision, floor })));
}

async function loadAll(load: Load): Promise<Tally> {
  const { name, source, etcd, summary } = load;
  const { service, limit } = load.keyspaces;
  const tally = new Tally();
  let leases = 0;
  const pages = etcd.content(load.revision);
  /** Oldest first. */
  const loading: Promise<void>[] = [];
  const drainTo = async (count: number): Promise<void> => {
    while (loading.length > count) await loading.shift();
  };
  try {
    for await (const page of pages) {
      await checkSizes(load, { page, rest: pages });
      tally.add(page.keys);
      leases += page.leases.length;
      const known = summary.size === undefined ? tally : { ...summary, ...summary.size };
      const indexBytes = known.keyBytes + (known.keys + leases) * INDEX_ENTRY_BYTES;
      checkQuota(load, { keys: known.keys, sizeBytes: known.sizeBytes, indexBytes });
      for (const batch of loadBatchesOf(page, LOAD_BATCH)) {
        const loaded = service.load({ name, source, ...batch }, limit());
        loaded.catch(() => {}); // `drainTo` reports the failure.
        loading.push(loaded);
        // A load skips a key whose lease has not arrived yet.
        await drainTo(batch.leases.length > 0 ? 0 : LOADS_IN_FLIGHT - 1);
      }
      load.onProgress({ done: tally.keys, total: summary.keys });
    }
    await drainTo(0);
  } finally {
    await Promise.allSettled(loading);
  }
  return tally;
}

/** A load is exempt from the quota, but the keyspace would then reject every write. */
export function checkQuota(
  { name, quotaBytes, summary }: Load,
  { keys, sizeBytes, indexBytes }: Readonly<Record<'keys' | 'sizeBytes' | 'indexBytes', number>>,
): void {
  const needs = [
    ...(sizeBytes > quotaBytes ? [formatSize(sizeBytes)] : []),
    ...(indexBytes > indexBytesMax(quotaBytes)
      ? [`an index of ${formatSize(indexBytes)}, which may take an eighth of the quota`]
      : []),
  ];
  if (needs.length === 0) return;
  const share = keys < summary.keys ? `${keys} of ${summary.keys} keys already` : 'the keys';
  const remedy =
    quotaBytes < QUOTA_BYTES_MAX ? 'run the copy again with a larger --quota' : 'none is larger';
  const text = `The quota of ${formatSize(quotaBytes)} is too small, because ${share} need ${needs.join(', and ')}: ${remedy}. Keyspace ${name} stays closed`;
  throw new MatrixError('PRECONDITION_FAILED', text);
}

function sourceChanged({ name, etcd }: Copy, revision: number): MatrixError {
  const text = `${etcd.description} has changed since revision ${revision}, so keyspace ${name} stays closed: stop the writers, run \`mkv keyspace discard ${name}\`, and copy again. With --follow, the writers can continue`;
  return new MatrixError('PRECONDITION_FAILED', text);
}

function alreadyExists({ name, source }: KeyspaceStatus, prefix: string): MatrixError {
  const advice = source.startsWith(prefix)
    ? `its copy from ${source} is complete`
    : `a copy creates its keyspace, so choose another name, or run \`mkv keyspace delete ${name}\``;
  return new MatrixError('PRECONDITION_FAILED', `Keyspace ${name} exists already: ${advice}`);
}
