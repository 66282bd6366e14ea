// Formats the results of the queue benchmark as a table.

import { formatTable } from '../../../src/cli/output/table.ts';
import { formatMemory, formatNumber } from '../compare/summary.ts';
import type { QueueStage } from './queue-run.ts';

const HEADS = [
  'passes',
  'idle for',
  'shards',
  'disk',
  'of that WAL',
  'oldest key',
  'cached',
  'count',
];
const NOTE = `Values of 1 kB. The disk is that of the largest node. The oldest key is read after each batch of
deletes during the pass, and then repeatedly from the cache.
Goals: at most three times the first shards and disk, and twice the time for the oldest key.
`;

export function formatQueue(stages: readonly QueueStage[]): string {
  const rows = stages.map((stage) => [
    String(stage.passes),
    `${stage.idleMs / 1000} s`,
    String(stage.shards),
    ...[stage.diskBytes, stage.walBytes].map(formatMemory),
    ...[stage.consumerMs, stage.headMs, stage.countMs].map((ms) => `${formatNumber(ms)} ms`),
  ]);
  return `${formatTable(HEADS, rows)}\n${NOTE}`;
}
