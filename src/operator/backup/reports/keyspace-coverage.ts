// Derives the condition `BackedUp` and the period of a MatrixKVKeyspace from the backups of its
// cluster. Pure. A tenant reads them, so every message is a constant: none names a backup, a
// location or another keyspace.

import type { BackedUp } from '../../keyspace/backed-up.ts';
import type { MatrixKVKeyspace } from '../../keyspace/resource.ts';
import { isProvided } from '../../keyspace/shown-state.ts';
import { storedNameOf } from '../../keyspace/stored-name.ts';
import { conditionOf } from '../../model/world.ts';
import { type Finding, no, unknown, yes } from '../../status/finding.ts';
import { type Period, startingAt, toPeriod } from '../../status/period.ts';
import { timeOf } from '../job-outcome.ts';
import {
  isContinuous,
  isSuspended,
  keyspaceNameOf,
  type MatrixKVBackup,
  verifyEveryMsOf,
  windowMsOf,
} from '../resources.ts';
import { isOfFormerTenant } from '../saved-tenant.ts';
import type { Report } from './read-report.ts';
import { isBehind } from './saved-state.ts';

/** The reasons of Ready with which a backup leaves the keyspace out, and is still complete. */
const ABSENT: ReadonlySet<unknown> = new Set([
  'KeyspaceLost',
  'KeyspaceNotOpen',
  'KeyspaceRetained',
]);

const CONTINUOUS = yes('ContinuousBackup', 'a continuous backup saves every change');
const SCHEDULED = yes('ScheduledBackup', 'a schedule saves the keyspace at certain moments');
const NOT_REPORTED = unknown({
  reason: 'NotReported',
  message: 'the continuous backup does not report what it has saved',
});
const STALE = no('BackupStale', 'recent changes are not saved');
const INCOMPLETE = no('BackupIncomplete', 'the last backup may lack the keyspace');
const DAMAGED = no('BackupDamaged', 'a verification found damage that may affect the keyspace');
const AWAITING = no('AwaitingFirstBackup', 'no backup holds the keyspace yet');
const NO_BACKUP = no('NoBackup', 'no backup covers the keyspace');
/** Of several backups, the best one gives the condition. */
const RANKING = [CONTINUOUS, SCHEDULED, NOT_REPORTED, STALE, INCOMPLETE, DAMAGED, AWAITING];

export interface CoverageInput {
  readonly keyspace: MatrixKVKeyspace;
  /** The backups of the keyspace's cluster. */
  readonly backups: readonly MatrixKVBackup[];
  readonly reportOf: (backup: MatrixKVBackup) => Report | undefined;
  readonly now: number;
}

/** Undefined until every continuous backup of the keyspace has been asked. */
export function keyspaceCoverageOf(input: CoverageInput): BackedUp | undefined {
  const name = storedNameOf(input.keyspace);
  const all: BackedUp[] = [];
  for (const backup of input.backups) {
    if ((keyspaceNameOf(backup) ?? name) !== name || isOfFormerTenant(backup, input.keyspace))
      continue;
    const coverage = (isContinuous(backup) ? ofFollower : ofSchedule)(backup, input);
    if (coverage === undefined) return undefined;
    all.push(isDamaged(backup, name) ? { finding: DAMAGED } : coverage);
  }
  const rank = ({ finding }: { readonly finding: Finding }): number => RANKING.indexOf(finding);
  const { finding = NO_BACKUP } = all.sort((a, b) => rank(a) - rank(b))[0] ?? {};
  return { finding, period: unionOf(all.flatMap(({ period }) => period ?? [])) };
}

