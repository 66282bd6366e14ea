// Prunes the backups of a continuous backup as they leave its window.

import type { ChangeService, ClusterIdentity } from '../../api/keyspace/change-service.ts';
import { EMPTY } from '../../kernel/bytes.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { formatDuration } from '../../kernel/quantity.ts';
import { type BackupContext, notify } from '../context.ts';
import type { FollowedBase } from '../format/base.ts';
import { deletionObject } from '../format/object-names.ts';
import { findDeletion } from '../location/timelines.ts';
import { pruneBackups } from '../prune-backups.ts';
import { ChunkChecker } from '../retention/chunk-checker.ts';
import { findExpired, type Series } from '../retention/window.ts';
import { CALL_TIMEOUT_MS, callOptions } from '../tasks/retried-call.ts';
import type { FollowedTime } from './followed-time.ts';
import type { FullBackups } from './full-backups.ts';

/** A prune reads every manifest, and each keyspace has a backup expire at its own time. */
const PRUNES_PER_FULL_BACKUP_MAX = 24;
/** The followers resume first. */
const FIRST_DELAY_MS_MAX = 60_000;

export interface PrunerContext extends BackupContext {
  readonly changes: ChangeService;
  readonly keep: number;
  readonly fullEveryMs: number;
  readonly fullBackups: FullBackups;
  readonly followedTime: FollowedTime;
}

export type KeyspaceState = 'exists' | 'deleted' | 'not-followed';

export class WindowPruner {
  readonly #context: PrunerContext;
  /** By the name of a deleted keyspace's last backup: the followed time of the deletion. */
  #deletions: ReadonlyMap<string, number> = new Map();
  #dueAt: number;
  /** False while an interrupted prune may have left objects behind. */
  #isClean = false;
  /** Lasts until a prune succeeds, so that a retry reads no chunk again. */
  #checker: ChunkChecker;

  constructor(context: PrunerContext) {
    this.#context = context;
    this.#checker = new ChunkChecker(context);
    this.#dueAt = context.clock.now() + Math.min(this.#intervalMs, FIRST_DELAY_MS_MAX);
  }

  get #intervalMs(): number {
    return this.#context.fullEveryMs / PRUNES_PER_FULL_BACKUP_MAX;
  }

  get #windowMs(): number {
    return this.#context.keep * this.#context.fullEveryMs;
  }

  async run(stateOf: (keyspace: string) => KeyspaceState): Promise<void> {
    const context = this.#context;
    const series = await this.#seriesOf(stateOf);
    // A prune deletes nothing while a backup runs.
    if (context.clock.now() < this.#dueAt || context.fullBackups.isBusy) return;
    const expired = await findExpired({ ...context, checker: this.#checker }, series);
    if (context.fullBackups.isBusy) return;
    if (expired.length > 0 || !this.#isClean) {
      this.#isClean = false;
      const { deleted, chunksKeptBecause } = await pruneBackups({ ...context, expired });
      for (const { name } of deleted) notify(context, `Deleted backup ${name}`);
      if (chunksKeptBecause !== undefined) throw new MatrixError('UNAVAILABLE', chunksKeptBecause);
      this.#isClean = true;
      await context.fullBackups.refresh();
    }
    this.#checker = new ChunkChecker(context);
    this.#dueAt = context.clock.now() + this.#intervalMs;
  }

  /** Leaves out the backups of other clusters, because their keyspaces may be needed again. */
  async #seriesOf(stateOf: (keyspace: string) => KeyspaceState): Promise<Series[]> {
    const { changes, fullBackups, followedTime } = this.#context;
    const states = Array.from(fullBackups.keyspaces, (name) => ({ name, state: stateOf(name) }));
    const deletions = new Map<string, number>();
    const series: Series[] = [];
    let cluster: ClusterIdentity | undefined;
    for (const { name, state } of states) {
      if (state === 'not-followed') continue;
      // Asked after the states, so that a cluster that was created again deletes nothing.
      cluster ??= await changes.identify(name, callOptions(this.#context, CALL_TIMEOUT_MS));
      const bases = fullBackups.basesOf(name, cluster);
      const last = bases.at(-1);
      if (last === undefined) continue;
      if (state === 'deleted') deletions.set(last.backup.name, await this.#deletionOf(last));
      const deletedAt = deletions.get(last.backup.name);
      series.push({ bases, deletedAt, windowStart: followedTime.now() - this.#windowMs });
    }
    this.#deletions = deletions;
    return series;
  }

  /** Records the deletion in the location, so that a restart does not postpone the expiry. */
  async #deletionOf(last: FollowedBase): Promise<number> {
    const { store, signal, followedTime } = this.#context;
    const known =
      this.#deletions.get(last.backup.name) ?? (await findDeletion(this.#context, last));
    if (known !== undefined) return known;
    const now = followedTime.now();
    await store.put(deletionObject(last, now), EMPTY, signal);
    const text = `The backups of the deleted keyspace ${last.name} expire within ${formatDuration(this.#windowMs)}`;
    notify(this.#context, text);
    return now;
  }
}
