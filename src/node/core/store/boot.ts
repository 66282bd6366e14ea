// Opens every replica on disk at startup. A replica with corrupt or inconsistent records is
// quarantined (lesson 23). An I/O error is not specific to any replica, so it aborts the startup.

import { CorruptionError } from '../../../lib/kernel/corruption.ts';
import { PROPHET_SHARD, type ShardId } from '../../../lib/kernel/ids.ts';
import { readLog } from '../shard/log-store.ts';
import { type MetaRecord, metaCorruption, putMeta, readMeta } from '../shard/shard-records.ts';
import {
  metasRange,
  shardIdOfMetaKey,
  shardIdOfStagingKey,
  stagingsRange,
} from '../storage/keys.ts';
import { OverlayBatch } from '../storage/overlay-batch.ts';
import { readPages } from '../storage/read-pages.ts';
import { requireAboveFence } from './replicas/forgotten-replicas.ts';
import { type Quarantine, storedReplica } from './replicas/quarantine.ts';
import type { StateSweepOptions } from './replicas/range-sweep.ts';
import type { ReplicaFactory } from './replicas/replica-factory.ts';
import { installStaged } from './replicas/snapshot-install.ts';
import { clearStaging } from './replicas/staging.ts';
import type { StoreContext } from './store-context.ts';

export interface BootOptions extends StateSweepOptions, Pick<StoreContext, 'host' | 'observer'> {
  readonly quarantine: Quarantine;
  readonly factory: Pick<ReplicaFactory, 'open'>;
  /** Whether the node has the `prophet` role, and therefore the state machine for that group. */
  readonly runsProphet: boolean;
}

const PAGE_SHARDS = 1000;
const PAGE_BYTES = 16 * 1024 * 1024;

/** The quarantine records must be loaded first. */
export async function openReplicas(options: BootOptions): Promise<void> {
  const metas = { ...metasRange(), limit: PAGE_SHARDS, bytesMax: PAGE_BYTES, keysOnly: true };
  for await (const page of readPages(options.engine, metas)) {
    for (const { key } of page) await openOrQuarantine(options, shardIdOfMetaKey(key));
  }
  await clearStagings(options);
}

async function openOrQuarantine(options: BootOptions, shardId: ShardId): Promise<void> {
  const { engine, quarantine } = options;
  if (quarantine.get(shardId) !== undefined) return;
  try {
    await openOne(options, shardId);
  } catch (error) {
    if (!(error instanceof CorruptionError)) throw error;
    quarantine.add(storedReplica(engine, shardId, error.message));
  }
}

async function openOne(options: BootOptions, shardId: ShardId): Promise<void> {
  const record = await repairedMeta(options, shardId);
  if (record === undefined || record.state === 'tombstone') return;
  if (shardId === PROPHET_SHARD && !options.runsProphet) {
    options.observer.log.warn(
      {},
      'Not opening the stored Prophet replica: the node does not have the prophet role',
    );
    return;
  }
  requireAboveFence(options.engine, record.replicaId);
  const { meta } =
    record.state === 'applying'
      ? await installStaged(options, { shardId, replicaId: record.replicaId })
      : record;
  const log = await readLog(options.engine, shardId);
  options.host.add(await options.factory.open({ ...record, meta, state: 'normal' }, log));
}

/** Reads the metadata record, and rewrites both copies if one of them is corrupt. */
async function repairedMeta(
  { engine, submit, observer }: BootOptions,
  shardId: ShardId,
): Promise<MetaRecord | undefined> {
  const record = readMeta(engine, shardId);
  const corruption = metaCorruption(engine, shardId);
  if (record === undefined || corruption === undefined) return record;
  const fields = { shard: shardId, reason: corruption.message };
  observer.log.error(fields, 'Replica metadata is corrupt; restoring it from its second copy');
  const batch = new OverlayBatch(engine);
  putMeta(batch, record);
  await submit(batch.operations());
  return record;
}

/** Deletes partly received snapshots, which will be resent. Accepted ones are installed by now. */
async function clearStagings(options: BootOptions): Promise<void> {
  const stagings = { ...stagingsRange(), limit: PAGE_SHARDS, bytesMax: PAGE_BYTES, keysOnly: true };
  for await (const page of readPages(options.engine, stagings)) {
    for (const shardId of new Set(page.map(({ key }) => shardIdOfStagingKey(key)))) {
      if (!isUnfinishedInstall(options, shardId)) await clearStaging(options, shardId);
    }
  }
}

/**
 * True if a staged snapshot must be kept: its installation is unfinished, and its replica is
 * quarantined or, for Prophet's group, stays closed because the node lacks that role.
 */
function isUnfinishedInstall(
  { engine, quarantine, runsProphet }: BootOptions,
  shardId: ShardId,
): boolean {
  const isClosed = shardId === PROPHET_SHARD ? !runsProphet : quarantine.get(shardId) !== undefined;
  if (!isClosed) return false;
  try {
    return readMeta(engine, shardId)?.state === 'applying';
  } catch (error) {
    if (!(error instanceof CorruptionError)) throw error;
    return true;
  }
}
