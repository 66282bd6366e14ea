// Which events a watch wants, and their size.

import { type Event, Event_EventType, type KeyValue } from '../../../lib/wire/gen/etcd/mvcc_pb.ts';
import {
  type WatchCreateRequest,
  WatchCreateRequest_FilterType,
} from '../../../lib/wire/gen/etcd/rpc_pb.ts';
import { ITEM_BYTES } from './etcd-limits.ts';
import { contains, rangeOf } from './state/positions.ts';

export type EventFilter = (key: string, type: Event_EventType) => boolean;

export function filterOf(watch: WatchCreateRequest): EventFilter {
  const range = rangeOf(watch);
  const wantsPuts = !watch.filters.includes(WatchCreateRequest_FilterType.NOPUT);
  const wantsDeletes = !watch.filters.includes(WatchCreateRequest_FilterType.NODELETE);
  return (key, type) =>
    contains(range, key) && (type === Event_EventType.PUT ? wantsPuts : wantsDeletes);
}

export function sizeOfKey(kv: KeyValue | undefined): number {
  return kv === undefined ? 0 : ITEM_BYTES + kv.key.length + kv.value.length;
}

export function sizeOfEvent({ kv, prevKv }: Event): number {
  return sizeOfKey(kv) + sizeOfKey(prevKv);
}
