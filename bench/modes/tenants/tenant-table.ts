// Formats the results of the tenant benchmark as tables. Failures and lost leases are totals, and
// the other figures are the medians of the rounds.

import { formatTable } from '../../../src/cli/output/table.ts';
import { counted } from '../../../src/lib/kernel/quantity.ts';
import { median, sum } from '../compare/figures.ts';
import { formatMemory, formatNumber } from '../compare/summary.ts';
import type { IdleTenants, QuietTenant, TenantCosts, TenantsPlan } from './tenant-run.ts';

type Format = (value: number) => string;

const IDLE_ROWS: readonly (readonly [string, Exclude<keyof IdleTenants, 'system'>, Format])[] = [
  ['CPU ms per second', 'processorShare', (share) => formatNumber(share * 1_000)],
  ['memory (PSS)', 'proportionalBytes', formatMemory],
  ['sum of RSS', 'residentBytes', formatMemory],
  ['fsyncs per second', 'fsyncsPerSecond', formatNumber],
  ['read p50 ms', 'readP50Ms', formatNumber],
  ['read p99 ms', 'readP99Ms', formatNumber],
  ['update p50 ms', 'updateP50Ms', formatNumber],
  ['update p99 ms', 'updateP99Ms', formatNumber],
];

const QUIET_COLUMNS: readonly (readonly [string, Exclude<keyof QuietTenant, 'load' | 'errors'>])[] =
  [
    ['clients', 'clients'],
    ['served/s', 'servedPerSecond'],
    ['failed/s', 'failedPerSecond'],
    ['quiet: read p99 ms', 'readP99Ms'],
    ['update p99 ms', 'updateP99Ms'],
    ['longest ms', 'longestMs'],
  ];

export function formatTenants({ tenants }: TenantsPlan, { idle, quiet }: TenantCosts): string {
  return `${formatIdle(counted(tenants, 'idle tenant'), idle)}\n${formatQuiet(quiet)}${formatErrors(quiet)}`;
}

function formatIdle(title: string, idle: readonly IdleTenants[]): string {
  const bySystem = Map.groupBy(idle, ({ system }) => system);
  const systems = [...bySystem.values()];
  const rows = IDLE_ROWS.map(([name, figure, format]) => {
    const medians = systems.map((rounds) => median(rounds.map((round) => round[figure])));
    const ratio = medians.reduce((ours, theirs) => ours / theirs);
    return [name, ...medians.map(format), formatNumber(ratio)];
  });
  const failures = ['failed calls', ...systems.map((rounds) => totalOf(rounds, 'failures')), ''];
  return formatTable([title, ...bySystem.keys(), 'ratio'], [...rows, failures]);
}

function formatQuiet(quiet: readonly QuietTenant[]): string {
  const rows = [...Map.groupBy(quiet, ({ load }) => load)].map(([load, rounds]) => [
    load,
    ...QUIET_COLUMNS.map(([, figure]) => formatNumber(median(rounds.map((one) => one[figure])))),
    totalOf(rounds, 'failures'),
    totalOf(rounds, 'lostLeases'),
  ]);
  const heads = QUIET_COLUMNS.map(([head]) => head);
  return formatTable(['saturating load', ...heads, 'failed calls', 'lost leases'], rows);
}

function formatErrors(quiet: readonly QuietTenant[]): string {
  const all = quiet.flatMap(({ load, errors }) =>
    Object.entries(errors).map(([text, count]) => ({ load, text, count })),
  );
  const rows = [...Map.groupBy(all, ({ load, text }) => `${load}: ${text}`)].map(([name, same]) => [
    name,
    String(sum(same.map(({ count }) => count))),
  ]);
  return rows.length === 0
    ? ''
    : `\n${formatTable(['error of the saturating load', 'calls'], rows)}`;
}

function totalOf(
  rounds: readonly (IdleTenants | QuietTenant)[],
  figure: 'failures' | 'lostLeases',
): string {
  return String(sum(rounds.map((round) => round[figure])));
}
