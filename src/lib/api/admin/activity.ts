// The responses about what the nodes are doing: events, requests, usage, health and restores.

import { booleanIn, fractionIn, numberIn, stringIn, stringsIn } from '../../kernel/json-reader.ts';
import { type JsonOf, listOf, objectOf, oneOf, optional } from '../../kernel/json-shape.ts';

const EVENT = {
  id: stringIn,
  time: stringIn,
  type: stringIn,
  severity: oneOf<'info' | 'warning'>(),
  message: stringIn,
  reason: optional(stringIn),
  shardId: optional(numberIn),
  storeId: optional(numberIn),
};
export type ListedEvent = JsonOf<typeof EVENT>;

/** `GET /v1/events`: the events, oldest first, and the members whose events are missing. */
export const EVENTS = { events: listOf(EVENT), unreachable: stringsIn };
export type Events = JsonOf<typeof EVENTS>;

/** A keyspace's resource usage, summed over all nodes. Rates cover the last 5 to 10 seconds. */
export const KEYSPACE_USAGE = {
  name: stringIn,
  requestsPerSecond: fractionIn,
  /** Seconds of thread time per second, so 1 is the whole thread of one node. */
  threadShare: fractionIn,
  memoryBytes: numberIn,
  watches: numberIn,
  /** The limits that the keyspace has reached, if any, as its leader reports them. */
  full: optional(stringsIn),
};
export type KeyspaceUsage = JsonOf<typeof KEYSPACE_USAGE>;

/** Defaults to zero usage, because nodes do not report a keyspace that uses nothing. */
export function usageOf(name: string, reported: readonly KeyspaceUsage[]): KeyspaceUsage {
  return reported.find((usage) => usage.name === name) ?? unused(name);
}

export function unused(name: string): KeyspaceUsage {
  return { name, requestsPerSecond: 0, threadShare: 0, memoryBytes: 0, watches: 0 };
}

/** `GET /v1/stats`. */
export interface Stats {
  readonly latencyBucketsSeconds: readonly number[];
  readonly nodes: readonly NodeTotals[];
  /** Each keyspace's usage, summed over the nodes. Older releases omit this field. */
  readonly keyspaces?: readonly KeyspaceUsage[];
  readonly unreachable: readonly string[];
}

export interface NodeTotals extends Readonly<Record<'reads' | 'writes', RequestTotals>> {
  readonly name: string;
  readonly uptimeSeconds: number;
}

export interface RequestTotals {
  readonly requests: number;
  /** The requests that failed through no fault of the client. */
  readonly errors: number;
  /** The requests that were invalid or not allowed. Older releases omit this field. */
  readonly rejected?: number;
  /** Counts per latency bucket, then the overflow. Requests rejected on arrival are omitted. */
  readonly latency: readonly number[];
}

/** The fields of `GET /v1/health` that programs read. Older releases omit `tls` and `auth`. */
export const HEALTH = {
  tls: optional(objectOf({ fingerprint: optional(stringIn), authorities: optional(stringsIn) })),
  auth: optional(objectOf({ enabled: booleanIn, protected: optional(booleanIn) })),
  checks: listOf({ name: stringIn, warning: optional(stringIn) }),
};
export type NodeHealth = JsonOf<typeof HEALTH>;

/** `GET /v1/restore`. `RestoreStatus` explains the fields. */
export const RESTORE = {
  state: oneOf<'empty' | 'in-use' | 'restoring' | 'finishing' | 'restored'>(),
  backupId: optional(stringIn),
  awaited: optional(booleanIn),
};
export type Restore = JsonOf<typeof RESTORE>;
