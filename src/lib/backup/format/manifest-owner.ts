// The fields of a manifest's header that say who took the backup. They decide who may prune it.

import type { Epoch } from '../../api/keyspace/change-service.ts';
import {
  type JsonObject,
  numberIn,
  objectIn,
  objectsIn,
  stringIn,
} from '../../kernel/json-reader.ts';
import { idIn } from './manifest-scope.ts';

export interface Owner {
  /** The name of the schedule. Absent in the backups of older releases. */
  readonly schedule?: string | undefined;
  /** Present in the full backups of a continuous backup. Each holds one keyspace. */
  readonly continuous?: Continuity | undefined;
}

export interface Continuity {
  /** The timeline whose changes continue this backup. */
  readonly timelineId: string;
  /** The epoch of the keyspace's revision, and its config at that time. See KeyspaceHead. */
  readonly epoch: string;
  readonly configTag: string;
  /**
   * How long the schedule's followers had been running. It orders the backups and measures their
   * age, because no change of a wall clock can make it pass faster than real time.
   */
  readonly followedMs: number;
  readonly fullEveryMs: number;
  /** The timeline's segments had reached this revision. Absent in its first backup. */
  readonly savedRevision?: number | undefined;
  /** In the timeline's first backup, the keyspace's epochs. They show what a rollback undid. */
  readonly epochs?: readonly Epoch[] | undefined;
}

/** The owner of the backups that `create` takes without a schedule. No resource has this name. */
export const UNSCHEDULED = '(none)';

/** Names a schedule after its retention, in which two schedules of a location usually differ. */
export function defaultScheduleOf(
  keep: number | undefined,
  fullEveryMs?: number,
): string | undefined {
  if (keep === undefined) return undefined;
  return fullEveryMs === undefined
    ? `keep-${keep}`
    : `keep-${Math.round((keep * fullEveryMs) / 1000)}s`;
}

/** Whether no user has named the backup's schedule. */
export function isUnnamed({ schedule }: Owner): boolean {
  return schedule === undefined || schedule === UNSCHEDULED || /^keep-\d+s?$/.test(schedule);
}

export function isScheduleName(text: string): boolean {
  return /^[ -~]{1,253}$/.test(text);
}

/** Throws an Error that says what is invalid. */
export function readOwner(header: JsonObject): Owner {
  const schedule = 'schedule' in header ? stringIn(header, 'schedule') : undefined;
  if (schedule !== undefined && !isScheduleName(schedule)) throw new Error('"schedule" is invalid');
  return {
    ...(schedule !== undefined && { schedule }),
    ...('continuous' in header && { continuous: readContinuity(header) }),
  };
}

function readContinuity(header: JsonObject): Continuity {
  if (objectsIn(header, 'onlyKeyspaces').length !== 1) {
    throw new Error('a continuous backup must hold one keyspace');
  }
  const json = objectIn(header, 'continuous');
  return {
    timelineId: idIn(json, 'timelineId'),
    epoch: idIn(json, 'epoch'),
    configTag: idIn(json, 'configTag'),
    followedMs: numberIn(json, 'followedMs'),
    fullEveryMs: numberIn(json, 'fullEveryMs'),
    ...('epochs' in json && {
      epochs: objectsIn(json, 'epochs').map((one) => ({
        id: idIn(one, 'id'),
        revision: numberIn(one, 'revision'),
      })),
    }),
    ...('savedRevision' in json && { savedRevision: numberIn(json, 'savedRevision') }),
  };
}
