// Formats the results of the Prophet benchmark as a table.

import { formatTable } from '../../../src/cli/output/table.ts';
import { formatNumber } from '../compare/summary.ts';
import type { Cost, ProphetLoad } from './prophet-load.ts';

const CASES = [
  ['steady', 'steady'],
  ['repair', 'one store lost'],
  ['newLeader', 'new leader'],
  ['unevenZones', 'one zone twice as large'],
  ['listing', 'GET /v1/shards'],
] as const;

const LEGEND =
  'Milliseconds of CPU time per second, or for the one request. In parentheses: the longest synchronous step.';

export function formatProphetLoads(loads: readonly ProphetLoad[]): string {
  const sizes = loads.map(({ stores, shards }) => `${stores} / ${shards.toLocaleString('en')}`);
  const rows = CASES.map(([name, text]) => [text, ...loads.map((load) => formatCost(load[name]))]);
  return `${formatTable(['stores / shards', ...sizes], rows)}\n${LEGEND}\n`;
}

function formatCost({ ms, longestStepMs }: Cost): string {
  return `${formatNumber(ms)} (${formatNumber(longestStepMs)})`;
}
