// The steps that bring one keyspace of a backup into a cluster. Each may be repeated. The chunks
// are loaded in order, so the numbers of leases and keys show where an interrupted restore resumes.

import { loadBatchesOf } from '../../api/keyspace/batches.ts';
import {
  KEYSPACE_LOAD_BYTES_MAX,
  KEYSPACE_LOAD_ITEMS_MAX,
  type KeyspaceContent,
  type KeyspaceInheritance,
  type KeyspaceService,
  type KeyspaceStatus,
} from '../../api/keyspace/keyspace-service.ts';
import { describeOversized, raisedLimitsOf } from '../../api/keyspace/request-limits.ts';
import { aboveLostRevisions, revisionFloorAt, versionFloorAt } from '../../api/kv/version-floor.ts';
import { assert } from '../../kernel/assert.ts';
import { EMPTY } from '../../kernel/bytes.ts';
import { hasCode, MatrixError } from '../../kernel/errors.ts';
import { type Advance, type BackupContext, notify } from '../context.ts';
import { type BackupSummary, entriesOf } from '../format/manifest.ts';
import type { BackupKeyspace } from '../format/manifest-body.ts';
import { readKeyspaceChunk } from '../location/chunks.ts';
import { CALL_TIMEOUT_MS, callWithRetries } from '../tasks/retried-call.ts';
import { formatSource } from './restore-source.ts';

export interface ImportContext extends BackupContext {
  readonly keyspaces: KeyspaceService;
}

export interface Import {
  readonly backup: BackupSummary;
  readonly keyspace: BackupKeyspace;
  /** The keyspace's name in the cluster. */
  readonly name: string;
  /** The revision to restore, if it is after that of the backup. */
  readonly revision?: number | undefined;
  readonly restoreId?: string | undefined;
  /** The keyspace is open, and serves its old content until `openKeyspace`. */
  readonly isReplacement?: boolean;
}

interface Counts {
  readonly keys: number;
  readonly leases: number;
}

export function findExisting(
  context: ImportContext,
  name: string,
): Promise<KeyspaceStatus | undefined> {
  return callWithRetries(context, {
    action: `restore keyspace ${name}`,
    call: (call) => context.keyspaces.status(name, call),
    patienceMs: CALL_TIMEOUT_MS,
  }).catch((error: unknown) => {
    if (hasCode(error, 'NOT_FOUND')) return undefined;
    throw error;
  });
}

export function listExisting(context: ImportContext): Promise<readonly KeyspaceStatus[]> {
  return callWithRetries(context, {
    action: 'list the keyspaces',
    call: (call) => context.keyspaces.list(call),
  });
}

export function sourceOf(job: Import): string {
  return formatSource({ ...job, keyspace: job.keyspace.name });
}

/**
 * Why the keyspace of the same name is in the way, or undefined if this import created it. Throws
 * if it is in the way only until its deletion ends.
 */
export function conflictOf(job: Import, existing: KeyspaceStatus): string | undefined {
  const { name, phase, source } = existing;
  if (phase === 'deleting')
    throw new MatrixError(
      'UNAVAILABLE',
      `Keyspace ${name} is still being deleted: try again shortly`,
    );
  if (source === sourceOf(job)) return undefined;
  const origin = source === '' ? '' : `, from ${source}`;
  const replace =
    phase === 'open' ? `, replace it with --keyspace ${job.keyspace.name} --replace` : '';
  const remedy = `Restore beside it with --keyspace ${job.keyspace.name} --as NEW${replace}`;
  return `The cluster already has a keyspace ${name}${origin}. ${remedy}, or delete it with \`mkv keyspace ${phase === 'open' ? 'delete' : 'discard'} ${name}\``;
}

/** No client sees the content until `openKeyspace`. A replacement keeps the live settings. */
export async function createKeyspace(context: ImportContext, job: Import): Promise<KeyspaceStatus> {
  const { name, keyspace, backup, revision: restored = keyspace.revision } = job;
  const { quotaBytes, retentionMs } = keyspace.config;
  const settings = job.isReplacement
    ? { replace: true }
    : { quotaBytes, retentionMs, ...raisedLimitsOf(keyspace.config) };
  const now = context.clock.wallNow();
  // With a wrong clock, the floor of the backup's time is still far above any lost revision.
  const isPlausible = now >= backup.takenAt && Number.isSafeInteger(versionFloorAt(now));
  const floor = revisionFloorAt(isPlausible ? now : backup.takenAt);
  const atBackup = revisionFloorAt(backup.takenAt);
  // A revision that was ahead of the floor stays ahead, or else two restores would pick the same.
  const elapsed = restored > atBackup ? floor - atBackup : 0;
  const revision = aboveLostRevisions({ revision: restored + elapsed, floor });
  assert(revision > restored, 'A restored keyspace must not use a revision again');
  const from = { source: sourceOf(job), revision };
  const request = { name, ...settings, ...inheritanceOf(job), from };
  const status = await callWithRetries(context, {
    action: `${job.isReplacement ? 'replace' : 'create'} keyspace ${name}`,
    call: (call) => context.keyspaces.create(request, call),
  });
  if (keyspace.config.clientAuthorities && !status.auth?.clientAuthorities.length) {
    const remedy = `\`mkv keyspace set ${name} --client-ca FILE\``;
    notify(context, `Keyspace ${name} does not get the backup's client authorities: see ${remedy}`);
  }
  if (request.owner && (keyspace.config.users ?? request.clientAuthorities)) {
    const remedy = `Without the operator, run \`mkv keyspace set ${name} --disown\``;
    notify(
      context,
      `Keyspace ${name} rejects its logins until its MatrixKVKeyspace has it again. ${remedy}`,
    );
  }
  if (request.readOnly) {
    const remedy = `\`mkv keyspace set ${name} --no-read-only\` allows writes`;
    notify(context, `Keyspace ${name} is read-only, as in the backup: ${remedy}`);
  }
  return status;
}

