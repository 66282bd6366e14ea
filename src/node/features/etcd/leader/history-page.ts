// Reads a page of watch events. It ends inside a revision only if that revision alone fills it.

import { ITEM_COST, RECORD_COST, type Steps } from '../../../../lib/kernel/steps.ts';
import { type Event, Event_EventType } from '../../../../lib/wire/gen/etcd/mvcc_pb.ts';
import type { WatchCreateRequest } from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import type { KeyspaceHistoryPage } from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import { PAGE_KEYS, pageBytesOf } from '../etcd-limits.ts';
import { filterOf, sizeOfEvent } from '../events.ts';
import { type Change, liveOrNone } from '../state/keys/change.ts';
import { after, type Position, rangeOf } from '../state/positions.ts';
import { toKeyValue } from '../state/revisions.ts';
import type { Source } from './key-value-cache.ts';

export interface HistoryQuery {
  readonly from: Position;
  readonly lastRevision: number;
  /** Filters the events. If it is undefined, the page has all events, with previous values. */
  readonly watch: WatchCreateRequest | undefined;
  readonly pageBytes?: number;
}

/** The changes that one page examines, including those that the watch does not want. */
const VISITED_CHANGES_MAX = 50_000;

export function* readHistoryPage(
  { from, lastRevision, watch, pageBytes }: HistoryQuery,
  { revisions, flushed }: Source,
): Steps<Omit<KeyspaceHistoryPage, 'epoch'>> {
  const isWanted = watch && filterOf(watch);
  // A page that continues a revision follows a full one, so the watch has many events there.
  const changes =
    watch === undefined || from.subRevision > 0
      ? revisions.changesFrom(from)
      : yield* revisions.changesOf(rangeOf(watch), from);
  const read = (change: Change) => toKeyValue(change, revisions.valueOf(change, flushed));
  const bytesMax = pageBytesOf(pageBytes);
  const events: Event[] = [];
  let [bytes, visited, earlierEvents, previousRevision] = [0, 0, 0, 0];
  for (const change of changes) {
    const { revision, subRevision } = change;
    if (revision > lastRevision) break;
    if (revision > previousRevision) earlierEvents = events.length;
    previousRevision = revision;
    if (bytes >= bytesMax || events.length >= PAGE_KEYS || visited >= VISITED_CHANGES_MAX) {
      if (revision !== from.revision)
        return { events: events.slice(0, earlierEvents), next: after(revision - 1), compacted: 0 };
      return { events, next: { revision, subRevision }, compacted: 0 };
    }
    visited += 1;
    const type = change.version === 0 ? Event_EventType.DELETE : Event_EventType.PUT;
    yield ITEM_COST;
    if (isWanted?.(change.key, type) === false) continue;
    const previous = watch?.prevKv === false ? undefined : replacedBy(change);
    const event = { type, kv: read(change), prevKv: previous && read(previous) };
    events.push(event);
    bytes += sizeOfEvent(event);
    yield RECORD_COST + sizeOfEvent(event);
  }
  return { events, next: after(lastRevision), compacted: 0 };
}

/** The key as it was before the revision, even if a transaction puts it and then deletes it. */
function replacedBy({ revision, version, previous }: Change): Change | undefined {
  if (version === 1) return undefined;
  let change = previous;
  while (change?.revision === revision) change = change.previous;
  return liveOrNone(change);
}
