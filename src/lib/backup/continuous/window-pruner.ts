// Prunes the backups of a continuous backup as they leave its window.

import type { KeyspaceHead } from '../../api/keyspace/change-service.ts';
import { EMPTY } from '../../kernel/bytes.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { formatDuration } from '../../kernel/quantity.ts';
import { type BackupContext, notify } from '../context.ts';
import type { FollowedBase } from '../format/base.ts';
import {
  afterSegments,
  deletionObject,
  deletionTimeOf,
  timelinePrefix,
} from '../format/object-names.ts';
import { pruneBackups } from '../prune-backups.ts';
import { instanceOf, mayBeSameCluster } from '../retention/cluster-instances.ts';
import { findExpired, type Series } from '../retention/window.ts';
import type { FollowedTime } from './followed-time.ts';
import type { FullBackups } from './full-backups.ts';

/** A prune reads every manifest, and each keyspace has a backup expire at its own time. */
const PRUNES_PER_FULL_BACKUP_MAX = 24;

export interface PrunerContext extends BackupContext {
  readonly keep: number;
  readonly fullEveryMs: number;
  readonly fullBackups: FullBackups;
  readonly followedTime: FollowedTime;
}

/** What the followers know about their cluster. */
export interface Census {
  /** The newest head of any keyspace, which identifies the cluster. */
  readonly head: KeyspaceHead | undefined;
  stateOf(keyspace: string): 'exists' | 'deleted' | 'not-followed';
}

export class WindowPruner {
  readonly #context: PrunerContext;
  /** By the name of a deleted keyspace's last backup: the followed time of the deletion. */
  #deletions: ReadonlyMap<string, number> = new Map();
  #dueAt: number;
  /** False while an interrupted prune may have left objects behind. */
  #isClean = false;

  constructor(context: PrunerContext) {
    this.#context = context;
    this.#dueAt = context.clock.now() + this.#intervalMs;
  }

  get #intervalMs(): number {
    return this.#context.fullEveryMs / PRUNES_PER_FULL_BACKUP_MAX;
  }

  get #windowMs(): number {
    return this.#context.keep * this.#context.fullEveryMs;
  }

  async run(census: Census): Promise<void> {
    const context = this.#context;
    const series = await this.#seriesOf(census);
    // A prune deletes nothing while a backup runs.
    if (context.clock.now() < this.#dueAt || context.fullBackups.isBusy) return;
    const expired = await findExpired(context, series);
    if (expired.length > 0 || !this.#isClean) {
      this.#isClean = false;
      const { deleted, chunksKeptBecause } = await pruneBackups({ ...context, expired });
      for (const { name } of deleted) notify(context, `Deleted backup ${name}`);
      if (chunksKeptBecause !== undefined) throw new MatrixError('UNAVAILABLE', chunksKeptBecause);
      this.#isClean = true;
      await context.fullBackups.refresh();
    }
    this.#dueAt = context.clock.now() + this.#intervalMs;
  }

  /** Leaves out the backups of other clusters, because their keyspaces may be needed again. */
  async #seriesOf({ head, stateOf }: Census): Promise<Series[]> {
    const { fullBackups, followedTime } = this.#context;
    const deletions = new Map<string, number>();
    const series: Series[] = [];
    for (const [name, all] of fullBackups.bases) {
      const state = stateOf(name);
      if (state === 'not-followed') continue;
      for (const bases of Map.groupBy(all, ({ backup }) => instanceOf(backup)).values()) {
        const last = bases.at(-1);
        if (last === undefined || (head && !mayBeSameCluster(last.backup, head))) continue;
        const deletedAt = state === 'deleted' ? await this.#deletionOf(last, head) : undefined;
        if (deletedAt !== undefined) deletions.set(last.backup.name, deletedAt);
        else if (head === undefined) continue;
        series.push({ bases, deletedAt, windowStart: followedTime.now() - this.#windowMs });
      }
    }
    this.#deletions = deletions;
    return series;
  }

  /** Records a new deletion only if the head shows that the keyspace belonged to this cluster. */
  async #deletionOf(last: FollowedBase, head: Census['head']): Promise<number | undefined> {
    const { store, signal, followedTime } = this.#context;
    const known = this.#deletions.get(last.backup.name);
    if (known !== undefined) return known;
    for await (const { name } of store.list(timelinePrefix(last), signal, afterSegments(last))) {
      const recorded = deletionTimeOf(name) ?? 0;
      if (recorded > last.followedMs) return recorded;
    }
    if (head === undefined) return undefined;
    const now = followedTime.now();
    await store.put(deletionObject(last, now), EMPTY, signal);
    const text = `The backups of the deleted keyspace ${last.name} expire within ${formatDuration(this.#windowMs)}`;
    notify(this.#context, text);
    return now;
  }
}
