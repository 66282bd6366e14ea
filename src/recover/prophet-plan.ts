// Prophet's own group after a recovery. It is not brought back from one member as a shard is, but
// founded anew: all members that the plan names begin with the same knowledge at the same position
// of the log, so that it has a majority to lose again at once, and nobody needs to be added later.

import { EMPTY, toMapKey } from '../kernel/bytes.ts';
import { MatrixError } from '../kernel/errors.ts';
import { type EntryId, PROPHET_SHARD } from '../kernel/ids.ts';
import { encodeCommand } from '../node/prophet/state/commands.ts';
import { ProphetMachine } from '../node/prophet/state/prophet-machine.ts';
import { encodeShard, MEMBERSHIP_KEY, shardKey } from '../node/prophet/state/records.ts';
import type { Epoch, ShardMeta } from '../node/shard/model/shard-meta.ts';
import type { ApplyBatch } from '../node/shard/model/state-machine.ts';
import { FIRST_ENTRY } from '../node/shard/split.ts';
import type { EngineEntry } from '../node/storage/engine.ts';
import type { Group } from './groups.ts';
import type { NodeReport, ProphetReport } from './node-report.ts';

export interface ProphetPlan {
  /**
   * Names of nodes in the order of their replica ids, which every node derives from its
   * configuration.
   */
  readonly members: readonly string[];
  /** Whose knowledge it is; undefined when no member is left, and all is learned anew. */
  readonly from: string | undefined;
  readonly voters: number;
  readonly votersLeft: number;
  /** Where the log of every member begins. */
  readonly first: EntryId;
  readonly records: readonly EngineEntry[];
}

/** What is known of a cluster whose members of Prophet are all lost. */
export const NO_PROPHET: ProphetReport = {
  nextId: 1,
  stores: [],
  removedStoreIds: [],
  memberNames: [],
  shards: [],
  records: [],
};

const MEMBERS_MAX = 3;

export interface ProphetWish {
  /** What is left of Prophet's group. */
  readonly group: Group | undefined;
  /** All shards, as they are after the recovery. */
  readonly living: readonly ShardMeta[];
  /** Names of nodes; nobody when they are to be chosen. */
  readonly wanted: readonly string[];
}

/** Undefined when the group can elect a leader and nobody wishes other members. */
export function planProphet(
  reports: readonly NodeReport[],
  { group, living, wanted }: ProphetWish,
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
      newest?.report.prophet?.records ?? recordsOfNothing(reports[0]?.clusterId ?? ''),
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
 * An odd number: one more would only be one more to lose. Those who were members first, and last
 * those whose disk is damaged.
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
  const strange = wanted.find((name) => !reports.some(({ node }) => node === name));
  if (strange !== undefined || new Set(wanted).size !== wanted.length) {
    const text = `Cannot make ${wanted.join(', ')} the members of Prophet: name each node once, and only those with a report`;
    throw new MatrixError('INVALID_ARGUMENT', text);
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
  // The new group consists of the configured members.
  known.delete(toMapKey(MEMBERSHIP_KEY));
  for (const shard of shards) {
    const key = shardKey(shard.id);
    known.set(toMapKey(key), { key, value: encodeShard(shard) });
  }
  return [...known.values()];
}

/**
 * Only whose cluster it is: the decision of the recovery and the reports of the stores tell the
 * rest.
 */
function recordsOfNothing(clusterId: string): readonly EngineEntry[] {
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
