// Copies the keyspaces of a cluster. They are not part of the snapshot, because a keyspace can read
// a past revision, and no transaction spans two of them. One that fails does not stop the others.

import type { KeyspaceStatus, KeyspaceSurvey } from '../../api/keyspace/keyspace-service.ts';
import { notify } from '../context.ts';
import type { BackupKeyspace } from '../format/manifest-body.ts';
import type { Scope } from '../format/manifest-scope.ts';
import { callOptions } from '../tasks/retried-call.ts';
import { forEachConcurrently } from '../tasks/task-group.ts';
import { type KeyspaceCopy, KeyspaceReadError, readStatus, withRestarts } from './copy-keyspace.ts';

export const KEYSPACES_MAX = 4;
/** An unavailable keyspace gets a second chance, because it may have been electing a leader. */
const SECOND_CHANCE = { tasksMax: 64, timeoutMs: 5_000 };

export interface CopiedKeyspaces extends Pick<Scope, 'missingKeyspaces'> {
  readonly keyspaces: readonly BackupKeyspace[];
}

type CopyOne = (copy: KeyspaceCopy, status: KeyspaceStatus) => Promise<BackupKeyspace>;

export async function copyKeyspaces(
  copy: KeyspaceCopy,
  { keyspaces: listed, unavailable }: KeyspaceSurvey,
  copyOne: CopyOne,
): Promise<CopiedKeyspaces> {
  const copied: BackupKeyspace[] = [];
  const missing: string[] = [];
  const miss = (name: string, problem: string): void => {
    missing.push(name);
    notify(copy, `${problem}. Continuing without it`);
  };
  const names = listed.map(({ name }) => name);
  const { tasksMax, timeoutMs } = SECOND_CHANCE;
  await forEachConcurrently(
    { items: unavailable, tasksMax, signal: copy.signal },
    ({ name, reason }, signal) =>
      copy.keyspaces.status(name, callOptions({ ...copy, signal }, timeoutMs)).then(
        () => void names.push(name),
        () => miss(name, `Keyspace ${name} is unavailable: ${reason}`),
      ),
  );
  const tasks = { items: names, tasksMax: KEYSPACES_MAX, signal: copy.signal };
  await forEachConcurrently(tasks, async (name, signal) => {
    try {
      const keyspace = await withRestarts({ ...copy, signal }, (one) =>
        copyIfOpen(one, name, copyOne),
      );
      if (keyspace !== undefined) copied.push(keyspace);
    } catch (error) {
      if (!(error instanceof KeyspaceReadError)) throw error;
      miss(name, error.text);
    }
  });
  return {
    keyspaces: copied.sort((a, b) => (a.name < b.name ? -1 : 1)),
    missingKeyspaces: missing.length > 0 ? missing.sort() : undefined,
  };
}

async function copyIfOpen(
  copy: KeyspaceCopy,
  name: string,
  copyOne: CopyOne,
): Promise<BackupKeyspace | undefined> {
  const status = await readStatus(copy, name).catch((error: unknown) => {
    if (error instanceof KeyspaceReadError && error.code === 'NOT_FOUND') return undefined;
    throw error;
  });
  if (status?.phase === 'open') return await copyOne(copy, status);
  const reason = status?.phase === 'loading' ? 'is still being loaded' : 'was deleted';
  notify(copy, `Leaving out keyspace ${name}, which ${reason}`);
  return undefined;
}
