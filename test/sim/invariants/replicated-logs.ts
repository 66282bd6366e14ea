// Checks the logs of a shard against each other. All replicas apply the same entry at an index
// (state machine safety, Raft 5.4.3), and no leader commits an entry before it is durable on a
// majority of the voters (lesson 24).

import type { LogIndex, ReplicaId, ShardId } from '../../../src/lib/kernel/ids.ts';
import type { ShardMeta } from '../../../src/node/core/shard/model/shard-meta.ts';
import { FIRST_ENTRY } from '../../../src/node/core/shard/split.ts';
import type { Seal, StoredEntrySeen, StoredShard, WriteSeen } from './stored-machine.ts';
import { violated } from './violation.ts';

/** A leader's claim that all entries up to `commit` are committed. */
export interface CommitClaim {
  readonly shardId: ShardId;
  readonly leader: ReplicaId;
  readonly commit: LogIndex;
  readonly confVersion: number;
}

/** How many configurations, counting back from the newest, may have decided a claim. */
const CONFS_BACK = 3;

interface ShardLogs {
  /** The checksums of the decided entries, by index. */
  readonly decided: Map<LogIndex, Seal>;
  /** Every disk that ever held each replica. A wiped disk still counts for earlier commits. */
  readonly disks: Map<ReplicaId, Set<StoredShard>>;
  readonly appliedMax: Map<ReplicaId, LogIndex>;
  readonly voters: Map<number, readonly ReplicaId[]>;
  /** The highest verified claim. A shard starts at its initial index, which no log holds. */
  committed: LogIndex;
}

export class ReplicatedLogs {
  readonly #shards = new Map<ShardId, ShardLogs>();

  written({ machine, before }: WriteSeen): void {
    for (const [shardId, old] of before) {
      const now = machine.shards.get(shardId);
      if (now?.meta === undefined) continue;
      const logs = this.#logs(shardId);
      logs.voters.set(now.meta.meta.epoch.confVersion, votersOf(now.meta.meta));
      const { replicaId } = now.meta;
      const disks = logs.disks.get(replicaId);
      if (disks === undefined) logs.disks.set(replicaId, new Set([now]));
      else disks.add(now);
      if (now.meta.state === 'tombstone' && old.meta?.state !== 'tombstone') {
        // The log is about to be deleted, but the replica's earlier acknowledgements still count.
        // The tombstone of a dropped shard has another id.
        logs.disks.get(old.meta?.replicaId ?? replicaId)?.add({ ...now, log: new Map(now.log) });
      }
      const applied = now.applyState?.applied.index ?? 0;
      if (applied > (logs.appliedMax.get(replicaId) ?? 0)) logs.appliedMax.set(replicaId, applied);
      // An installed snapshot has no entries to check, and neither does an initial state.
      const isAdvance = old.applyState !== undefined && old.meta?.state === 'normal';
      if (now.meta.state !== 'normal' || !isAdvance) continue;
      const where = `Shard ${shardId} on ${machine.name}`;
      checkApplied({ where, decided: logs.decided, log: now.log, cut: old.cut }, [
        (old.applyState?.applied.index ?? 0) + 1,
        applied,
      ]);
    }
  }

  claimed({ shardId, leader, commit, confVersion }: CommitClaim): void {
    const logs = this.#logs(shardId);
    if (commit <= logs.committed || !logs.voters.has(confVersion)) return;
    for (let version = confVersion; version > confVersion - CONFS_BACK; version -= 1) {
      const voters = logs.voters.get(version);
      if (voters === undefined || !isOnMajority(logs, voters, commit)) continue;
      logs.committed = commit;
      return;
    }
    violated(
      `Replica ${leader} of shard ${shardId} calls entry ${commit} committed, which is on no ` +
        `majority of disks: ${describeVoters(logs, logs.voters.get(confVersion) ?? [], commit)}`,
    );
  }

  /** Whether a majority of the voters holds the entry, and no disk has applied its index yet. */
  awaitsApply({ shardId, index, seal }: StoredEntrySeen): boolean {
    const logs = this.#logs(shardId);
    if (Math.max(...logs.appliedMax.values()) >= index) return false;
    const newest = Math.max(...logs.voters.keys());
    return [...logs.voters].some(([version, voters]) => {
      const holders = voters.filter((voter) => sealsAt(logs, voter, index).has(seal));
      return version > newest - CONFS_BACK && holders.length > voters.length / 2;
    });
  }

  #logs(shardId: ShardId): ShardLogs {
    let logs = this.#shards.get(shardId);
    if (logs === undefined) {
      logs = {
        decided: new Map(),
        disks: new Map(),
        appliedMax: new Map(),
        voters: new Map(),
        committed: FIRST_ENTRY.index,
      };
      this.#shards.set(shardId, logs);
    }
    return logs;
  }
}

function checkApplied(
  shard: {
    readonly where: string;
    readonly decided: Map<LogIndex, Seal>;
    readonly log: ReadonlyMap<LogIndex, Seal>;
    /** A write may truncate entries in the same batch that stores their applied state. */
    readonly cut: ReadonlyMap<LogIndex, Seal>;
  },
  [first, last]: readonly [LogIndex, LogIndex],
): void {
  const { where, decided, log, cut } = shard;
  if (last < first - 1) violated(`${where} went back from applied index ${first - 1} to ${last}`);
  for (let index = first; index <= last; index += 1) {
    const seal = log.get(index) ?? cut.get(index);
    if (seal === undefined) {
      violated(`${where} applied entry ${index}, which is not in its log on disk`);
    }
    const other = decided.get(index);
    if (other === undefined) decided.set(index, seal);
    else if (other !== seal) {
      violated(`${where} applied another entry ${index} than a replica before it`);
    }
  }
}

/** Whether a majority of the voters holds the same entry at the index or has applied it. */
function isOnMajority(logs: ShardLogs, voters: readonly ReplicaId[], index: LogIndex): boolean {
  const counts = new Map<Seal, number>();
  let applied = 0;
  for (const voter of voters) {
    if ((logs.appliedMax.get(voter) ?? 0) >= index) applied += 1;
    else
      for (const seal of sealsAt(logs, voter, index)) counts.set(seal, (counts.get(seal) ?? 0) + 1);
  }
  return applied + Math.max(0, ...counts.values()) > voters.length / 2;
}

function sealsAt(logs: ShardLogs, voter: ReplicaId, index: LogIndex): ReadonlySet<Seal> {
  const seals = new Set<Seal>();
  for (const { log } of logs.disks.get(voter) ?? []) {
    const seal = log.get(index);
    if (seal !== undefined) seals.add(seal);
  }
  return seals;
}

function describeVoters(logs: ShardLogs, voters: readonly ReplicaId[], index: LogIndex): string {
  const describe = (voter: ReplicaId): string => {
    const applied = logs.appliedMax.get(voter) ?? 0;
    const seals = [...sealsAt(logs, voter, index)].map((seal) => seal.toString(16));
    return `${voter} applied ${applied}, has [${seals.join(' ')}]`;
  };
  return voters.map(describe).join('; ');
}

function votersOf(meta: ShardMeta): readonly ReplicaId[] {
  return meta.replicas.filter(({ role }) => role === 'voter').map(({ replicaId }) => replicaId);
}
