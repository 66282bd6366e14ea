// Builds the report of a stopped node's data directory. It only reads, with one exception: it
// completes an interrupted snapshot installation, as every start of the node does.

import { CorruptionError } from '../lib/kernel/corruption.ts';
import { invalid } from '../lib/kernel/errors.ts';
import { NO_ID, PROPHET_SHARD, type ShardId } from '../lib/kernel/ids.ts';
import type { StateMachine } from '../node/core/shard/model/state-machine.ts';
import { readMeta } from '../node/core/shard/shard-records.ts';
import type { Engine } from '../node/core/storage/engine.ts';
import {
  metasRange,
  prophetRange,
  quarantinesRange,
  shardIdOfMetaKey,
  shardIdOfQuarantineKey,
} from '../node/core/storage/keys.ts';
import { readLoss } from '../node/core/storage/loss-record.ts';
import { OverlayBatch } from '../node/core/storage/overlay-batch.ts';
import { installStaged } from '../node/core/store/replicas/snapshot-install.ts';
import { KeyspaceMachine } from '../node/features/etcd/state/keyspace-machine.ts';
import { KvMachine } from '../node/features/kv/state/kv-machine.ts';
import { checkClusterVersion, readIdent } from '../node/integrity/disk-identity/ident.ts';
import { ProphetMachine } from '../node/prophet/state/prophet-machine.ts';
import { shardKinds } from '../node/wiring/shard-kinds.ts';
import { type Draft, draftReader, keysIn } from './draft.ts';
import type {
  CorruptReplicaReport,
  NodeReport,
  ProphetReport,
  ReplicaReport,
} from './node-report.ts';
import { type SettledReplica, settle } from './settle.ts';

/** Throws INVALID_ARGUMENT if no node has used the directory, or UNSUPPORTED if it is too new. */
export async function collectReport(engine: Engine): Promise<NodeReport> {
  const ident = readIdent(engine);
  if (ident === undefined) throw invalid('This data directory was never used by a node');
  checkClusterVersion(ident);
  const replicas: ReplicaReport[] = [];
  const damaged: CorruptReplicaReport[] = [];
  let prophet: ProphetReport | undefined;
  const quarantined = new Set(await keysIn(engine, quarantinesRange(), shardIdOfQuarantineKey));
  for (const shardId of await keysIn(engine, metasRange(), shardIdOfMetaKey)) {
    try {
      if (quarantined.has(shardId)) throw new CorruptionError('The replica is quarantined');
      const settled = await settledReplica(engine, shardId);
      if (settled === undefined) continue;
      replicas.push(settled.report);
      if (shardId === PROPHET_SHARD) prophet = await prophetReport(settled);
    } catch (error) {
      if (!(error instanceof CorruptionError)) throw error;
      damaged.push({ shardId, reason: error.message });
    }
  }
  const { clusterId, name, storeId, nonce, incarnation } = ident;
  const identity = { clusterId, node: name, storeId, nonce, incarnation };
  return { ...identity, replicas, damaged, ...(prophet && { prophet }) };
}

interface SettledReport {
  readonly report: ReplicaReport;
  readonly replica: SettledReplica;
  readonly draft: Draft;
}

/** Undefined for a replica that was removed from its group. */
async function settledReplica(
  engine: Engine,
  shardId: ShardId,
): Promise<SettledReport | undefined> {
  let record = readMeta(engine, shardId);
  if (record?.state === 'applying') {
    const submit = engine.write.bind(engine);
    await installStaged(
      { ...shardKinds(), engine, submit },
      { shardId, replicaId: record.replicaId },
    );
    record = readMeta(engine, shardId);
  }
  if (record === undefined || record.state === 'tombstone') return undefined;
  const loss = readLoss(engine);
  // The node would quarantine these replicas too: they may have lost votes and entries (ADR 0016).
  if (loss !== undefined && (loss.before === NO_ID || record.replicaId < loss.before)) {
    throw new CorruptionError(`The disk lost fsynced writes: ${loss.reason}`);
  }
  const draft = { engine, batch: new OverlayBatch(engine) };
  const replica = await settle(draft, record);
  const { applier, last, created } = replica;
  const { term, index } = last;
  const { replicaId, meta } = record;
  const report = { replicaId, meta, last: { term, index }, settled: applier.meta, created };
  return {
    report: { ...report, ...dataOf(applier.machine), ...mergesOf(replica) },
    replica,
    draft,
  };
}

function mergesOf({
  applier,
  absorbed,
}: SettledReplica): Pick<ReplicaReport, 'isFrozen' | 'absorbed' | 'isBlocked'> {
  const isFrozen = applier.machine.resizing?.isFrozen === true;
  const isBlocked = applier.pendingMerge !== undefined;
  return {
    ...(isFrozen && { isFrozen }),
    ...(isBlocked && { isBlocked }),
    ...(absorbed.length > 0 && { absorbed }),
  };
}

function dataOf(
  machine: StateMachine,
): Pick<ReplicaReport, 'lastVersion' | 'restoredFrom' | 'awaiting' | 'keyspace'> {
  if (machine instanceof KeyspaceMachine) {
    if (machine.isBulkLoading) return { lastVersion: 0, keyspace: 'loading' };
    return { lastVersion: 0, keyspace: machine.isOpen ? 'open' : 'absent' };
  }
  if (!(machine instanceof KvMachine)) return { lastVersion: 0 };
  const { counters, phase: state } = machine;
  const { lastVersion } = counters;
  if (state.phase === 'finished') return { lastVersion, restoredFrom: state.backupId };
  if (state.phase === 'written') return { lastVersion };
  return { lastVersion, awaiting: state.phase === 'unwritten' ? 'begin' : 'finish' };
}

async function prophetReport(settled: SettledReport): Promise<ProphetReport | undefined> {
  const { machine } = settled.replica.applier;
  if (!(machine instanceof ProphetMachine)) return undefined;
  const { cluster, stores, members, shards } = machine.state;
  return {
    nextId: cluster.nextId,
    stores: [...stores.values()]
      .filter(({ state }) => state !== 'removed')
      .map(({ id, name, nonce }) => ({ id, name, nonce })),
    removedStoreIds: [...stores.values()]
      .filter(({ state }) => state === 'removed')
      .map(({ id }) => id),
    memberNames: [...members.keys()],
    shards: [...shards.values()],
    records: await draftReader(settled.draft).list(prophetRange()),
  };
}
