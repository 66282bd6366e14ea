// Copies an etcd into a new keyspace, which stays closed until it is complete. Its source names the
// etcd's cluster and revision, so a second run continues with the same content.

import { batchesOf } from '../../../lib/api/keyspace/batches.ts';
import {
  KEYSPACE_LOAD_BYTES_MAX,
  KEYSPACE_LOAD_ITEMS_MAX,
  type KeyspaceKey,
  type KeyspaceLease,
  type KeyspaceSettings,
  type KeyspaceStatus,
  QUOTA_BYTES_MAX,
} from '../../../lib/api/keyspace/keyspace-service.ts';
import { describeKey } from '../../../lib/api/kv/batches.ts';
import { aboveLostRevisions } from '../../../lib/api/kv/version-floor.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { formatSize } from '../../../lib/kernel/quantity.ts';
import {
  INDEX_ENTRY_BYTES,
  indexBytesMax,
  KEY_BYTES_MAX,
} from '../../../node/features/etcd/etcd-limits.ts';
import type { ProgressState } from '../../output/progress.ts';
import type { Keyspaces } from '../keyspace-options.ts';
import { type CopyResult, hasChanged, sizeOf, Tally } from './copy.ts';
import { type EtcdClient, type EtcdSummary, hasCode } from './etcd-client.ts';

export interface Copy {
  readonly name: string;
  readonly keyspaces: Keyspaces;
  readonly etcd: EtcdClient;
  /** First called when the target may have changed. */
  readonly onProgress: (state: ProgressState) => void;
}

interface Load extends Copy {
  readonly source: string;
  readonly revision: number;
  readonly quotaBytes: number;
  readonly total: number;
}

const BATCH = { itemsMax: KEYSPACE_LOAD_ITEMS_MAX, bytesMax: 1024 * 1024 };

export async function copyFromEtcd(
  copy: Copy,
  settings: Partial<KeyspaceSettings>,
): Promise<CopyResult> {
  const { name, etcd } = copy;
  const { service, limit } = copy.keyspaces;
  const summary = await etcd.summary();
  const revision = await revisionToCopy(copy, summary);
  const source = `${sourcePrefix(summary)}${revision}`;
  // The watchers of the etcd see a later revision for each lease that ends until they move.
  const from = { source, revision: aboveLostRevisions({ revision, floor: 0 }) };
  const created = await service.create({ name, ...settings, from }, limit());
  copy.onProgress({ done: 0 });
  const { quotaBytes = created.quotaBytes, retentionMs = created.retentionMs } = settings;
  const tally = await loadAll({ ...copy, source, revision, quotaBytes, total: summary.keys }).catch(
    (error: unknown) => {
      throw hasCode(error, 'HISTORY_GONE') ? sourceChanged(copy, revision) : error;
    },
  );
  if (await hasChanged(etcd, { revision, tally })) throw sourceChanged(copy, revision);
  const { keys, sizeBytes, leases } = await service.status(name, limit());
  await service.open({ name, source }, limit());
  // An earlier run has created the keyspace with other settings, and only an open one can change.
  if (quotaBytes !== created.quotaBytes || retentionMs !== created.retentionMs)
    await service.configure({ name, quotaBytes, retentionMs }, limit());
  return { revision, keys, sizeBytes, leases };
}

function sourcePrefix({ clusterId }: EtcdSummary): string {
  return `etcd ${clusterId.toString(16)} at revision `;
}

/** The revision of an unfinished copy, or else the newest. */
async function revisionToCopy({ name, keyspaces }: Copy, summary: EtcdSummary): Promise<number> {
  const found = await keyspaces.service.status(name, keyspaces.limit()).catch((error: unknown) => {
    if (!hasCode(error, 'NOT_FOUND')) throw error;
  });
  const prefix = sourcePrefix(summary);
  if (found?.phase === 'open') throw alreadyExists(found, prefix);
  if (!found?.source.startsWith(prefix) || found.phase === 'deleting') return summary.revision;
  return Number(found.source.slice(prefix.length));
}

async function loadAll(load: Load): Promise<Tally> {
  const { name, source, etcd, keyspaces } = load;
  const known = new Set([0n]);
  const loadLeases = async (all: readonly KeyspaceLease[]): Promise<void> => {
    for (const { id } of all) known.add(id);
    for (let at = 0; at < all.length; at += KEYSPACE_LOAD_ITEMS_MAX) {
      const leases = all.slice(at, at + KEYSPACE_LOAD_ITEMS_MAX);
      await keyspaces.service.load({ name, source, leases, keys: [] }, keyspaces.limit());
    }
  };
  await loadLeases(await etcd.leases());
  const tally = new Tally();
  for await (const page of etcd.pages(load.revision)) {
    for (const key of page.keys) checkKey(key);
    tally.add(page.keys);
    // etcd's list of leases is not linearizable, and a key without its lease would be dropped.
    const unknown = new Set(page.keys.map(({ lease }) => lease).filter((id) => !known.has(id)));
    await loadLeases(await etcd.findLeases([...unknown]));
    checkQuota(load, { tally, leases: known.size });
    for (const keys of batchesOf(page.keys, BATCH, sizeOf))
      await keyspaces.service.load({ name, source, leases: [], keys }, keyspaces.limit());
    load.onProgress({ done: tally.keys, total: load.total });
  }
  return tally;
}

function checkKey(one: KeyspaceKey): void {
  if (one.key.length <= KEY_BYTES_MAX && sizeOf(one) <= KEYSPACE_LOAD_BYTES_MAX) return;
  const limits = `${formatSize(KEY_BYTES_MAX)} for a key, and ${formatSize(KEYSPACE_LOAD_BYTES_MAX)} with its value`;
  const text = `Key ${describeKey(one.key)} is too large: a copy allows ${limits}`;
  throw new MatrixError('TOO_LARGE', text);
}

/** A load is exempt from the quota, but the keyspace would then reject every write. */
function checkQuota(
  { name, quotaBytes, total }: Load,
  { tally, leases }: { readonly tally: Tally; readonly leases: number },
): void {
  const indexBytes = tally.keyBytes + (tally.keys + leases) * INDEX_ENTRY_BYTES;
  const isTooLarge = tally.sizeBytes > quotaBytes;
  if (!isTooLarge && indexBytes <= indexBytesMax(quotaBytes)) return;
  const need = isTooLarge ? formatSize(tally.sizeBytes) : `an index of ${formatSize(indexBytes)}`;
  const remedy =
    quotaBytes < QUOTA_BYTES_MAX ? 'run the copy again with a larger --quota' : 'none is larger';
  const text = `The quota of ${formatSize(quotaBytes)} is too small, because ${tally.keys} of ${total} keys already need ${need}: ${remedy}. Keyspace ${name} stays closed`;
  throw new MatrixError('PRECONDITION_FAILED', text);
}

function sourceChanged({ name, etcd }: Copy, revision: number): MatrixError {
  const text = `${etcd.description} has changed since revision ${revision}, so keyspace ${name} stays closed: stop the writers, run \`mkv keyspace delete ${name}\`, and copy again`;
  return new MatrixError('PRECONDITION_FAILED', text);
}

function alreadyExists({ name, source }: KeyspaceStatus, prefix: string): MatrixError {
  const advice = source.startsWith(prefix)
    ? `its copy from ${source} is complete`
    : `a copy creates its keyspace, so choose another name, or run \`mkv keyspace delete ${name}\``;
  return new MatrixError('PRECONDITION_FAILED', `Keyspace ${name} exists already: ${advice}`);
}
