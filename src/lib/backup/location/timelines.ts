// Finds the timelines of a location, and what they record besides changes.

import { isKeyspaceName } from '../../api/keyspace/keyspace-name.ts';
import {
  afterSegments,
  CHANGES,
  deletionTimeOf,
  type Timeline,
  timelinePrefix,
} from '../format/object-names.ts';
import { forEachConcurrently } from '../tasks/task-group.ts';
import type { Storage } from './objects.ts';

const LISTINGS_MAX = 8;

export async function listFollowedKeyspaces({ store, signal }: Storage): Promise<string[]> {
  return (await store.folders(CHANGES, signal)).filter(isKeyspaceName);
}

/** By default those of all keyspaces. Some may be empty. */
export async function listTimelines(storage: Storage, keyspace?: string): Promise<Timeline[]> {
  const { store, signal } = storage;
  const timelines: Timeline[] = [];
  const items = keyspace === undefined ? await listFollowedKeyspaces(storage) : [keyspace];
  await forEachConcurrently({ items, tasksMax: LISTINGS_MAX, signal }, async (name, signal) => {
    const ids = await store.folders(`${CHANGES}${name}/`, signal);
    timelines.push(...ids.map((timelineId) => ({ name, timelineId })));
  });
  return timelines;
}

/**
 * The followed time at which the keyspace was found deleted. A deletion before `followedMs` does
 * not count, because a rollback of the cluster has undone it.
 */
export async function findDeletion(
  { store, signal }: Storage,
  { followedMs = 0, ...timeline }: Timeline & { readonly followedMs?: number },
): Promise<number | undefined> {
  for await (const { name } of store.list(
    timelinePrefix(timeline),
    signal,
    afterSegments(timeline),
  )) {
    const deletedAt = deletionTimeOf(name) ?? 0;
    if (deletedAt > followedMs) return deletedAt;
  }
  return undefined;
}