function ofFollower(
  backup: MatrixKVBackup,
  { keyspace, reportOf, now }: CoverageInput,
): BackedUp | undefined {
  const report = reportOf(backup);
  if (report === undefined) return undefined;
  const shown = keyspace.status?.restorable;
  const last = shown?.gaplessFrom === undefined ? undefined : shown;
  if (report.state === 'unreachable') return { finding: NOT_REPORTED, period: last };
  // A process that does not run prunes nothing, so the last known period still holds.
  if (report.state !== 'following') return { finding: last ? STALE : AWAITING, period: last };
  const saved = report.keyspaces.find(({ name }) => name === storedNameOf(keyspace));
  const isCurrent = saved !== undefined && !isBehind(saved) && !isSuspended(backup);
  if (saved !== undefined && !report.hasPeriods) {
    return { finding: isCurrent ? NOT_REPORTED : STALE };
  }
  if (saved?.period) {
    return { finding: isCurrent ? CONTINUOUS : STALE, period: toPeriod(saved.period) };
  }
  // The backups of a keyspace that is gone expire with the window.
  const period = last && startingAt(last, now - windowMsOf(backup));
  return { finding: period ? STALE : AWAITING, period };
}

function ofSchedule(backup: MatrixKVBackup, { keyspace }: CoverageInput): BackedUp {
  const { lastBackup, restorable } = backup.status ?? {};
  if (restorable === undefined || lastBackup === undefined) return { finding: AWAITING };
  const { incomplete, missingKeyspaces: names, missingKeyspaceCount: count } = lastBackup;
  const isLacking = incomplete && mayBeAmong(storedNameOf(keyspace), { names, count });
  const isOfCluster = keyspaceNameOf(backup) === undefined;
  const since = isOfCluster ? existsSince(keyspace) : 0;
  const shown = keyspace.status?.restorable;
  const last = shown?.gaplessFrom === undefined ? shown : undefined;
  if (isLacking) {
    // A prune keeps the last backup that holds the keyspace.
    const from = Math.min(timeOf(restorable.from), timeOf(last?.until));
    return { finding: INCOMPLETE, period: last && startingAt(last, from) };
  }
  if (timeOf(restorable.until) < since) return { finding: AWAITING };
  const isAbsent = isOfCluster && ABSENT.has(conditionOf(keyspace, 'Ready')?.reason);
  if (isAbsent && timeOf(restorable.until) > timeOf(shown?.until)) {
    return { finding: INCOMPLETE, period: last && startingAt(last, timeOf(restorable.from)) };
  }
  // The older backups of the cluster may predate the keyspace.
  const first = last === undefined ? restorable.until : last.from;
  const period =
    timeOf(restorable.from) >= since ? restorable : startingAt(restorable, timeOf(first));
  const isStale = isSuspended(backup) || conditionOf(backup, 'Stale')?.status === 'True';
  return { finding: isStale ? STALE : SCHEDULED, period };
}

/** The earliest time at which the keyspace is known to have existed. */
function existsSince(keyspace: MatrixKVKeyspace): number {
  const ready = conditionOf(keyspace, 'Ready');
  const from = keyspace.status?.restorable?.from;
  return Math.min(
    isProvided(ready) ? timeOf(ready?.lastTransitionTime) : Infinity,
    from === undefined ? Infinity : timeOf(from),
  );
}

function isDamaged(backup: MatrixKVBackup, name: string): boolean {
  const {
    damage,
    damagedKeyspaces: names,
    damagedKeyspaceCount: count,
  } = backup.status?.lastVerification ?? {};
  return damage !== undefined && verifyEveryMsOf(backup) > 0 && mayBeAmong(name, { names, count });
}

/** A status names only the first keyspaces. Without their number, any may be affected. */
function mayBeAmong(
  name: string,
  {
    names = [],
    count = Infinity,
  }: { readonly names: readonly string[] | undefined; readonly count: number | undefined },
): boolean {
  return names.includes(name) || count > names.length;
}

function unionOf(periods: readonly Period[]): Period | undefined {
  const [oldest] = periods.toSorted((a, b) => timeOf(a.from) - timeOf(b.from));
  const [newest] = periods.toSorted((a, b) => timeOf(b.until) - timeOf(a.until));
  return oldest && newest && { ...newest, from: oldest.from };
}
