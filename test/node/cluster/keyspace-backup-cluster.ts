// A cluster in simulated time whose keyspaces a test backs up and restores.

import type {
  KeyspaceKey,
  KeyspaceService,
} from '../../../src/lib/api/keyspace/keyspace-service.ts';
import type { ProgressEvent } from '../../../src/lib/backup/context.ts';
import { type CreateOptions, createBackup } from '../../../src/lib/backup/create/create-backup.ts';
import {
  createKeyspaceBackup,
  type KeyspaceBackupOptions,
} from '../../../src/lib/backup/create/create-keyspace-backup.ts';
import { pruneBackups } from '../../../src/lib/backup/prune-backups.ts';
import {
  type RestoreOptions,
  restoreBackup,
} from '../../../src/lib/backup/restore/restore-backup.ts';
import {
  type KeyspaceRestoreOptions,
  restoreKeyspace,
} from '../../../src/lib/backup/restore/restore-keyspace.ts';
import type { Pruner } from '../../../src/lib/backup/retention/ownership.ts';
import { KEY } from '../../../src/lib/backup/testing/backup-world.ts';
import type { MemoryStore } from '../../../src/lib/backup/testing/memory-store.ts';
import { EMPTY, toHex } from '../../../src/lib/kernel/bytes.ts';
import { type ErrorCode, MatrixError } from '../../../src/lib/kernel/errors.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { startKeyspaces } from './keyspace-cluster.ts';

const random = new SeededRandom(1);

export async function startBackups(
  { store, wallTime }: { readonly store: MemoryStore; readonly wallTime: number },
  ...options: Parameters<typeof startKeyspaces>
) {
  const notices: string[] = [];
  const progress: Extract<ProgressEvent, { type: 'progress' }>[] = [];
  const started = await startKeyspaces(...options);
  const { cluster } = started;
  const { node, clock } = cluster.member('n4');
  clock.setWall(wallTime - clock.wallNow());
  const { keyspaces, changes } = node.etcd;
  const onProgress = (event: ProgressEvent): void => {
    if (event.type === 'notice') notices.push(event.message);
    else progress.push(event);
  };
  const context = { store, clock, random, key: KEY, onProgress, keyspaces, changes };
  const limit = () => ({ deadline: clock.now() + 30_000 });
  return {
    ...started,
    context,
    notices,
    progress,
    limit,
    backUp: (options: Partial<CreateOptions> = {}) => {
      notices.length = 0;
      return cluster.settle(createBackup({ ...context, snapshots: node.snapshots, ...options }));
    },
    backUpOnly: (names: readonly string[], options: Partial<KeyspaceBackupOptions> = {}) =>
      cluster.settle(createKeyspaceBackup({ ...context, names, ...options })),
    prune: (options: Partial<Pruner> = {}) =>
      cluster.settle(pruneBackups({ ...context, keep: 1, graceMs: 0, ...options })),
    restore: (options: Partial<RestoreOptions> = {}) =>
      cluster.settle(restoreBackup({ ...context, restore: node.restore, ...options })),
    restoreOne: (options: Partial<KeyspaceRestoreOptions> = {}) =>
      cluster.settle(restoreKeyspace({ ...context, keyspace: 'k', ...options })),
    state: async () => (await cluster.settle(node.restore.status(limit()))).state,
    phases: async () =>
      (await cluster.settle(keyspaces.list(limit()))).map(({ name, phase }) => `${name} ${phase}`),
    remove: (name: string) => cluster.settle(keyspaces.delete(name, limit())),
    content: (name = 'k') => cluster.settle(contentOf(name)),
    /** The same service, with a hook that runs before each call. */
    intercepted: (before: (method: string, request: unknown) => unknown): KeyspaceService =>
      new Proxy(keyspaces, {
        get:
          (service, method: keyof KeyspaceService) =>
          async (...args: unknown[]) => {
            await before(method, args[0]);
            return await Reflect.apply(service[method], service, args);
          },
      }),
  };

  async function contentOf(name: string) {
    const keys: KeyspaceKey[] = [];
    for (let page = await keyspaces.read({ name }, limit()); ;) {
      keys.push(...page.keys);
      if (page.isLast) break;
      const after = { revision: page.revision, lastKey: keys.at(-1)?.key ?? EMPTY };
      page = await keyspaces.read({ name, after }, limit());
    }
    const { quotaBytes, retentionMs } = await keyspaces.status(name, limit());
    return {
      settings: { quotaBytes, retentionMs },
      leases: (await keyspaces.leases(name, limit())).toSorted((a, b) => Number(a.id - b.id)),
      keys: keys.map(({ key, value, ...rest }) => ({ ...rest, pair: [key, value].map(toHex) })),
    };
  }
}

/** Fails the calls of a method, from its `from`th on, `times` times. */
export function failing(
  wanted: string,
  {
    code = 'PERMISSION_DENIED',
    from = 1,
    times = 1,
  }: { code?: ErrorCode; from?: number; times?: number } = {},
) {
  let calls = 0;
  return (method: string): void => {
    if (method !== wanted) return;
    calls += 1;
    if (calls >= from && calls < from + times) throw new MatrixError(code, 'Injected');
  };
}
