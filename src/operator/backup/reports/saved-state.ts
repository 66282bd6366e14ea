// Derives from the report of a continuous backup whether it saves its keyspaces. Pure.

import type { KeyspaceCoverage } from '../../../lib/api/follow-targets.ts';
import { unreachable } from '../../../lib/kernel/assert.ts';
import { counted } from '../../../lib/kernel/quantity.ts';
import { type Finding, no, unknown, yes } from '../../status/finding.ts';
import { type Period, toPeriod } from '../../status/period.ts';
import type { Report } from './read-report.ts';

export interface SavedState {
  readonly ready: Finding;
  readonly stale: Finding;
  /** Names the keyspaces that are behind, while others are saved. */
  readonly incomplete?: Finding | undefined;
  readonly period?: Period | undefined;
}

/** The threshold of the alert on the lag. */
const LAG_MS_MAX = 60_000;
/** A failure counts sooner, but an election does not. */
const FAILING_LAG_MS_MAX = 15_000;
const NAMES_MAX = 10;
const PROBLEM_LENGTH_MAX = 1_000;

const NOT_FOUND = no('KeyspaceNotFound', 'the cluster does not have the keyspace');

export function savedStateOf(report: Report): SavedState {
  if (isKeyspaceMissing(report)) {
    const period = report.state === 'following' ? commonPeriod(report.keyspaces) : undefined;
    return { ...notSaving(NOT_FOUND), period };
  }
  switch (report.state) {
    case 'starting':
      return notSaving(no('Starting', 'the pod has not reached the location and the cluster yet'));
    case 'failing':
      return notSaving(no('BackupFailed', report.problem.slice(0, PROBLEM_LENGTH_MAX)));
    case 'unreachable': {
      const finding = unknown({ reason: 'NotReported', message: report.problem });
      return { ready: finding, stale: finding };
    }
    case 'following':
      return describeKeyspaces(report);
    default:
      return unreachable(report);
  }
}

/** For the backup of one keyspace: whether the cluster lacks it. */
export function isKeyspaceMissing(report: Report): boolean {
  if (report.state === 'following') return report.keyspaces.some(({ isMissing }) => isMissing);
  return report.state === 'failing' && report.isMissing === true;
}

export function isBehind({ lagMs, period, problem, isMissing }: KeyspaceCoverage): boolean {
  if (isMissing) return true;
  if (problem === undefined) return lagMs > LAG_MS_MAX;
  return period === undefined || lagMs > FAILING_LAG_MS_MAX;
}

function describeKeyspaces({
  keyspaces,
  hasPeriods,
}: Report & { readonly state: 'following' }): SavedState {
  const behind = keyspaces.filter(isBehind);
  const saved = keyspaces.filter((one) => !isBehind(one) && (one.period || !hasPeriods));
  const period = commonPeriod(saved.length > 0 ? saved : keyspaces);
  if (saved.length > 0 || keyspaces.length === 0) {
    const message = `the changes of ${counted(saved.length, 'keyspace')} are saved`;
    const incomplete =
      behind.length > 0 ? yes('KeyspacesBehind', describeBehind(behind)) : undefined;
    return {
      ready: yes('Following', message),
      stale: no('Following', message),
      incomplete,
      period,
    };
  }
  if (behind.length === 0) {
    const message = 'the first full backup is not complete yet';
    return { ready: no('Starting', message), stale: no('AwaitingFirstBackup', message) };
  }
  const reason = behind.some(({ problem }) => problem !== undefined) ? 'BackupFailed' : 'Lagging';
  return { ...notSaving(no(reason, describeBehind(behind))), period };
}

function notSaving(ready: Finding): SavedState {
  return { ready, stale: yes('NotSaving', ready.message) };
}

/** Gives no lag, because the message would then change with every report. */
function describeBehind(behind: readonly KeyspaceCoverage[]): string {
  const names = behind.map(({ name }) => name).sort();
  const more = names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : '';
  const problem = behind.find((one) => one.problem !== undefined)?.problem;
  const cause = problem === undefined ? '' : `: ${problem.slice(0, PROBLEM_LENGTH_MAX)}`;
  return `recent changes of ${names.slice(0, NAMES_MAX).join(', ')}${more} are not saved${cause}`;
}

/** From the oldest moment of any keyspace until the newest that all of them have. */
function commonPeriod(keyspaces: readonly KeyspaceCoverage[]): Period | undefined {
  const periods = keyspaces.flatMap(({ period }) => period ?? []);
  if (periods.length === 0) return undefined;
  const until = Math.min(...periods.map((one) => one.until));
  return toPeriod({
    from: Math.min(...periods.map(({ from }) => from)),
    gaplessFrom: Math.min(until, Math.max(...periods.map(({ gaplessFrom }) => gaplessFrom))),
    until,
  });
}
