// Formats the results of the growth benchmark as a table.

import { formatTable } from '../../../src/cli/output/table.ts';
import { formatMemory, formatNumber } from '../compare/summary.ts';
import { type GrowthStage, HEAP_MEGABYTES } from './growth.ts';

export const GROWTH_HEADS = [
  'data, MB',
  'loaded, MB/s',
  'puts/s',
  'gets/s',
  'scans/s',
  'longest call',
  'disk writes within',
  'memory',
  'at most',
  'disk',
  'shards',
];

const NOTE = `Values of 4 KiB, 64 clients; a scan has 100 keys. Memory and disk are those of the largest node. Nodes run with
--max-old-space-size=${HEAP_MEGABYTES}; memory-mapped files do not count. Goals: no call longer than 1 s, and memory that does not grow with the data.
`;

export function formatGrowth(stages: readonly GrowthStage[]): string {
  const failures = stages
    .filter((stage) => stage.failures > 0)
    .map((stage) => `${stage.failures} calls failed, for example with: ${stage.failureSample}\n`);
  return `${formatTable(GROWTH_HEADS, growthRows(stages))}\n${NOTE}${failures.join('')}`;
}

export function growthRows(stages: readonly GrowthStage[]): readonly (readonly string[])[] {
  return stages.map((stage) => [
    formatNumber(stage.dataBytes / 1e6),
    formatNumber(stage.loadedBytesPerSecond / 1e6),
    ...[stage.putsPerSecond, stage.getsPerSecond, stage.scansPerSecond].map(formatNumber),
    `${formatNumber(stage.longestCallMs)} ms`,
    `${formatNumber(stage.slowestWriteMs)} ms`,
    ...[stage.memoryBytes, stage.memoryBytesMax, stage.diskBytes].map(formatMemory),
    String(stage.shards),
  ]);
}
