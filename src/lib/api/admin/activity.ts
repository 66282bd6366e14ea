// The responses about what the nodes are doing: events, request totals, health and restores.

import { booleanIn, numberIn, stringIn, stringsIn } from '../../kernel/json-reader.ts';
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

/** `GET /v1/stats`. */
export interface Stats {
  readonly latencyBucketsSeconds: readonly number[];
  readonly nodes: readonly NodeTotals[];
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
  /** The count of each bucket, then of slower requests. It omits those rejected on arrival. */
  readonly latency: readonly number[];
}

/** The fields of `GET /v1/health` that programs read. Older releases omit `tls` and `auth`. */
export const HEALTH = {
  tls: optional(objectOf({ fingerprint: optional(stringIn), authorities: optional(stringsIn) })),
  auth: optional(objectOf({ enabled: booleanIn })),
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
