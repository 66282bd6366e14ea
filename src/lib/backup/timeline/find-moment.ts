// Turns the time or the revision of a point-in-time restore into a backup and the changes after it.

import { formatTime } from '../../kernel/clock.ts';
import { invalid, MatrixError } from '../../kernel/errors.ts';
import type { BackupContext } from '../context.ts';
import { type Base, basesOf, isFollowed } from '../format/base.ts';
import { listBackups } from '../list-backups.ts';
import { hasSeveralClusters } from '../retention/cluster-instances.ts';
import { haveDiverged, lineageOfBase } from './lineage.ts';
import { checkKey, type Moment, momentIn, type Point } from './moment.ts';
import { findPeriods, type Period } from './periods.ts';

const TIME_ADVICE =
  '. A recent time is covered a few seconds later, and --at-revision may reach into a gap';
const PERIODS_NAMED_MAX = 10;

export type WantedMoment = Point | 'latest';

export interface MomentQuery {
  readonly keyspace: string;
  readonly moment: Point;
  /** The backup to start from. By default the newest one before the moment. */
  readonly name?: string | undefined;
}

/** Fails with NOT_FOUND unless the moment is covered, and has only one state. */
export async function findMoment(context: BackupContext, query: MomentQuery): Promise<Moment> {
  const { keyspace, moment, name } = query;
  const { backups } = await listBackups(context);
  const bases = basesOf(backups).filter(
    (base) => base.name === keyspace && (name === undefined || base.backup.name === name),
  );
  const periods = await Array.fromAsync(findPeriods(context, bases));
  periods.sort((a, b) => a.last.at - b.last.at);
  const covering = periods.filter((period) => covers(period, moment));
  const origins = covering.flatMap((one) => one.bases).map(({ backup }) => backup);
  if (hasSeveralClusters(origins)) {
    const text = `${context.store.location} has changes of keyspace ${keyspace} from several clusters: choose the backup to start from with --backup`;
    throw invalid(text);
  }
  checkKey(context, origins);
  const found: Moment[] = [];
  for (const period of covering) found.push(await momentIn(context, period, moment));
  // Format 5 believed any clock, so it only fills in for format 7.
  const best = found.findLast(({ base }) => isFollowed(base)) ?? found.at(-1);
  if (best === undefined) throw notCovered(context, { ...query, periods });
  const rival = found.find((other) => contradicts(best, other, moment));
  if (rival !== undefined) throw ambiguous(query, [rival.base, best.base]);
  // The history after a rollback has used the revision again, even if no timeline has it.
  const isUndone = (base: Base): boolean =>
    base.historyId === best.base.historyId &&
    base.revision >= best.revision &&
    haveDiverged(best.lineage, lineageOfBase(base));
  if ('revision' in moment && bases.some((base) => base.at > best.base.at && isUndone(base))) {
    const text = `The saved revision ${best.revision} of keyspace ${keyspace} was undone by a rollback of the cluster, which then used that revision again. To restore the undone state, pass --backup ${best.base.backup.name}`;
    throw new MatrixError('NOT_FOUND', text);
  }
  return best;
}

function covers({ first, last }: Period, point: Point): boolean {
  if ('at' in point) return first.at <= point.at && point.at <= last.at;
  return first.revision <= point.revision && point.revision <= last.revision;
}

function contradicts(a: Moment, b: Moment, point: Point): boolean {
  if (a.base.historyId !== b.base.historyId || haveDiverged(a.lineage, b.lineage)) return true;
  if (!('at' in point) || !isFollowed(a.base) || !isFollowed(b.base)) return false;
  // Different schedules take their marks at different instants, so they may differ a little.
  if (a.base.backup.schedule !== b.base.backup.schedule) return false;
  return a.revision !== b.revision || a.configTag !== b.configTag;
}

function ambiguous({ keyspace, moment }: MomentQuery, [a, b]: readonly [Base, Base]): MatrixError {
  const cause = 'at' in moment ? 'a clock was set back' : 'it was rolled back or created again';
  const text = `Keyspace ${keyspace} had two states at ${describe(moment)}, because ${cause}. Choose one with --backup ${a.backup.name} or --backup ${b.backup.name}`;
  return new MatrixError('NOT_FOUND', text);
}

function notCovered(
  { store }: BackupContext,
  { keyspace, moment, name, periods }: MomentQuery & { readonly periods: readonly Period[] },
): MatrixError {
  const subject = `keyspace ${keyspace}${name === undefined ? '' : ` after backup ${name}`}`;
  if (periods.length === 0) {
    const text = `${store.location} has no changes of ${subject}: check the name with \`mkv backup list\`. Only \`mkv backup follow\` saves changes`;
    return new MatrixError('NOT_FOUND', text);
  }
  const named = periods
    .slice(-PERIODS_NAMED_MAX)
    .map(
      ({ first, last }) =>
        `${formatTime(first.at)} to ${formatTime(last.at)} (revisions ${first.revision} to ${last.revision})`,
    );
  const more = periods.length > named.length ? ', and earlier ones: see `mkv backup list`' : '';
  const text = `The changes of ${subject} do not cover ${describe(moment)}. The covered periods are ${named.join(', ')}${more}${'at' in moment ? TIME_ADVICE : ''}`;
  return new MatrixError('NOT_FOUND', text);
}

function describe(point: Point): string {
  return 'at' in point ? formatTime(point.at) : `revision ${point.revision}`;
}
