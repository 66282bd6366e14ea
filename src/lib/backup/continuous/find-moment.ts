// Turns the time or the revision of a point-in-time restore into a backup and the changes after it.

import { comparePositions, positionAfter } from '../../api/keyspace/change-service.ts';
import { must } from '../../kernel/assert.ts';
import { formatTime } from '../../kernel/clock.ts';
import { invalid, MatrixError } from '../../kernel/errors.ts';
import { BackupError } from '../backup-error.ts';
import type { BackupContext } from '../context.ts';
import { keyMismatch } from '../format/manifest.ts';
import { historyPrefix } from '../format/object-names.ts';
import { listBackups } from '../list-backups.ts';
import { readSegment, type StoredSegment } from '../location/segments.ts';
import { hasSeveralClusters } from '../retention/cluster-instances.ts';
import { type Base, basesOf, findPeriods, type Period } from './periods.ts';

const TIME_ADVICE =
  '. A recent time is covered a few seconds later, and --at-revision may reach into a gap';
const PERIODS_NAMED_MAX = 10;

export type WantedMoment = { readonly at: number } | { readonly revision: number } | 'latest';

export interface MomentQuery {
  readonly keyspace: string;
  readonly moment: WantedMoment;
  /** The backup to start from. By default the newest one before the moment. */
  readonly name?: string | undefined;
}

export interface Moment {
  readonly base: Base;
  readonly revision: number;
  /** When the keyspace had that revision. Unknown if the revision was asked for. */
  readonly at: number | undefined;
  /** The changes from the base up to the revision. The segments' starts and ends both ascend. */
  readonly segments: readonly StoredSegment[];
}

/** Fails with NOT_FOUND unless the moment is covered. */
export async function findMoment(context: BackupContext, query: MomentQuery): Promise<Moment> {
  const { keyspace, moment, name } = query;
  const { backups } = await listBackups(context);
  const bases = basesOf(backups).filter(
    (base) => base.name === keyspace && (name === undefined || base.backup.name === name),
  );
  const periods: Period[] = [];
  for await (const period of findPeriods(context, bases)) periods.push(period);
  periods.sort((a, b) => a.last.at - b.last.at);
  const covering = periods.filter((period) => covers(period, moment));
  const period = covering.at(-1);
  if (period === undefined) throw notCovered(context, { ...query, periods });
  const usable = moment === 'latest' ? bases : covering.flatMap((one) => one.bases);
  const origins = usable.map(({ backup }) => backup);
  if (hasSeveralClusters(origins)) {
    const text = `${context.store.location} has changes of keyspace ${keyspace} from several clusters: choose the backup to start from with --backup`;
    throw invalid(text);
  }
  // Check the key first, because a wrong key would make a segment look corrupt.
  const mismatch = origins.map((backup) => keyMismatch(backup, context.key)).findLast(Boolean);
  if (mismatch !== undefined) throw mismatch;
  if (moment === 'latest') {
    const newest = must(bases.at(-1), 'A period must start at a backup');
    // The newest backup is ahead of all saved changes, so it is the latest moment.
    if (newest.revision > period.last.revision)
      return { base: newest, revision: newest.revision, at: undefined, segments: [] };
    checkComplete(period);
  }
  const { revision, at } = await resolve(context, { period, moment });
  const base = period.bases.findLast((one) => one.revision <= revision);
  const found = { base: must(base, 'A period must start at a backup'), revision, at };
  return { ...found, segments: segmentsBetween(period.chain.segments, found) };
}

/** A lost segment or manifest must not turn the latest moment into an earlier one. */
function checkComplete({ keyspace, last, chain: { beyond } }: Period): void {
  if (beyond === undefined) return;
  const text = `The changes of keyspace ${keyspace} after revision ${last.revision} are missing until ${formatTime(beyond.firstAt)}, so the later ones are unusable. Restore the earlier ones with --at-revision ${last.revision}`;
  throw new BackupError(text, { reason: 'missing', object: historyPrefix(beyond) });
}

/** Leaves out the segments that add no change. */
function segmentsBetween(
  chain: readonly StoredSegment[],
  { base, revision }: Pick<Moment, 'base' | 'revision'>,
): StoredSegment[] {
  const segments: StoredSegment[] = [];
  let end = positionAfter(base.revision);
  for (const segment of chain) {
    if (end.revision > revision) break;
    if (comparePositions(segment.to, end) <= 0) continue;
    segments.push(segment);
    end = segment.to;
  }
  return segments;
}

function covers({ first, last }: Period, moment: WantedMoment): boolean {
  if (moment === 'latest') return true;
  if ('at' in moment) return first.at <= moment.at && moment.at <= last.at;
  return first.revision <= moment.revision && moment.revision <= last.revision;
}

/** Resolves a time to the last mark at or before it, so that no later change is included. */
async function resolve(
  context: BackupContext,
  { period, moment }: { readonly period: Period; readonly moment: WantedMoment },
): Promise<Pick<Moment, 'revision' | 'at'>> {
  if (moment === 'latest') return { revision: period.last.revision, at: undefined };
  if ('revision' in moment) return { revision: moment.revision, at: undefined };
  const segment = period.chain.segments.find(
    ({ firstAt, lastAt }) => firstAt <= moment.at && moment.at <= lastAt,
  );
  const marks = segment === undefined ? [] : (await readSegment(context, segment)).marks;
  const earlier = [...period.bases, ...marks].filter(({ at }) => at <= moment.at);
  const newest = earlier.sort((a, b) => a.revision - b.revision || a.at - b.at).at(-1);
  const { revision, at } = must(newest, 'A period must start at a backup');
  return { revision, at };
}

function notCovered(
  { store }: BackupContext,
  { keyspace, moment, name, periods }: MomentQuery & { readonly periods: readonly Period[] },
): MatrixError {
  const subject = `keyspace ${keyspace}${name === undefined ? '' : ` after backup ${name}`}`;
  if (periods.length === 0 || moment === 'latest') {
    const text = `${store.location} has no changes of ${subject}: check the name with \`mkv backup list\`. Only \`mkv backup follow\` saves changes`;
    return new MatrixError('NOT_FOUND', text);
  }
  const wanted = 'at' in moment ? formatTime(moment.at) : `revision ${moment.revision}`;
  const named = periods
    .slice(-PERIODS_NAMED_MAX)
    .map(
      ({ first, last }) =>
        `${formatTime(first.at)} to ${formatTime(last.at)} (revisions ${first.revision} to ${last.revision})`,
    );
  const more = periods.length > named.length ? ', and earlier ones: see `mkv backup list`' : '';
  const text = `The changes of ${subject} do not cover ${wanted}. The covered periods are ${named.join(', ')}${more}${'at' in moment ? TIME_ADVICE : ''}`;
  return new MatrixError('NOT_FOUND', text);
}
