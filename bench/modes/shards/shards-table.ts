// Formats the results of the idle-shards benchmark as a table.

import { formatTable } from '../../../src/cli/output/table.ts';
import { formatDuration } from '../../../src/lib/kernel/quantity.ts';
import { formatMemory, formatNumber } from '../compare/summary.ts';
import type { IdleShards } from './many-shards.ts';

export const SHARDS_HEADS = ['node', 'shards', 'processor', 'memory', 'goal'];

export function formatShards(idle: IdleShards): string {
  const made = `All created by splits, and hibernating after ${formatDuration(idle.madeMs)}.`;
  return `${formatTable(SHARDS_HEADS, shardsRows(idle))}\n${made}\n`;
}

export function shardsRows({ shards, nodes }: IdleShards): readonly (readonly string[])[] {
  return nodes.map(({ processorShare, residentBytes }, index) => [
    `node${index}`,
    shards.toLocaleString('en'),
    `${formatNumber(processorShare * 100)} % of a core`,
    formatMemory(residentBytes),
    'below 10 % and 300 MB',
  ]);
}
