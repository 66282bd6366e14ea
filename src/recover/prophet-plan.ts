// Plans Prophet's group after a recovery. Unlike a shard, it is not restarted from a single replica
// but recreated: all members in the plan start with the same state at the same log position. The
// group is therefore replicated immediately, and no member has to be added later.

import { EMPTY, toMapKey } from '../lib/kernel/bytes.ts';
import { invalid } from '../lib/kernel/errors.ts';
import { type EntryId, PROPHET_SHARD } from '../lib/kernel/ids.ts';
import type { Epoch, ShardMeta } from '../node/core/shard/model/shard-meta.ts';
import type { ApplyBatch } from '../node/core/shard/model/state-machine.ts';
import { FIRST_ENTRY } from '../node/core/shard/split.ts';
import type { EngineEntry } from '../node/core/storage/engine.ts';
import { encodeCommand } from '../node/prophet/state/commands.ts';
import { ProphetMachine } from '../node/prophet/state/prophet-machine.ts';
import { encodeShard, MEMBERSHIP_KEY, shardKey } from '../node/prophet/state/records.ts';
import type { Group } from './groups.ts';
import type { NodeReport, ProphetReport } from './node-report.ts';

export interface ProphetPlan {
  /** Node names in replica id order, which every node also derives from its configuration. */
  readonly members: readonly string[];
  /** The node whose state is used. Undefined if no member survived and the state is rebuilt. */
  readonly from: string | undefined;
  readonly voters: number;
  readonly votersLeft: number;
  /** The position at which every member's log starts. */
  readonly first: EntryId;
  readonly records: readonly EngineEntry[];
}

/** The state to assume if all Prophet members are lost. */
export const NO_PROPHET: ProphetReport = {
  nextId: 1,
  stores: [],
  removedStoreIds: [],
  memberNames: [],
  shards: [],
  records: [],
};

const MEMBERS_MAX = 3;

export interface ProphetPlanRequest {
  /** The survivors of Prophet's group. */
  readonly group: Group | undefined;
  /** All shards after the recovery. */
  readonly living: readonly ShardMeta[];
  /** The node names of the new members, or empty to choose them automatically. */
  readonly wanted: readonly string[];
}

/** Undefined if the group can elect a leader and no other members were requested. */
export function planProphet(
  reports: readonly NodeReport[],
  { group, living, wanted }: ProphetPlanRequest,
): ProphetPlan | undefined {
  if (group?.canElect === true && wanted.length === 0) return undefined;
  const newest = group?.newest;
  const last = newest?.replica.last ?? FIRST_ENTRY;
  return {
    members: wanted.length > 0 ? checkMembers(reports, wanted) : chooseMembers(reports),
    from: newest?.report.node,
    voters: group?.voters ?? 0,
    votersLeft: group?.votersLeft ?? 0,
    first: { term: last.term + 1, index: last.index + 1 },
    records: withShards(
      newest?.report.prophet?.records ?? initialRecords(reports[0]?.clusterId ?? ''),
      living,
    ),
  };
}

export function prophetGroupOf({ members }: ProphetPlan, epoch: Epoch): ShardMeta {
  const replicas = members.map(
    (_, at) => ({ replicaId: at + 1, storeId: 0, role: 'voter' }) as const,
  );
  return { id: PROPHET_SHARD, start: EMPTY, end: EMPTY, epoch, replicas };
}

/**
 * Picks an odd number, because an even one adds no fault tolerance. Prefers former members, and
 * picks nodes with corrupt replicas last.
 */
function chooseMembers(reports: readonly NodeReport[]): readonly string[] {
  const rank = ({ prophet, damaged }: NodeReport): number => {
    if (damaged.length > 0) return 0;
    return prophet === undefined ? 1 : 2;
  };
  const names = [...reports].sort((a, b) => rank(b) - rank(a)).map(({ node }) => node);
  const count = Math.min(MEMBERS_MAX, names.length);
  return byName(names.slice(0, count - ((count + 1) % 2)));
}

function checkMembers(
  reports: readonly NodeReport[],
  wanted: readonly string[],
): readonly string[] {
  const unlisted = wanted.find((name) => !reports.some(({ node }) => node === name));
  if (unlisted !== undefined || new Set(wanted).size !== wanted.length) {
    const text = `Cannot make ${wanted.join(', ')} the members of Prophet: list each node once, and only nodes that have a report`;
    throw invalid(text);
  }
  return byName(wanted);
}

function byName(names: readonly string[]): readonly string[] {
  return [...names].sort((a, b) => (a < b ? -1 : 1));
}

function withShards(
  records: readonly EngineEntry[],
  shards: readonly ShardMeta[],
): readonly EngineEntry[] {
  const known = new Map(records.map((record) => [toMapKey(record.key), record]));
  // Without a stored membership, the new group consists of the configured members.
  known.delete(toMapKey(MEMBERSHIP_KEY));
  for (const shard of shards) {
    const key = shardKey(shard.id);
    known.set(toMapKey(key), { key, value: encodeShard(shard) });
  }
  return [...known.values()];
}

/** A state with only the cluster id. The recovery decision and store heartbeats add the rest. */
function initialRecords(clusterId: string): readonly EngineEntry[] {
  const records = new Map<string, EngineEntry>();
  const batch: ApplyBatch = {
    get: (key) => records.get(toMapKey(key))?.value,
    put: (key, value) => records.set(toMapKey(key), { key, value }),
    delete: (key) => records.delete(toMapKey(key)),
  };
  const command = { type: 'put-config', clusterId, maxReplicas: 1 } as const;
  new ProphetMachine().apply(FIRST_ENTRY, encodeCommand(command), batch);
  return [...records.values()];
}
