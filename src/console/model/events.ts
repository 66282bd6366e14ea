// Maintains the list of events that the console shows. All lists are ordered newest first.

import type { ListedEvent } from '../../lib/api/admin/activity.ts';

const EVENTS_MAX = 500;

/** Keeps known events that the response lacks, such as those of a Prophet member that stopped. */
export function mergeEvents(lists: {
  readonly known: readonly ListedEvent[];
  readonly received: readonly ListedEvent[];
}): readonly ListedEvent[] {
  const all = [...lists.received, ...lists.known];
  const unique = new Map(all.map((event) => [eventKey(event), event]));
  const sorted = [...unique.values()].sort((a, b) => Date.parse(b.time) - Date.parse(a.time));
  return sorted.slice(0, EVENTS_MAX);
}

/** Includes the time, because the ids start again when a cluster is reset. */
export function eventKey({ id, time }: ListedEvent): string {
  return `${id} ${time}`;
}

/** Leaves out the start of each operation that has finished, because its end repeats it. */
export function withoutFinishedStarts(events: readonly ListedEvent[]): readonly ListedEvent[] {
  // Prophet runs one operation per shard at a time.
  const finished = new Set<number | undefined>();
  return events.filter(({ type, shardId }) => {
    if (type === 'operation-finished') finished.add(shardId);
    return type !== 'operation-started' || !finished.delete(shardId);
  });
}
