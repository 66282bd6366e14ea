// Chooses the state that each keyspace gets in the restore of a whole cluster.

import { formatTime } from '../../kernel/clock.ts';
import { hasCode, MatrixError } from '../../kernel/errors.ts';
import { BackupError } from '../backup-error.ts';
import { notify } from '../context.ts';
import type { Manifest } from '../format/manifest.ts';
import { type BackupList, listBackups } from '../list-backups.ts';
import { readManifest } from '../location/manifests.ts';
import { readSegments } from '../location/segments.ts';
import { findDeletion, listFollowedKeyspaces } from '../location/timelines.ts';
import { mayBeSameCluster } from '../retention/cluster-instances.ts';
import { forEachConcurrently } from '../tasks/task-group.ts';
import { checkNothingLater, type Found, findLatest } from '../timeline/find-latest.ts';
import { findMoment } from '../timeline/find-moment.ts';
import { type ImportContext, listExisting } from './keyspace-import.ts';
import { type ImportAt, importAt } from './load-changes.ts';
import { type Choice, choiceIn } from './restore-source.ts';

const SEARCHES_MAX = 4;

interface Job extends ImportContext {
  /** The backup that the user has named, whose keyspaces are then taken as they are. */
  readonly name?: string | undefined;
  /** Updates the keyspaces of a named backup too. */
  readonly isLatest?: boolean;
  readonly manifest: Manifest;
}

/** In the order of their names. A resumed restore keeps the choices that it has made. */
export async function chooseKeyspaces(
  job: Job,
  { isResumed }: { readonly isResumed: boolean },
): Promise<ImportAt[]> {
  const { summary, keyspaces } = job.manifest;
  const begun = isResumed ? await findBegun(job) : new Map<string, Choice>();
  const listing = job.name === undefined || job.isLatest ? await listBackups(job) : undefined;
  const manifestOf = manifestReader(job);
  const elsewhere = new Set(listing && (await keyspacesElsewhere(job, listing, manifestOf)));
  const items = new Set([...keyspaces.map(({ name }) => name), ...elsewhere, ...begun.keys()]);
  const imports: ImportAt[] = [];
  await forEachConcurrently(
    { items, tasksMax: SEARCHES_MAX, signal: job.signal },
    async (keyspace) => {
      const choice = begun.get(keyspace);
      let found: Found | undefined = { name: summary.name, moment: undefined };
      if (choice !== undefined) found = await findChoice(job, keyspace, choice);
      else if (listing && elsewhere.has(keyspace)) found = await findNewer(job, keyspace, listing);
      if (found === undefined) return;
      const manifest = await manifestOf(found.name);
      // A restore that has begun cannot choose again, so damage must show now.
      if (!isResumed) for await (const _ of readSegments(job, found.moment?.segments ?? []));
      imports.push(await importAt(job, { manifest, keyspace, moment: found.moment }));
    },
  ).catch((error: unknown) => {
    if (!(error instanceof BackupError || hasCode(error, 'INVALID_ARGUMENT'))) throw error;
    const { code, text } = MatrixError.from(error);
    const advice = `${text}. Restore the cluster with only --backup ${summary.name}, and then update each keyspace with --keyspace NAME --replace`;
    throw error instanceof BackupError
      ? new BackupError(advice, error)
      : new MatrixError(code, advice);
  });
  return imports.sort((a, b) => (a.keyspace.name < b.keyspace.name ? -1 : 1));
}

type ManifestReader = (name: string) => Promise<Manifest>;

/** Reads each manifest once, because all keyspaces of a cluster may need the same one. */
function manifestReader(job: Job): ManifestReader {
  const manifests = new Map([[job.manifest.summary.name, Promise.resolve(job.manifest)]]);
  return (name) => {
    const manifest = manifests.get(name) ?? readManifest(job, name);
    manifests.set(name, manifest);
    return manifest;
  };
}

/** The keyspaces of which the location may have another state than the cluster's backup. */
async function keyspacesElsewhere(
  job: Job,
  { backups }: BackupList,
  manifestOf: ManifestReader,
): Promise<string[]> {
  const { summary } = job.manifest;
  const newest = backups.findLast((one) => !one.onlyKeyspaces && mayBeSameCluster(one, summary));
  const later = newest && newest.name > summary.name ? await manifestOf(newest.name) : undefined;
  return [
    ...(later ? [...job.manifest.keyspaces, ...later.keyspaces].map(({ name }) => name) : []),
    ...backups.flatMap(({ onlyKeyspaces = [] }) => onlyKeyspaces.map(({ name }) => name)),
    ...(await listFollowedKeyspaces(job)),
    ...(summary.missingKeyspaces ?? []),
  ];
}

async function findBegun(job: Job): Promise<Map<string, Choice>> {
  const begun = new Map<string, Choice>();
  for (const { name, source } of await listExisting(job)) {
    const choice = choiceIn(source, undefined);
    if (choice !== undefined && source.startsWith(`keyspace ${name} `)) begun.set(name, choice);
  }
  return begun;
}

async function findChoice(job: Job, keyspace: string, { name, revision }: Choice): Promise<Found> {
  if (revision === undefined) return { name, moment: undefined };
  return { name, moment: await findMoment(job, { keyspace, name, moment: { revision } }) };
}

/** Undefined if the keyspace has no backup, or was deleted and is not in the cluster's. */
async function findNewer(
  job: Job,
  keyspace: string,
  listing: BackupList,
): Promise<Found | undefined> {
  const { summary, keyspaces } = job.manifest;
  const existed =
    keyspaces.some(({ name }) => name === keyspace) || summary.missingKeyspaces?.includes(keyspace);
  const latest = await findLatest(job, { keyspace, listing, cluster: summary }).catch(
    (error: unknown) => {
      if (hasCode(error, 'NOT_FOUND') && !(error instanceof BackupError)) return undefined;
      throw error;
    },
  );
  if (latest?.at === undefined) {
    await checkNothingLater(job, { keyspace, listing, after: summary.takenAt });
    return undefined;
  }
  if (!existed) {
    if (latest.at < summary.takenAt) return undefined;
    if (latest.moment && (await findDeletion(job, latest.moment.base)) !== undefined) {
      notify(
        job,
        `Leaving out keyspace ${keyspace}, which was deleted after ${formatTime(latest.at)}`,
      );
      return undefined;
    }
  }
  if (latest.name !== summary.name) {
    const changes = latest.moment === undefined ? '' : ' and its changes';
    const text = `Taking keyspace ${keyspace} as of ${formatTime(latest.at)}, from backup ${latest.name}${changes}`;
    notify(job, text);
  }
  return latest;
}