/**
 * A copy under another name inherits nothing: the original's certificates would be valid in it even
 * after the original has removed their authority. A replacement keeps the live authorities.
 */
function inheritanceOf({ name, keyspace, restoreId, isReplacement }: Import): KeyspaceInheritance {
  if (name !== keyspace.name) return {};
  const { clientAuthorities, readOnly, owner } = keyspace.config;
  // This restore counts only once it has finished here.
  const restores = keyspace.config.restores?.filter((id) => id !== restoreId);
  return {
    ...(restores && { restores }),
    ...(clientAuthorities && !isReplacement && { clientAuthorities }),
    ...(readOnly && !isReplacement && { readOnly }),
    ...(owner && !isReplacement && { owner }),
  };
}

/** Loads what is missing, and checks the counts. Returns the number of chunks that it loaded. */
export async function loadKeyspace(
  context: ImportContext & { readonly advance: Advance },
  job: Import,
): Promise<number> {
  const { chunks, leaseChunks } = job.keyspace;
  const before = await loadedSoFar(context, job);
  let loadedChunks = 0;
  for (const [part, list] of [
    ['leases', leaseChunks],
    ['keys', chunks],
  ] as const) {
    let count = 0;
    for (const chunk of list) {
      count += chunk.keys;
      if (!before.isOpen && count > before[part]) {
        await load(context, { job, content: await readKeyspaceChunk(context, { chunk, part }) });
        loadedChunks += 1;
      }
      context.advance({ sizeBytes: chunk.sizeBytes, keys: part === 'keys' ? chunk.keys : 0 });
    }
  }
  const expected = { keys: entriesOf(chunks), leases: entriesOf(leaseChunks) };
  await checkCounts(context, { job, expected });
  return loadedChunks;
}

export async function checkCounts(
  context: ImportContext,
  { job, expected }: { readonly job: Import; readonly expected: Counts },
): Promise<void> {
  const { keys, leases, isOpen, oversized } = await loadedSoFar(context, job);
  if (oversized !== undefined) notify(context, oversized);
  // Clients may have changed an open keyspace.
  if (isOpen || (keys === expected.keys && leases === expected.leases)) return;
  const state = job.isReplacement
    ? 'It still serves its old content'
    : `It stays closed to clients: delete it with \`mkv keyspace discard ${job.name}\``;
  const text = `Keyspace ${job.name} has loaded ${keys} keys and ${leases} leases, but the backup has ${expected.keys} and ${expected.leases}. ${state}`;
  throw new MatrixError('INTERNAL', text);
}

export function openKeyspace(context: ImportContext, job: Import): Promise<void> {
  const { users = EMPTY } = job.keyspace.config;
  return callWithRetries(context, {
    action: `open keyspace ${job.name}`,
    call: (call) => context.keyspaces.open({ name: job.name, source: sourceOf(job), users }, call),
  });
}

export async function loadedSoFar(
  context: ImportContext,
  job: Import,
): Promise<Counts & { readonly isOpen: boolean; readonly oversized?: string | undefined }> {
  const status = await callWithRetries(context, {
    action: `count the keys of keyspace ${job.name}`,
    call: (call) => context.keyspaces.status(job.name, call),
  });
  const { phase, keys, leases, replacement } = status;
  if (job.isReplacement !== true) {
    return { keys, leases, isOpen: phase === 'open', oversized: describeOversized(status) };
  }
  if (replacement?.source === sourceOf(job)) return { ...replacement, isOpen: false };
  const text = `Another command has finished, discarded or taken over the replacement of keyspace ${job.name}`;
  throw new MatrixError('PRECONDITION_FAILED', text);
}

export async function load(
  context: ImportContext,
  { job, content }: { readonly job: Import; readonly content: KeyspaceContent },
): Promise<void> {
  const limits = { itemsMax: KEYSPACE_LOAD_ITEMS_MAX, bytesMax: KEYSPACE_LOAD_BYTES_MAX };
  for (const batch of loadBatchesOf(content, limits)) {
    const request = { name: job.name, source: sourceOf(job), ...batch };
    await callWithRetries(context, {
      action: `load keyspace ${job.name}`,
      call: (call) => context.keyspaces.load(request, call),
    });
  }
}
