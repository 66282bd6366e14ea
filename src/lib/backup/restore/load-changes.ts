// Loads a keyspace as it was at a revision after its backup.

import type { KeyspaceLease } from '../../api/keyspace/keyspace-service.ts';
import { assert } from '../../kernel/assert.ts';
import { MatrixError } from '../../kernel/errors.ts';
import type { Advance, BackupContext } from '../context.ts';
import type { KeyspaceSummary, Manifest } from '../format/manifest.ts';
import { lineageOfBase } from '../timeline/lineage.ts';
import { configAt, type Moment } from '../timeline/moment.ts';
import { Replay, type ReplayOptions } from '../timeline/replay.ts';
import {
  checkCounts,
  type Import,
  type ImportContext,
  load,
  loadedSoFar,
} from './keyspace-import.ts';

/** A placeholder. No lease expires before the keyspace opens, and the real TTLs are set first. */
const PROVISIONAL_TTL_SECONDS = 60;

type Context = ImportContext & Pick<ReplayOptions, 'seenBytesMax'> & { readonly advance: Advance };

export interface ImportAt extends Pick<Import, 'backup' | 'keyspace' | 'revision'> {
  /** Undefined if the backup already has the keys and the config of the moment. */
  readonly moment: Moment | undefined;
}

/** What to import for a moment that starts at this backup. Throws BackupError. */
export async function importAt(
  context: BackupContext,
  {
    manifest,
    keyspace: name,
    moment,
  }: {
    readonly manifest: Manifest;
    readonly keyspace: string;
    readonly moment?: Moment | undefined;
  },
): Promise<ImportAt> {
  const backup = manifest.summary;
  const keyspace = manifest.keyspaces.find((one) => one.name === name);
  if (keyspace === undefined) {
    const text = `Backup ${backup.name} has no keyspace ${name}. Omit --backup to take the newest backup that has it`;
    throw new MatrixError('NOT_FOUND', text);
  }
  const config = moment && (await configAt(context, moment));
  if (moment === undefined || (config === undefined && moment.revision === keyspace.revision)) {
    return { backup, keyspace, moment: undefined };
  }
  const { base, revision } = moment;
  assert(base.backup.name === backup.name, 'The changes must continue this backup');
  assert(revision >= keyspace.revision, 'A moment must not precede its backup');
  return { backup, keyspace: { ...keyspace, ...(config && { config }) }, revision, moment };
}

/** A dry run reads everything, and sends nothing. */
export async function loadChanges(
  context: Context & { readonly dryRun?: boolean },
  { job, moment }: { readonly job: Import; readonly moment: Moment },
): Promise<KeyspaceSummary> {
  const { revision, segments } = moment;
  const ends = [lineageOfBase(moment.base), moment.lineage] as const;
  const replay = new Replay({ ...context, base: job.keyspace, revision, segments, ends });
  const before = context.dryRun === true ? undefined : await loadedSoFar(context, job);
  // An interrupted restore of a cluster may have opened the keyspace already.
  const isSending = before?.isOpen === false;
  // Every replay has the same order, so if an earlier run loaded N keys, skip the first N.
  let skipped = isSending ? before.keys : Number.POSITIVE_INFINITY;
  for await (const batch of replay.batches()) {
    const keys = batch.slice(skipped);
    skipped = Math.max(0, skipped - batch.length);
    const ids = new Set(keys.map(({ lease }) => lease).filter((id) => id !== 0n));
    const leases = Array.from(
      ids,
      (id): KeyspaceLease => ({ id, ttlSeconds: PROVISIONAL_TTL_SECONDS }),
    );
    await load(context, { job, content: { leases, keys } });
  }
  const leases = await replay.leases();
  const summary = { name: job.keyspace.name, revision, ...replay.totals, leases: leases.length };
  if (isSending) {
    await load(context, { job, content: { leases, keys: [] } });
    await checkCounts(context, { job, expected: summary });
  }
  return summary;
}
