// Backs up some keyspaces and nothing else. It calls only routes of those keyspaces, so it needs no
// other permission, and no other shard.

import {
  type ChangeService,
  descendsFrom,
  type KeyspaceHead,
} from '../../api/keyspace/change-service.ts';
import type { KeyspaceService } from '../../api/keyspace/keyspace-service.ts';
import { EMPTY_POLICY } from '../../auth/policy.ts';
import { must } from '../../kernel/assert.ts';
import { notify, startProgress } from '../context.ts';
import { type BackupSummary, chunksOf } from '../format/manifest.ts';
import type { BackupKeyspace } from '../format/manifest-body.ts';
import type { Owner } from '../format/manifest-owner.ts';
import type { Scope } from '../format/manifest-scope.ts';
import { mayBeSameCluster } from '../retention/cluster-instances.ts';
import { noteRollback } from '../retention/undone-writes.ts';
import { throwIfCancelled } from '../tasks/cancellation.ts';
import { callWithRetries } from '../tasks/retried-call.ts';
import { forEachConcurrently } from '../tasks/task-group.ts';
import {
  type BackupOptions,
  type BackupResult,
  type LockedLocation,
  manifestOf,
  withLockedLocation,
} from './backup-steps.ts';
import {
  callKeyspace,
  copyKeyspace,
  KeyspaceChangedError,
  type KeyspaceCopy,
  KeyspaceReadError,
  readStatus,
  withRestarts,
} from './copy-keyspace.ts';
import { copyKeyspaces, KEYSPACES_MAX } from './copy-keyspaces.ts';

/** Short, because the snapshot has already waited for the cluster. */
const SURVEY_PATIENCE_MS = 2_000;

export interface KeyspaceBackupOptions extends BackupOptions {
  readonly keyspaces: KeyspaceService;
  readonly changes: ChangeService;
  /** At least one. */
  readonly names: readonly string[];
}

type Copy = KeyspaceCopy & Omit<KeyspaceBackupOptions, 'names'>;

interface Copied {
  readonly head: KeyspaceHead;
  readonly keyspace: BackupKeyspace;
}

/** Succeeds if at least one keyspace is readable. `missingKeyspaces` lists the others. */
export function createKeyspaceBackup(options: KeyspaceBackupOptions): Promise<BackupResult> {
  const names = [...new Set(options.names)].sort();
  return withLockedLocation(options, async (location) => {
    const copy = { ...options, ...location.upload, advance: startProgress(options, 0) };
    const copies = new Map<string, Copied>();
    const failures: KeyspaceReadError[] = [];
    const tasks = { items: names, tasksMax: KEYSPACES_MAX, signal: options.signal };
    await forEachConcurrently(tasks, async (name, signal) => {
      try {
        const copied = await withRestarts({ ...copy, signal }, (attempt) =>
          copyAtHead({ ...copy, ...attempt }, { name, location }),
        );
        copies.set(name, copied);
      } catch (error) {
        if (!(error instanceof KeyspaceReadError)) throw error;
        failures.push(error);
      }
    });
    if (failures.length === names.length) throw must(failures[0], 'A backup needs a keyspace');
    for (const { text } of failures) notify(options, `${text}. Continuing without it`);
    return await commitKeyspaces(location, {
      copied: names.flatMap((name) => copies.get(name) ?? []),
      missingKeyspaces: failures.length > 0 ? names.filter((name) => !copies.has(name)) : undefined,
    });
  });
}

/** The fallback without a cluster snapshot. Undefined if no keyspace is readable either. */
export async function copyWithoutNativeKeys(
  options: Omit<KeyspaceBackupOptions, 'names'>,
  location: LockedLocation,
): Promise<BackupResult | undefined> {
  const survey = await callWithRetries(options, {
    action: 'list the keyspaces',
    call: (call) => options.keyspaces.survey(call),
    patienceMs: SURVEY_PATIENCE_MS,
  }).catch(() => throwIfCancelled(options.signal));
  if (survey === undefined) return undefined;
  const copy = { ...options, ...location.upload, advance: startProgress(options, 0) };
  const copies = new Map<string, Copied>();
  const { keyspaces, missingKeyspaces } = await copyKeyspaces(
    copy,
    survey,
    async (attempt, { name }) => {
      const copied = await copyAtHead({ ...copy, ...attempt }, { name, location });
      copies.set(name, copied);
      return copied.keyspace;
    },
  );
  const copied = keyspaces.flatMap(({ name }) => copies.get(name) ?? []);
  if (copied.length === 0) return undefined;
  return await commitKeyspaces(location, { copied, missingKeyspaces, missingNativeKeys: true });
}

export function commitKeyspaces(
  location: LockedLocation,
  {
    copied,
    ...rest
  }: Omit<Scope, 'onlyKeyspaces'> &
    Pick<Owner, 'continuous'> & { readonly copied: readonly Copied[] },
): Promise<BackupResult> {
  const { clusterId, instanceId } = must(copied[0], 'A keyspace must have been copied').head;
  return location.commit({
    clusterId,
    instanceId,
    takenAt: Math.max(...copied.map(({ head }) => head.at)),
    isPerShard: false,
    onlyKeyspaces: copied.map(({ keyspace: { name }, head: { historyId, revision, at } }) => {
      return { name, historyId, revision, at };
    }),
    ...rest,
    shards: [],
    keyspaces: copied.map(({ keyspace }) => keyspace),
    policy: EMPTY_POLICY,
  });
}

async function copyAtHead(
  copy: Copy,
  { name, location }: { readonly name: string; readonly location: LockedLocation },
): Promise<Copied> {
  const head = await readHead(copy, name);
  const newest = location.backups.findLast(
    (backup) =>
      backup.continuous === undefined &&
      mayBeSameCluster(backup, head) &&
      backup.onlyKeyspaces?.some((one) => one.name === name),
  );
  location.checkTime(head.at, newest);
  if (newest?.onlyKeyspaces?.some((one) => one.name === name && one.revision > head.revision)) {
    noteRollback(copy, newest);
  }
  return { head, keyspace: await copyRevision(copy, { name, head, previous: newest }) };
}

/** Copies the revision of the head, and reuses the chunks of the previous backup. */
export async function copyRevision(
  copy: Copy,
  {
    name,
    head,
    previous,
    checkedChunks = 0,
  }: {
    readonly name: string;
    readonly head: KeyspaceHead;
    readonly previous: BackupSummary | undefined;
    /** This many chunks of the previous backup, from a random one on, are reused only if intact. */
    readonly checkedChunks?: number;
  },
): Promise<BackupKeyspace> {
  const reused = copy.isFull === true ? undefined : await manifestOf(copy, previous);
  const chunks = reused === undefined ? [] : chunksOf(reused);
  if (chunks.length > checkedChunks) {
    const first = copy.random.below(chunks.length);
    copy.uploader.trust([...chunks.slice(first), ...chunks.slice(0, first)].slice(checkedChunks));
  }
  const keyspace = await copyKeyspace(copy, await readStatus(copy, name), head.revision);
  if (descendsFrom(await readHead(copy, name), head)) return keyspace;
  const text = `Keyspace ${name} was rolled back or created again while it was read`;
  throw new KeyspaceChangedError('HISTORY_GONE', text);
}

function readHead(copy: Copy, name: string): Promise<KeyspaceHead> {
  return callKeyspace(copy, {
    action: `read keyspace ${name}`,
    call: (call) => copy.changes.head(name, call),
  });
}
