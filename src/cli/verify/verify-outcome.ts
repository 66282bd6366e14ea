// Presents the result of a verification as text, JSON, an HTML report and an exit code.

import { must } from '../../lib/kernel/assert.ts';
import { counted, formatDuration } from '../../lib/kernel/quantity.ts';
import type { AvailabilitySummary, Counts } from '../../lib/verify/availability.ts';
import type { Operation } from '../../lib/verify/history.ts';
import type { InvariantResult } from '../../lib/verify/invariants/invariant-run.ts';
import type { InvariantName } from '../../lib/verify/invariants/workload-names.ts';
import type { Verdict } from '../../lib/verify/linearizable.ts';
import { reportPage } from '../../lib/verify/report/report-page.ts';
import { CliError } from '../exit-codes.ts';
import { formatTable } from '../output/table.ts';

export interface VerifyOutcome {
  /** Undefined if the `register` workload did not run. */
  readonly verdict: Verdict | undefined;
  /** The operations that the verdict is based on. */
  readonly operations: readonly Operation[];
  readonly invariants: readonly InvariantResult[];
  readonly availability: AvailabilitySummary;
  /** Additional rows for the text output and the report. */
  readonly facts: readonly (readonly [string, string])[];
  /** Additional fields for the JSON output. */
  readonly details: Readonly<Record<string, unknown>>;
  /** Why the file of `--history` is incomplete. */
  readonly historyFailure?: CliError | undefined;
}

export function formatOutcome(outcome: VerifyOutcome): string {
  const { verdict, invariants } = outcome;
  const table = formatTable(
    [],
    factsOf(outcome).map(([name, value]) => [`${name}:`, value]),
  );
  const headlines = [
    ...(verdict === undefined ? [] : [headline(verdict)]),
    ...invariants.map(invariantHeadline),
  ];
  const explanation = verdict?.type === 'violation' ? [verdict.explanation] : [];
  return [headlines.join('\n'), ...explanation, table].join('\n\n');
}

export function outcomeToJson(outcome: VerifyOutcome): object {
  const { verdict, invariants, availability, details } = outcome;
  const { ok, fail, unknown, activeMs, longestSilence } = availability;
  return {
    verdict: verdictName(outcome),
    ...(verdict === undefined || verdict.type === 'linearizable' ? {} : { key: verdict.key }),
    ...(verdict?.type === 'violation' ? { explanation: verdict.explanation } : {}),
    ...(invariants.length === 0 ? {} : { workloads: invariants.map(invariantToJson) }),
    answered: ok,
    refused: fail,
    unknown,
    seconds: round(activeMs),
    longestSilenceSeconds: round(longestSilence.tookMs),
    longestSilenceAtSeconds: round(longestSilence.fromMs),
    ...details,
  };
}

/** The worst verdict of all workloads. */
function verdictName({ verdict, invariants }: VerifyOutcome): string {
  if (verdict?.type === 'violation') return 'not-linearizable';
  const types = [verdict?.type, ...invariants.map((result) => result.verdict.type)];
  if (types.includes('violation')) return 'violation';
  if (types.includes('undecided')) return 'undecided';
  return verdict === undefined ? 'passed' : 'linearizable';
}

function invariantToJson({ name, verdict, rounds, acknowledged, calls }: InvariantResult): object {
  return {
    name,
    verdict: verdict.type,
    ...(verdict.type === 'passed' ? {} : { explanation: verdict.explanation }),
    rounds,
    acknowledged,
    answered: calls.ok,
    refused: calls.fail,
    unknown: calls.unknown,
  };
}

export function outcomePage(outcome: VerifyOutcome): string {
  const { verdict, operations, availability } = outcome;
  return reportPage({
    verdict: must(verdict, 'A report needs the register workload'),
    operations,
    availability,
    facts: factsOf(outcome),
  });
}

/** Returns the error that the command exits with, or undefined on success. */
export function outcomeError(outcome: VerifyOutcome): CliError | undefined {
  const { verdict, invariants, availability } = outcome;
  if (verdict?.type === 'violation') {
    return new CliError(
      'notLinearizable',
      `Not linearizable: the responses for key ${JSON.stringify(verdict.key)} contradict each other`,
    );
  }
  const violated = invariants.find((result) => result.verdict.type === 'violation');
  if (violated !== undefined) {
    return new CliError('notLinearizable', `The ${violated.name} workload found a violation`);
  }
  const undecided = invariants.find((result) => result.verdict.type === 'undecided');
  if (undecided !== undefined) {
    return new CliError(
      'undecided',
      `Undecided: the ${undecided.name} workload could not finish its check`,
    );
  }
  if (verdict?.type === 'undecided') {
    return new CliError(
      'undecided',
      `Undecided: the search on key ${JSON.stringify(verdict.key)} was abandoned after ${verdict.steps} steps`,
    );
  }
  const idle = invariants.find(({ acknowledged }) => acknowledged === 0);
  if (idle !== undefined) {
    return new CliError(
      'unavailable',
      `The ${idle.name} workload checked nothing because no ${idle.unit} completed`,
    );
  }
  if (availability.ok > 0) return undefined;
  return new CliError('unavailable', 'Nothing was checked because no call completed');
}

function headline(verdict: Verdict): string {
  if (verdict.type === 'linearizable') {
    return 'Linearizable: for each key, one order of operations explains every response';
  }
  if (verdict.type === 'undecided') {
    return 'Undecided: the checker could neither confirm nor refute linearizability';
  }
  return 'NOT LINEARIZABLE';
}

const INVARIANTS: Readonly<Record<InvariantName, string>> = {
  transfers: 'the total stayed constant, and no transfer was lost',
  lock: 'no update was lost, and the fencing tokens grew',
  mirror: 'each write arrived once and in order, and the mirrors equal the store',
  counter: 'each increment counted once, and no touched key changed or expired early',
  reads: 'each read saw one whole booking or none, and the room was never booked twice',
};

function invariantHeadline({ name, verdict }: InvariantResult): string {
  if (verdict.type === 'passed') return `Passed ${name}: ${INVARIANTS[name]}`;
  return `${verdict.type === 'violation' ? 'VIOLATION in' : 'Undecided'} ${name}: ${verdict.explanation}`;
}

function factsOf(outcome: VerifyOutcome): readonly (readonly [string, string])[] {
  const { availability, invariants, facts } = outcome;
  const { activeMs, longestSilence } = availability;
  const from = `starting at ${round(longestSilence.fromMs)} s`;
  return [
    ['Calls', callsText(availability)],
    ['Time', `${(activeMs / 1_000).toFixed(1)} s`],
    ['Silence', `at most ${formatDuration(longestSilence.tookMs)} without a response, ${from}`],
    ...facts,
    ...invariants.map(({ name, acknowledged, unit, rounds, calls }): [string, string] => [
      `Workload ${name}`,
      `${counted(acknowledged, unit)} in ${counted(rounds, 'round')}; calls: ${callsText(calls)}`,
    ]),
  ];
}

function callsText({ ok, fail, unknown }: Counts): string {
  return `${ok} completed, ${fail} rejected, ${unknown} with unknown outcome`;
}

/** Converts to seconds with three decimals. */
function round(milliseconds: number): number {
  return Math.round(milliseconds) / 1_000;
}
