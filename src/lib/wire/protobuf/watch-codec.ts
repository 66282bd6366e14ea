// Converts the requests and results of a watch between protobuf and the types of `api/kv`.

import type { WatchEvent, WatchRequest, WatchResult } from '../../api/kv/watch-types.ts';
import type {
  WatchEventInit,
  WatchResponse,
  WatchResponseInit,
  WatchEvent as WireEvent,
  WatchRequest as WireRequest,
} from '../gen/matrixkv/v1/kv_pb.ts';

export function fromWatchRequest(request: WireRequest): Omit<WatchRequest, 'waitMs'> {
  const { start, end, token, initial } = request;
  return { start, end, initial, token: token === '' ? undefined : token };
}

export function toWatchResponse({ events, token, isListing }: WatchResult): WatchResponseInit {
  return { events: events.map(toWatchEvent), token, listing: isListing };
}

export function fromWatchResponse({ events, token, listing }: WatchResponse): WatchResult {
  return { events: events.map(fromWatchEvent), token, isListing: listing };
}

export function toWatchEvent({
  type,
  key,
  value,
  version,
  isInitial,
  isExpired,
}: WatchEvent): WatchEventInit {
  return {
    deleted: type === 'delete',
    key,
    value,
    version,
    initial: isInitial,
    expired: isExpired,
  };
}

export function fromWatchEvent({
  deleted,
  key,
  value,
  version,
  initial,
  expired,
}: WireEvent): WatchEvent {
  const event: WatchEvent = { type: deleted ? 'delete' : 'put', key, value, version };
  if (expired) return { ...event, isExpired: true };
  return initial ? { ...event, isInitial: true } : event;
}
