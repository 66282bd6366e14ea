// Finds the newest state of a keyspace that a location holds, in a backup or in the changes after
// one. It fails instead of choosing a state that may be older than another.

import { must } from '../../kernel/assert.ts';
import { formatTime } from '../../kernel/clock.ts';
import { hasCode, invalid } from '../../kernel/errors.ts';
import { BackupError, withAdvice } from '../backup-error.ts';
import type { BackupContext } from '../context.ts';
import { defaultBackupName, type Wanted } from '../default-backup.ts';
import { type Base, basesOf, followedBasesOf, isFollowed } from '../format/base.ts';
import type { BackupSummary } from '../format/manifest.ts';
import { timelinePrefix, timeOfBackup } from '../format/object-names.ts';
import type { BackupList } from '../list-backups.ts';
import { readManifest } from '../location/manifests.ts';
import { listSegments } from '../location/segments.ts';
import { listTimelines } from '../location/timelines.ts';
import { mayBeSameCluster } from '../retention/cluster-instances.ts';
import { findLostBackup } from './lost-backups.ts';
import { checkKey, type Moment, momentIn } from './moment.ts';
import { chainFrom, periodsOf } from './periods.ts';

export interface LatestQuery extends Pick<Wanted, 'preferredClusterId'> {
  readonly listing: BackupList;
  /** Considers only the backups of this cluster. */
  readonly cluster?: BackupSummary;
  readonly keyspace: string;
  /** The backup to start from. */
  readonly name?: string | undefined;
}

export interface Found {
  /** The backup to start from. */
  readonly name: string;
  /** Undefined if no segment continues the backup. */
  readonly moment: Moment | undefined;
}

interface Latest extends Found {
  /** When the keyspace had that state. Undefined if the backup is unreadable. */
  readonly at: number | undefined;
  /** Whether a continuous backup has saved the keyspace, or the changes after the named backup. */
  readonly isFollowed: boolean;
}

interface Candidate extends Found {
  readonly isFollowed: boolean;
  readonly revision: number;
  readonly at: number;
  /** Why that state cannot be restored. */
  readonly damage?: BackupError;
}

export async function findLatest(context: BackupContext, query: LatestQuery): Promise<Latest> {
  const { keyspace, listing } = query;
  const name = query.name ?? (await newestBackupName(context, query));
  const chosen = listing.backups.find((backup) => backup.name === name);
  // Opening the backup reports why it is not listed.
  if (chosen === undefined) return { name, moment: undefined, at: undefined, isFollowed: true };
  checkKey(context, [chosen]);
  const backups =
    query.name === undefined ? newestOfEachKind(listing.backups, { keyspace, chosen }) : [chosen];
  const candidates: Candidate[] = [];
  for (const backup of backups) candidates.push(await endOf(context, { backup, keyspace }));
  candidates.sort((a, b) => a.revision - b.revision || a.at - b.at);
  const latest = must(candidates.at(-1), 'A backup must have been chosen');
  if (latest.damage !== undefined) throw latest.damage;
  if (query.name === undefined) await checkNothingLater(context, { ...query, after: latest.at });
  const later = candidates.find(({ at }) => at > latest.at);
  if (later === undefined)
    return { ...latest, isFollowed: candidates.some((one) => one.isFollowed) };
  const [a, b] = [latest, later].map(
    (one) =>
      `--backup ${one.name}${one.moment ? ' --at latest' : ''} (revision ${one.revision} at ${formatTime(one.at)})`,
  );
  throw invalid(
    `The newest state of keyspace ${keyspace} is not the one with the highest revision, so the cluster may have been rolled back. Pass ${a} or ${b}`,
  );
}

/** An unreadable backup is often another keyspace's, so it is chosen only if there is no other. */
function newestBackupName(context: BackupContext, query: LatestQuery): Promise<string> {
  const { listing, cluster } = query;
  const backups = listing.backups.filter((one) => !cluster || mayBeSameCluster(one, cluster));
  return defaultBackupName(context, { ...query, listing: { backups, unreadable: [] } }).catch(
    (error: unknown) => {
      const unreadable = listing.unreadable.at(-1);
      if (unreadable === undefined || !hasCode(error, 'NOT_FOUND')) throw error;
      return unreadable.name;
    },
  );
}

/** Throws BackupError if the keyspace may have a later state in a lost or unreadable backup. */
export async function checkNothingLater(
  context: BackupContext,
  { keyspace, listing, after }: LatestQuery & { readonly after: number },
): Promise<void> {
  const advice = withAdvice(
    'Choose an earlier state with --at, or with --backup and, for its changes, --at latest',
  );
  const timelines = await listTimelines(context, keyspace);
  const loss = await findLostBackup(context, { timelines, backups: listing.backups, after });
  const unreadable = listing.unreadable.findLast(({ name }) => timeOfBackup(name) > after);
  const error = loss ?? unreadable?.error;
  if (error !== undefined) advice(error);
}

/** The newest backup of each continuous backup, and the newest others that may reach further. */
function newestOfEachKind(
  listed: readonly BackupSummary[],
  { keyspace, chosen }: { readonly keyspace: string; readonly chosen: BackupSummary },
): BackupSummary[] {
  const backups = listed.filter((backup) => mayBeSameCluster(backup, chosen));
  const isWanted = ({ name }: Base): boolean => name === keyspace;
  const followed = followedBasesOf(backups).filter(isWanted);
  const bySchedule = new Map(followed.map(({ backup }) => [backup.schedule, backup]));
  // Segments of format 5 may continue any backup of the keyspace.
  const single = backups.findLast((one) => !one.continuous && basesOf([one]).some(isWanted));
  const others = [chosen, single ?? chosen].filter(({ continuous }) => continuous === undefined);
  return [...bySchedule.values(), ...new Set(others)];
}

async function endOf(
  context: BackupContext,
  { backup, keyspace }: { readonly backup: BackupSummary; readonly keyspace: string },
): Promise<Candidate> {
  const { name } = backup;
  const base = basesOf([backup]).find((one) => one.name === keyspace);
  if (base === undefined) {
    const { keyspaces } = await readManifest(context, name);
    const { revision = 0 } = keyspaces.find((one) => one.name === keyspace) ?? {};
    return { name, moment: undefined, isFollowed: false, revision, at: backup.takenAt };
  }
  const segments = await listSegments(context, base);
  const chain = chainFrom(base, segments);
  const period = must([...periodsOf(chain, [base])].at(-1), 'A chain must have a period');
  const { revision, at } = period.last;
  // A lost segment or manifest must not turn the latest moment into an earlier one.
  if (chain.beyond !== undefined) {
    const text = `The changes of keyspace ${keyspace} after revision ${revision} are missing until ${formatTime(chain.beyond.firstAt)}, so the later ones are unusable. Restore the earlier ones with --at-revision ${revision}`;
    const damage = new BackupError(text, { reason: 'missing', object: timelinePrefix(base) });
    const { to, lastAt } = segments.at(-1) ?? chain.beyond;
    return {
      name,
      moment: undefined,
      isFollowed: true,
      revision: to.revision - 1,
      at: lastAt,
      damage,
    };
  }
  const isContinued = chain.segments.length > 0;
  const moment = isContinued ? await momentIn(context, period, { revision }) : undefined;
  return { name, moment, isFollowed: isContinued || isFollowed(base), revision, at };
}
