// The part of a complete restore that concerns keyspaces.

import { MatrixError } from '../../kernel/errors.ts';
import type { Advance } from '../context.ts';
import type { Manifest } from '../format/manifest.ts';
import { forEachConcurrently } from '../tasks/task-group.ts';
import {
  conflictOf,
  createKeyspace,
  type Import,
  type ImportContext,
  listExisting,
  loadKeyspace,
  openKeyspace,
  sourceOf,
} from './keyspace-import.ts';
import { type ImportAt, loadChanges } from './load-changes.ts';

/** The number of keyspaces that load concurrently. Each holds one chunk in memory. */
const TASKS_MAX = 4;

interface Job extends ImportContext {
  readonly manifest: Manifest;
  readonly imports: readonly ImportAt[];
}

/** Fails with PRECONDITION_FAILED unless the cluster can take the backup. */
export async function checkKeyspaces(
  job: Job,
  { isResumed }: { readonly isResumed: boolean },
): Promise<void> {
  const imports = importsOf(job);
  if (isResumed && imports.length === 0) return;
  for (const existing of await listExisting(job)) {
    const own = imports.find(({ name }) => name === existing.name);
    const conflict = own && conflictOf(own, existing);
    if (conflict !== undefined) throw new MatrixError('PRECONDITION_FAILED', conflict);
    // `RestoreStatus` covers only the native keys, so it misses a keyspace that has keys.
    if (isResumed || existing.keys === 0 || existing.phase === 'deleting') continue;
    if (imports.some((one) => sourceOf(one) === existing.source)) continue;
    const text = `The cluster has already been written to: keyspace ${existing.name} has keys. Restore into a new cluster, or copy data into this one with --prefix or --keyspace`;
    throw new MatrixError('PRECONDITION_FAILED', text);
  }
}

/** Creates the keyspaces one at a time, because each creation may split the same shard. */
export async function createKeyspaces(job: Job): Promise<void> {
  for (const one of importsOf(job)) await createKeyspace(job, one);
}

/** Returns the number of the manifest's chunks that it loaded. */
export async function loadKeyspaces(job: Job, advance: Advance): Promise<number> {
  let loadedChunks = 0;
  const tasks = { items: importsOf(job), tasksMax: TASKS_MAX, signal: job.signal };
  await forEachConcurrently(tasks, async (one, signal) => {
    const context = { ...job, signal, advance };
    if (one.moment !== undefined) await loadChanges(context, { job: one, moment: one.moment });
    else {
      const count = await loadKeyspace(context, one);
      if (one.backup === job.manifest.summary) loadedChunks += count;
    }
  });
  return loadedChunks;
}

export async function openKeyspaces(job: Job): Promise<void> {
  for (const one of importsOf(job)) await openKeyspace(job, one);
}

function importsOf({ imports }: Job): readonly (Import & ImportAt)[] {
  return imports.map((one) => ({ ...one, name: one.keyspace.name }));
}
