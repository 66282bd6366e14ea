// Presents the result of a verification as text, JSON, an HTML report and an exit code.

import { formatDuration } from '../../kernel/quantity.ts';
import type { AvailabilitySummary } from '../../verify/availability.ts';
import type { Operation } from '../../verify/history.ts';
import type { Verdict } from '../../verify/linearizable.ts';
import { reportPage } from '../../verify/report/report-page.ts';
import { CliError } from '../exit-codes.ts';
import { formatTable } from '../output/table.ts';

export interface VerifyOutcome {
  readonly verdict: Verdict;
  /** The operations that the verdict is based on. */
  readonly operations: readonly Operation[];
  readonly availability: AvailabilitySummary;
  /** Additional rows for the text output and the report. */
  readonly facts: readonly (readonly [string, string])[];
  /** Additional fields for the JSON output. */
  readonly details: Readonly<Record<string, unknown>>;
  /** Why the file of `--history` is incomplete. */
  readonly historyFailure?: CliError | undefined;
}

export function formatOutcome(outcome: VerifyOutcome): string {
  const { verdict } = outcome;
  const table = formatTable(
    [],
    factsOf(outcome).map(([name, value]) => [`${name}:`, value]),
  );
  if (verdict.type !== 'violation') return `${headline(verdict)}\n\n${table}`;
  return `${headline(verdict)}\n\n${verdict.explanation}\n\n${table}`;
}

export function outcomeToJson({ verdict, availability, details }: VerifyOutcome): object {
  const { ok, fail, unknown, activeMs, longestSilence } = availability;
  return {
    verdict: VERDICT_NAMES[verdict.type],
    ...(verdict.type === 'linearizable' ? {} : { key: verdict.key }),
    ...(verdict.type === 'violation' ? { explanation: verdict.explanation } : {}),
    answered: ok,
    refused: fail,
    unknown,
    seconds: round(activeMs),
    longestSilenceSeconds: round(longestSilence.tookMs),
    longestSilenceAtSeconds: round(longestSilence.fromMs),
    ...details,
  };
}

const VERDICT_NAMES = {
  linearizable: 'linearizable',
  violation: 'not-linearizable',
  undecided: 'undecided',
} as const;

export function outcomePage(outcome: VerifyOutcome): string {
  const { verdict, operations, availability } = outcome;
  return reportPage({ verdict, operations, availability, facts: factsOf(outcome) });
}

/** Returns the error that the command exits with, or undefined on success. */
export function outcomeError({ verdict, availability }: VerifyOutcome): CliError | undefined {
  if (verdict.type === 'violation') {
    return new CliError(
      'notLinearizable',
      `Not linearizable: the responses for key ${JSON.stringify(verdict.key)} contradict each other`,
    );
  }
  if (verdict.type === 'undecided') {
    return new CliError(
      'undecided',
      `Undecided: the search on key ${JSON.stringify(verdict.key)} was abandoned after ${verdict.steps} steps`,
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

function factsOf({ availability, facts }: VerifyOutcome): readonly (readonly [string, string])[] {
  const { ok, fail, unknown, activeMs, longestSilence } = availability;
  const from = `starting at ${round(longestSilence.fromMs)} s`;
  return [
    ['Calls', `${ok} completed, ${fail} rejected, ${unknown} with unknown outcome`],
    ['Time', `${(activeMs / 1_000).toFixed(1)} s`],
    ['Silence', `at most ${formatDuration(longestSilence.tookMs)} without a response, ${from}`],
    ...facts,
  ];
}

/** Converts to seconds with three decimals. */
function round(milliseconds: number): number {
  return Math.round(milliseconds) / 1_000;
}
