// Formats a plan as text. The administrator confirms this text, and every data directory stores it.

import { formatTable } from '../cli/output/table.ts';
import { describeStore } from './inventory.ts';
import type { Plan } from './plan.ts';
import type { ProphetPlan } from './prophet-plan.ts';
import { describeRange, type EmptyShard, type Restart } from './shard-plan.ts';

const HEADS = ['SHARD', 'KEYS', 'GOES ON FROM', 'VOTERS LEFT', 'LOST WRITES'];

export function describePlan(plan: Plan): string {
  const { before, decision, survivors, lost, untouched, prophet } = plan;
  const lines = [
    `Cluster ${before} goes on as ${decision.clusterId}`,
    `From now on lost for good: ${lost.map(describeStore).join(', ') || 'nobody'}`,
    `Goes on with: ${survivors.map(({ node }) => node).join(', ')}`,
    `Prophet: ${describeProphet(prophet)}`,
    `Shards left alone, as they can elect a leader: ${untouched}`,
  ];
  const rows = [...plan.restarts.map(restartRow), ...plan.empties.map(emptyRow)];
  if (rows.length > 0) lines.push('', formatTable(HEADS, rows).trimEnd());
  return `${lines.join('\n')}\n`;
}

function describeProphet(prophet: ProphetPlan | undefined): string {
  if (prophet === undefined) return 'left alone, as it can elect a leader';
  const { from, members, voters, votersLeft } = prophet;
  const source =
    from === undefined
      ? 'no member is left, it learns everything anew'
      : `${votersLeft} of ${voters} members ${votersLeft === 1 ? 'is' : 'are'} left, it knows what ${from} knew`;
  return `${source}; its members are ${members.join(', ')} now`;
}

function restartRow({ shardId, node, parts, voters, votersLeft }: Restart): readonly string[] {
  const kept = parts.filter(({ isKept }) => isKept);
  return [
    String(shardId),
    kept.map(describeRange).join(', ') || 'none: newer elsewhere',
    kept.length === 0 ? 'nobody' : node,
    `${votersLeft} of ${voters}`,
    votersLeft * 2 > voters ? 'none' : 'possible: the newest may have been on lost disks only',
  ];
}

function emptyRow({ shardId, node, ...range }: EmptyShard): readonly string[] {
  return [String(shardId), describeRange(range), `${node}, empty`, '0', 'ALL KEYS ARE LOST'];
}
