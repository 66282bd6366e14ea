// Events as items of `WatchResponse.events`, so that watches can share their encoding.

import { Event } from '../../../../lib/wire/gen/etcd/mvcc_pb.ts';
import { WatchResponse } from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import { EncodedList } from '../../../../lib/wire/protobuf/encoded-list.ts';
import { FRAGMENT_BYTES_MAX } from '../etcd-limits.ts';

/** The events of one watch, for complete revisions. */
export interface Batch {
  readonly events: readonly Uint8Array[];
  readonly lastRevision: number;
}

/** An event that is kept gets its own buffer, or it would retain those that share one with it. */
export function encodeEvent(
  event: Event,
  { prevKv, isKept = false }: { readonly prevKv: boolean; readonly isKept?: boolean },
): Uint8Array {
  const response = { events: [prevKv ? event : { type: event.type, kv: event.kv }] };
  if (!isKept) return WatchResponse.encode(response);
  return WatchResponse.encodeInto(response, Buffer.allocUnsafeSlow);
}

/** The events of each response: one, or several if the watch allows fragments. */
export function fragmentsOf(
  events: readonly Uint8Array[],
  { fragment }: { readonly fragment: boolean },
): readonly EncodedList<Event>[] {
  let part = new EncodedList(Event);
  const parts = [part];
  for (const event of events) {
    if (fragment && part.length > 0 && part.bytes + event.length > FRAGMENT_BYTES_MAX) {
      part = new EncodedList(Event);
      parts.push(part);
    }
    part.add(event);
  }
  return parts;
}
