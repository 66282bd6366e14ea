// Formats the report of a finished run.

import { formatTable } from '../../src/cli/output/table.ts';
import type { ChaosReport } from './chaos-run.ts';
import { lengthOf } from './faults/fault-log.ts';
import { seconds } from './faults/plan.ts';

export const EXIT = { good: 0, bad: 1, usage: 2, interrupted: 130 } as const;

export function exitCodeOf({ findings, wasInterrupted }: ChaosReport): number {
  if (findings.length > 0) return EXIT.bad;
  return wasInterrupted ? EXIT.interrupted : EXIT.good;
}

export function describeReport(report: ChaosReport, repeat: string): string {
  const { findings, wholeAfterMs, keysJudged, operationsJudged } = report;
  const whole = wholeAfterMs === undefined ? [] : [`Healthy again after ${seconds(wholeAfterMs)}.`];
  const judged = `${operationsJudged} operations on ${keysJudged} keys`;
  const verdict =
    findings.length === 0
      ? [`Verdict: linearizable (${judged}), no other findings.`]
      : [
          `Verdict: ${findings.length} findings (${judged} were checked).`,
          ...findings.map((finding) => `\n${finding}`),
          '',
        ];
  return [
    '',
    faultTable(report),
    outcomeTable(report),
    invariantTable(report),
    describeBulk(report),
    ...whole,
    ...(report.wasInterrupted ? ['Interrupted: did not wait for the cluster to recover.'] : []),
    ...verdict,
    `Repeat: ${repeat}`,
  ].join('\n');
}

function describeBulk({ bulk }: ChaosReport): string {
  const written = `${Math.round(bulk.bytesWritten / 1e6)} MB written`;
  return `Bulk load: ${written}, ${bulk.readsChecked} reads checked, LevelDB level ${bulk.deepestLevel} reached. ${bulk.merges} shards merged.`;
}

function invariantTable({ invariants }: ChaosReport): string {
  const rows = invariants.map(({ name, verdict, rounds, acknowledged, calls }) => [
    name,
    verdict.type,
    rounds,
    acknowledged,
    calls.ok,
    calls.fail,
    calls.unknown,
  ]);
  return formatTable(
    ['WORKLOAD', 'VERDICT', 'ROUNDS', 'ACKNOWLEDGED', 'OK', 'FAILED', 'UNKNOWN'],
    rows,
  );
}

function faultTable({ figures }: ChaosReport): string {
  const rows = figures.map(({ label, count, skipped, longest, longestAfterMs }) => [
    label,
    count === 0 ? '' : count,
    skipped === 0 ? '' : skipped,
    longest === undefined ? '' : seconds(lengthOf(longest)),
    longest === undefined ? '' : seconds(longestAfterMs),
    longest === undefined ? '' : `${seconds(longest.fromMs)}, slot ${longest.slot}`,
  ]);
  const heads = ['FAULT', 'TIMES', 'SKIPPED', 'LONGEST UNAVAILABLE', 'AFTER THE FAULT', 'AT'];
  return formatTable(heads, rows);
}

function outcomeTable({ outcomes }: ChaosReport): string {
  const rows = [...outcomes]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([operation, { ok, fail, unknown }]) => [operation, ok, fail, unknown]);
  return formatTable(['OPERATION', 'OK', 'FAILED', 'UNKNOWN'], rows);
}
