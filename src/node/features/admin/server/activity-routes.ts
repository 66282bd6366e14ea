// What the cluster is doing: Prophet's recent events, and the statistics of all nodes.

import {
  type Events,
  type KeyspaceUsage,
  type ListedEvent,
  type Stats,
  unused,
} from '../../../../lib/api/admin/activity.ts';
import { formatTime } from '../../../../lib/kernel/clock.ts';
import { invalid } from '../../../../lib/kernel/errors.ts';
import { NO_ID } from '../../../../lib/kernel/ids.ts';
import {
  BEFORE_ALL_EVENTS,
  type ClusterEvent,
  EVENTS_MAX,
  type EventPosition,
} from '../../../prophet/events/event-log.ts';
import { REQUEST_SECONDS } from '../../../server/request-metrics.ts';
import {
  GET,
  jsonResponse,
  type Route,
  type RouteRequest,
  type RouteResponse,
} from '../../../server/routes/route.ts';
import type { AdminService, NodeStats } from '../admin-service.ts';

const EVENTS_DEFAULT = 100;
const EVENT_ID = /^(\d{1,15})-(\d{1,15})$/;

export function activityRoutes(admin: AdminService): Route[] {
  return [
    {
      ...GET,
      path: '/v1/events',
      permission: 'monitor',
      summary: 'Lists what Prophet did recently, and why: ?limit=&after=',
      query: ['limit', 'after'],
      handle: (request) => listEvents(admin, request),
    },
    {
      ...GET,
      path: '/v1/stats',
      permission: 'monitor',
      summary: 'Request counts and latency histograms of every node, and the usage of keyspaces',
      handle: () => stats(admin),
    },
  ];
}

async function listEvents(
  admin: AdminService,
  { query, context }: RouteRequest,
): Promise<RouteResponse> {
  const limit = query.limit(EVENTS_MAX) ?? EVENTS_DEFAULT;
  const view = await admin.events({ limit, after: positionOf(query.text('after')) }, context);
  const events = view.events.map(eventToJson);
  return jsonResponse({ events, unreachable: view.unreachable } satisfies Events);
}

function positionOf(id: string | undefined): EventPosition {
  if (id === undefined) return BEFORE_ALL_EVENTS;
  const match = EVENT_ID.exec(id);
  if (match !== null) return { term: Number(match[1]), sequence: Number(match[2]) };
  const text = `Parameter after is ${JSON.stringify(id)}, expected the id of an event, such as 7-12`;
  throw invalid(text);
}

function eventToJson(event: ClusterEvent): ListedEvent {
  const { reason, shardId, storeId } = event;
  return {
    id: `${event.term}-${event.sequence}`,
    time: formatTime(event.wallMs),
    type: event.type,
    severity: event.isWarning ? 'warning' : 'info',
    message: event.message,
    ...(reason !== '' && { reason }),
    ...(shardId !== NO_ID && { shardId }),
    ...(storeId !== NO_ID && { storeId }),
  };
}

async function stats(admin: AdminService): Promise<RouteResponse> {
  const { nodes, unreachable } = await admin.stats();
  return jsonResponse({
    latencyBucketsSeconds: REQUEST_SECONDS,
    nodes: nodes.map(({ name, uptimeMs, reads, writes }) => ({
      name,
      uptimeSeconds: uptimeMs / 1000,
      reads,
      writes,
    })),
    keyspaces: sumByKeyspace(nodes.flatMap(({ keyspaces }) => keyspaces)),
    unreachable,
  } satisfies Stats);
}

function sumByKeyspace(reports: NodeStats['keyspaces']): readonly KeyspaceUsage[] {
  const sums = new Map<string, KeyspaceUsage>();
  for (const { name, windowMs, requests, threadMicros, memoryBytes, watches, full } of reports) {
    const sum = sums.get(name) ?? unused(name);
    sums.set(name, {
      ...sum,
      ...(full.length > 0 && { full }),
      requestsPerSecond: sum.requestsPerSecond + (requests * 1000) / windowMs,
      threadShare: sum.threadShare + threadMicros / 1000 / windowMs,
      memoryBytes: sum.memoryBytes + memoryBytes,
      watches: sum.watches + watches,
    });
  }
  return [...sums.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
}
