// Lists and takes the full backups from which the timelines of one schedule start.

import { type ClusterIdentity, epochAt } from '../../api/keyspace/change-service.ts';
import { must } from '../../kernel/assert.ts';
import { counted, formatSize } from '../../kernel/quantity.ts';
import { notify, startProgress } from '../context.ts';
import { checkSameKey, withLockedLocation } from '../create/backup-steps.ts';
import { withRestarts } from '../create/copy-keyspace.ts';
import {
  commitKeyspaces,
  copyRevision,
  type KeyspaceBackupOptions,
} from '../create/create-keyspace-backup.ts';
import { type FollowedBase, followedBasesOf } from '../format/base.ts';
import type { BackupSummary } from '../format/manifest.ts';
import { isUnnamed } from '../format/manifest-owner.ts';
import { listBackups } from '../list-backups.ts';
import { mayBeSameCluster } from '../retention/cluster-instances.ts';
import { noteOtherSchedules } from '../retention/other-schedules.ts';
import { Slots } from '../tasks/slots.ts';
import type { FollowedTime } from './followed-time.ts';
import type { FollowerLimits } from './follower-limits.ts';
import type { Head, SeenMark } from './marks.ts';

/** About 32 MiB: all of a small keyspace, and a sample of a large one. */
const CHECKED_CHUNKS = 16;

export interface FullBackupOptions extends Omit<KeyspaceBackupOptions, 'names' | 'listed'> {
  readonly fullEveryMs: number;
  readonly followedTime: FollowedTime;
  readonly limits: FollowerLimits;
}

export interface BackupStart {
  readonly head: Head;
  readonly mark: SeenMark;
  readonly timelineId: string;
  readonly savedRevision?: number | undefined;
}

interface BackupRequest {
  /** Asked again after each wait, because another process may have made the backup. */
  isNeeded(): boolean;
  /** Chooses the revision. It is called again if the keyspace loses that during the copy. */
  start(): Promise<BackupStart>;
}

export class FullBackups {
  /** Those of this schedule, by keyspace, oldest first. */
  #bases: ReadonlyMap<string, readonly FollowedBase[]> = new Map();
  readonly #options: FullBackupOptions;
  /** Serializes the listings, so that an earlier one cannot overwrite a later one. */
  readonly #listings = new Slots(1);
  #listed: readonly BackupSummary[] = [];
  #running = 0;

  constructor(options: FullBackupOptions) {
    this.#options = options;
  }

  /** Those that have a backup. */
  get keyspaces(): readonly string[] {
    return [...this.#bases.keys()];
  }

  get isBusy(): boolean {
    return this.#running > 0;
  }

  /** Oldest first. Only those of the cluster, if that is known. */
  basesOf(name: string, cluster: ClusterIdentity | undefined): readonly FollowedBase[] {
    const bases = this.#bases.get(name) ?? [];
    return bases.filter(({ backup }) => !cluster || mayBeSameCluster(backup, cluster));
  }

  /** Names what an older release or another retention may have left behind. */
  noteStrays(): void {
    const isStray = (backup: BackupSummary): boolean =>
      backup.schedule !== this.#options.schedule &&
      (backup.continuous ? isUnnamed(backup) : !backup.schedule && !!backup.onlyKeyspaces);
    noteOtherSchedules(this.#options, this.#listed.filter(isStray));
  }

  /** Learns of the backups that other processes have made or deleted. */
  refresh(): Promise<void> {
    return this.#listings.run(async () => {
      const { schedule, followedTime } = this.#options;
      const { backups } = await listBackups(this.#options, this.#listed);
      checkSameKey(this.#options, backups);
      this.#listed = backups;
      const own = followedBasesOf(backups.filter((backup) => backup.schedule === schedule));
      followedTime.pass(own.at(-1)?.followedMs ?? 0);
      this.#bases = Map.groupBy(own, ({ name }) => name);
    });
  }

  async create(name: string, request: BackupRequest): Promise<void> {
    // A location that does not respond must not hold a slot, which other locations may share.
    await this.refresh();
    await this.#options.limits.fullBackups.run(async () => {
      if (!request.isNeeded()) return;
      this.#running += 1;
      try {
        const { name: created, keys, sizeBytes } = await this.#copy(name, request);
        const content = `${counted(keys, 'key')} (${formatSize(sizeBytes)})`;
        notify(this.#options, `Created backup ${created} of keyspace ${name}: ${content}`);
      } finally {
        this.#running -= 1;
      }
    });
    await this.refresh();
  }

  #copy(name: string, request: BackupRequest): Promise<BackupSummary> {
    const options = { ...this.#options, listed: this.#listed };
    return withLockedLocation(options, (location) => {
      const copy = { ...options, ...location.upload, advance: startProgress(options, 0) };
      return withRestarts(copy, async (attempt) => {
        const { head, mark, ...timeline } = await request.start();
        const continuous = {
          ...timeline,
          ...(timeline.savedRevision === undefined && { epochs: head.epochs }),
          epoch: must(epochAt(head.epochs, head.revision), 'A revision must have an epoch'),
          configTag: mark.configTag,
          followedMs: options.followedTime.now(),
          fullEveryMs: options.fullEveryMs,
        };
        location.checkTime(mark.at, undefined);
        const previous = this.basesOf(name, head).at(-1)?.backup;
        const source = { name, head, previous, checkedChunks: CHECKED_CHUNKS };
        const keyspace = await copyRevision({ ...copy, ...attempt }, source);
        const copied = [
          { head: { ...head, at: mark.at }, keyspace: { ...keyspace, config: mark.config } },
        ];
        return (await commitKeyspaces(location, { copied, continuous })).backup;
      });
    });
  }
}
