// Manages the full backups from which the followers of one process start: it lists the existing
// ones, takes new ones, and prunes those that are superseded.

import { createHash } from 'node:crypto';
import { must } from '../../kernel/assert.ts';
import { EMPTY } from '../../kernel/bytes.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { counted, formatSize } from '../../kernel/quantity.ts';
import { notify } from '../context.ts';
import { checkSameKey } from '../create/backup-steps.ts';
import {
  createKeyspaceBackup,
  type KeyspaceBackupOptions,
} from '../create/create-keyspace-backup.ts';
import type { BackupSummary } from '../format/manifest.ts';
import { type History, historyPrefix } from '../format/object-names.ts';
import { listBackups } from '../list-backups.ts';
import { readManifest } from '../location/manifests.ts';
import { pruneBackups } from '../prune-backups.ts';
import { CALL_TIMEOUT_MS, callOptions } from '../tasks/retried-call.ts';
import { Slots } from '../tasks/slots.ts';
import { type Base, basesOf } from './periods.ts';

/** Limits concurrent backups, because each holds several chunks in memory. */
const BACKUPS_MAX = 3;

export interface FullBackupOptions extends Omit<KeyspaceBackupOptions, 'names' | 'listed'> {
  /** The number of backups to keep of each keyspace. By default all. */
  readonly keep?: number | undefined;
}

export class FullBackups {
  readonly #options: FullBackupOptions;
  readonly #slots = new Slots(BACKUPS_MAX);
  /** Serializes the listings, so that an earlier one cannot overwrite a later one. */
  readonly #listings = new Slots(1);
  /** By keyspace, the hash of the users in the backup that was checked last. */
  readonly #users = new Map<string, { readonly backupId: string; readonly hash: string }>();
  #listed: readonly BackupSummary[] = [];
  #bases = new Map<string, readonly Base[]>();
  /** The backups whose predecessors are not pruned yet. */
  #created: readonly string[] = [];
  #unfinished = 0;

  constructor(options: FullBackupOptions) {
    this.#options = options;
  }

  /** A prune deletes nothing while a backup runs. */
  get isPruneDue(): boolean {
    return this.#created.length > 0 && this.#unfinished === 0;
  }

  /** Oldest first. */
  basesOf(history: History): readonly Base[] {
    return this.#bases.get(historyPrefix(history)) ?? [];
  }

  /** Learns of the backups that other processes have made or deleted. */
  refresh(): Promise<void> {
    return this.#listings.run(async () => {
      const { backups } = await listBackups(this.#options, this.#listed);
      checkSameKey(this.#options, backups);
      this.#listed = backups;
      this.#bases = Map.groupBy(basesOf(backups), historyPrefix);
    });
  }

  /** Calls `isNeeded` once it has a slot, because another process may have made the backup. */
  async create(name: string, isNeeded: () => boolean): Promise<void> {
    this.#unfinished += 1;
    try {
      await this.#slots.run(async () => {
        await this.refresh();
        if (!isNeeded()) return;
        const options = { ...this.#options, names: [name], listed: this.#listed };
        const { backup } = await createKeyspaceBackup(options);
        if (options.keep !== undefined) this.#created = [...this.#created, backup.name];
        const content = `${counted(backup.keys, 'key')} (${formatSize(backup.sizeBytes)})`;
        notify(options, `Created backup ${backup.name} of keyspace ${name}: ${content}`);
        await this.refresh();
      });
    } finally {
      this.#unfinished -= 1;
    }
  }

  /** Whether the keyspace still has the users and roles of this backup. */
  async hasCurrentUsers({ name, backup }: Base): Promise<boolean> {
    const options = this.#options;
    let saved = this.#users.get(name);
    if (saved?.backupId !== backup.backupId) {
      const manifest = await readManifest(options, backup.name);
      const users = manifest.keyspaces.find((one) => one.name === name)?.config.users ?? EMPTY;
      saved = { backupId: backup.backupId, hash: hashOf(users) };
      this.#users.set(name, saved);
    }
    const current = await options.keyspaces.users(name, callOptions(options, CALL_TIMEOUT_MS));
    return hashOf(current) === saved.hash;
  }

  async prune(): Promise<void> {
    const keep = must(this.#options.keep, 'Only a retention makes a prune due');
    const created = this.#created;
    const { deleted, chunksKeptBecause } = await pruneBackups({ ...this.#options, keep, created });
    for (const { name } of deleted) notify(this.#options, `Deleted backup ${name}`);
    if (chunksKeptBecause !== undefined) throw new MatrixError('UNAVAILABLE', chunksKeptBecause);
    this.#created = this.#created.slice(created.length);
  }
}

function hashOf(users: Uint8Array): string {
  return createHash('sha256').update(users).digest('hex');
}
