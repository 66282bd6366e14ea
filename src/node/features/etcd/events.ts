// Which events a watch wants, and the size of keys and events.

import { type Event, Event_EventType, type KeyValue } from '../../../lib/wire/gen/etcd/mvcc_pb.ts';
import {
  type WatchCreateRequest,
  WatchCreateRequest_FilterType,
} from '../../../lib/wire/gen/etcd/rpc_pb.ts';
import type { EncodedList } from '../../../lib/wire/protobuf/encoded-list.ts';
import { ITEM_BYTES } from './etcd-limits.ts';
import { contains, rangeOf } from './state/positions.ts';

export type EventFilter = (key: string, type: Event_EventType) => boolean;

const [PUTS, DELETES] = [1, 2];

export function filterOf(watch: WatchCreateRequest): EventFilter {
  const [range, types] = [rangeOf(watch), wantedTypesOf(watch)];
  return (key, type) => contains(range, key) && wantsType(types, type);
}

/** Has a bit for each of the two types of events. */
export function wantedTypesOf({ filters }: WatchCreateRequest): number {
  const puts = filters.includes(WatchCreateRequest_FilterType.NOPUT) ? 0 : PUTS;
  return puts | (filters.includes(WatchCreateRequest_FilterType.NODELETE) ? 0 : DELETES);
}

export function wantsType(wantedTypes: number, type: Event_EventType): boolean {
  return (wantedTypes & (type === Event_EventType.PUT ? PUTS : DELETES)) !== 0;
}

export function sizeOfList({ length, bytes }: EncodedList<unknown>): number {
  return length * ITEM_BYTES + bytes;
}

export function sizeOfEvent({ kv, prevKv }: Event): number {
  return sizeOfKey(kv) + sizeOfKey(prevKv);
}

function sizeOfKey(kv: KeyValue | undefined): number {
  return kv === undefined ? 0 : ITEM_BYTES + kv.key.length + kv.value.length;
}
