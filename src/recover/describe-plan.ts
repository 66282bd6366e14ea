// Formats a plan as text. The administrator confirms this text, and every data directory stores it.

import { formatTable } from '../cli/output/table.ts';
import { keyspaceOf } from '../lib/api/keyspace/keyspace-name.ts';
import type { KeyRange } from '../lib/kernel/bytes.ts';
import { isReserved } from '../lib/kernel/native-range.ts';
import { PolicyState } from '../node/prophet/state/policy-state.ts';
import { describeStore } from './inventory.ts';
import type { OpenedShard } from './opened-shards.ts';
import type { Plan } from './plan.ts';
import type { ProphetPlan } from './prophet-plan.ts';
import { describeRange, type EmptyShard, type Restart } from './shard-plan.ts';

const HEADS = ['SHARD', 'KEYS', 'GOES ON FROM', 'VOTERS LEFT', 'LOST WRITES'];
const OPENED_CAUSES: Readonly<Record<OpenedShard['cause'], string>> = {
  begin: 'it was never written',
  finish: 'its survivor missed the end of the restore, so KEYS MAY BE MISSING',
  empty: 'it is recreated empty',
};

export function describePlan(plan: Plan): string {
  const { before, decision, survivors, lost, untouched, prophet } = plan;
  const lines = [
    `Cluster ${before} goes on as ${decision.clusterId}`,
    `Permanently lost: ${lost.map(describeStore).join(', ') || 'none'}`,
    `Surviving nodes: ${survivors.map(({ node }) => node).join(', ')}`,
    `Prophet: ${describeProphet(prophet)}`,
    ...describePolicy(prophet),
    `Shards unchanged because they have a quorum: ${untouched}`,
  ];
  const restarts = plan.restarts.map((restart) => restartRow(restart, plan));
  const rows = [...restarts, ...plan.empties.map(emptyRow)];
  if (rows.length > 0) lines.push('', formatTable(HEADS, rows).trimEnd());
  lines.push(...describeAcrossShards(plan), ...describeOpened(plan), ...describeKeyspaces(plan));
  return `${lines.join('\n')}\n`;
}

function describeProphet(prophet: ProphetPlan | undefined): string {
  if (prophet === undefined) return 'unchanged because it has a quorum';
  const { from, members, voters, votersLeft } = prophet;
  const source =
    from === undefined
      ? 'no member survived, so its state is rebuilt from the stores'
      : `${votersLeft} of ${voters} members survived, its state is restored from ${from}`;
  return `${source}; new members: ${members.join(', ')}`;
}

/** Warns if changes to the access policy may be lost, which would revive revoked tokens. */
function describePolicy(prophet: ProphetPlan | undefined): readonly string[] {
  if (prophet === undefined || prophet.votersLeft * 2 > prophet.voters) return [];
  const state = new PolicyState();
  state.load(prophet.records);
  const { revision } = state.policy;
  if (revision === 0)
    return ['Access policy: none survived; create users and tokens again if you had any'];
  return [
    `Access policy: revision ${revision}; later changes are lost, so REVOKED ACCESS MAY BE VALID AGAIN`,
  ];
}

function describeAcrossShards({ restarts, empties }: Plan): readonly string[] {
  const affected = restarts.filter((restart) => lostWrites(restart) !== undefined);
  const ranges = [...affected.flatMap(({ parts }) => parts), ...empties];
  if (ranges.every(({ start }) => isReserved(start))) return [];
  return [
    '',
    'Where writes are lost, a batch across shards may remain APPLIED IN PART',
    'A key whose lease or binding is lost NEVER EXPIRES: delete such locks and sessions yourself',
  ];
}

function describeOpened({ opened }: Plan): readonly string[] {
  if (opened.length === 0) return [];
  return [
    '',
    'These shards will serve clients, also with --await-restore, and no restore can fill them:',
    ...opened.map(
      (shard) => `  shard ${shard.shardId}, ${describeRange(shard)}: ${OPENED_CAUSES[shard.cause]}`,
    ),
    'If they should hold the keys of a backup, restore the backup into a new cluster instead',
  ];
}

function describeKeyspaces({ keyspaces, prophet }: Plan): readonly string[] {
  if (keyspaces === undefined) return [];
  const line = (text: string, names: readonly string[]): readonly string[] =>
    names.length === 0 ? [] : [`${text}: ${names.join(', ')}`];
  const isListComplete = prophet === undefined || prophet.votersLeft * 2 > prophet.voters;
  const lines = [
    ...line('Keyspaces that are LOST WITH ALL THEIR KEYS', keyspaces.lost),
    ...line('Keyspaces that stay closed; delete them and load them again', keyspaces.loading),
    ...line('Keyspaces that were deleted, or whose creation is lost', keyspaces.absent),
    ...(isListComplete ? [] : ['A keyspace that no survivor knows is lost, but not listed']),
  ];
  return lines.length === 0 ? [] : ['', ...lines];
}

function lostWrites({ voters, votersLeft, isBlocked }: Restart): string | undefined {
  if (isBlocked) return 'ALL AFTER A MERGE that a newer shard on this node blocks';
  return votersLeft * 2 > voters ? undefined : 'possible: the latest may exist only on lost disks';
}

function restartRow(restart: Restart, { keyspaces }: Plan): readonly string[] {
  const { shardId, node, parts, voters, votersLeft } = restart;
  const kept = parts.filter(({ isKept }) => isKept);
  const describe = (part: KeyRange): string => {
    const isLost = keyspaces?.lost.includes(keyspaceOf(part) ?? '') === true;
    return isLost ? `${describeRange(part)} (LOST)` : describeRange(part);
  };
  return [
    String(shardId),
    kept.map(describe).join(', ') || 'none: newer elsewhere',
    kept.length === 0 ? 'none' : node,
    `${votersLeft} of ${voters}`,
    lostWrites(restart) ?? 'none',
  ];
}

function emptyRow({ shardId, node, ...range }: EmptyShard): readonly string[] {
  return [String(shardId), describeRange(range), `${node}, empty`, '0', 'ALL KEYS ARE LOST'];
}
