// Collects what other nodes keep only in memory: the events of Prophet's members, and the request
// totals and keyspace usage of all nodes. Nodes are asked directly, so both reports work without a
// Prophet leader, when they are needed most. A node that does not respond in time is left out.

import type { Clock } from '../../../lib/kernel/clock.ts';
import type { EventsRequest } from '../../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import type { PeerResponseBody } from '../../../lib/wire/protobuf/peer-messages.ts';
import type { CallContext } from '../../core/routing/call-context.ts';
import { collect, type FanOutOptions, REPORT_TIMEOUT_MS } from '../../core/routing/fan-out.ts';
import type { AddressBook } from '../../prophet/client/address-book.ts';
import {
  type ClusterEvent,
  EVENTS_MAX,
  type EventLog,
  type EventQuery,
  selectEvents,
} from '../../prophet/events/event-log.ts';
import type { ClusterStats, EventsView, NodeStats } from './admin-service.ts';

/** This node's share of the reports. */
export interface LocalReports {
  /** Empty unless this node has been Prophet's leader. */
  events(): readonly ClusterEvent[];
  stats(): NodeStats;
}

export function localReports(node: {
  readonly clock: Clock;
  readonly name: string;
  readonly requests: { totals(): Pick<NodeStats, 'reads' | 'writes'> };
  readonly etcd: { usage(): NodeStats['keyspaces'] };
  readonly prophet: { readonly eventLog: EventLog } | undefined;
}): LocalReports {
  const { clock, name, requests, etcd, prophet } = node;
  const startedAt = clock.now();
  return {
    events: () => prophet?.eventLog.events ?? [],
    stats: () => ({
      name,
      uptimeMs: Math.floor(clock.now() - startedAt),
      ...requests.totals(),
      keyspaces: etcd.usage(),
    }),
  };
}

export interface ClusterReportsOptions extends FanOutOptions {
  readonly clock: Clock;
  readonly addressBook: AddressBook;
  readonly reports: LocalReports;
}

/** The latest time that a Date can hold. A later event is dropped, as it would fail to format. */
const WALL_MS_MAX = 8.64e15;

export class ClusterReports {
  readonly #options: ClusterReportsOptions;
  /** Concurrent requests share one collection, which costs a call to every node. */
  #stats: Promise<ClusterStats> | undefined;

  constructor(options: ClusterReportsOptions) {
    this.#options = options;
  }

  async events(query: EventQuery, { deadline }: CallContext): Promise<EventsView> {
    const { clock, addressBook } = this.#options;
    const { limit, after } = query;
    const value = { limit, afterTerm: after.term, afterSequence: after.sequence };
    const { reports, unreachable } = await collect(this.#options, {
      nodes: addressBook.members,
      request: { case: 'events', value },
      deadline: Math.min(deadline, clock.now() + REPORT_TIMEOUT_MS),
      read: (response) => (response.case === 'events' ? response.value.events : undefined),
    });
    const received = reports.flat().filter(({ wallMs }) => wallMs <= WALL_MS_MAX);
    const all = [...this.#options.reports.events(), ...received];
    return { events: selectEvents(all, query), unreachable };
  }

  stats(): Promise<ClusterStats> {
    this.#stats ??= this.#collectStats().finally(() => {
      this.#stats = undefined;
    });
    return this.#stats;
  }

  async #collectStats(): Promise<ClusterStats> {
    const { clock, addressBook, reports: local } = this.#options;
    const { reports, unreachable } = await collect(this.#options, {
      nodes: [...addressBook.members, ...addressBook.stores],
      request: { case: 'stats', value: {} },
      deadline: clock.now() + REPORT_TIMEOUT_MS,
      read: (response, { name }): NodeStats | undefined => {
        // Another node may have taken over the address, and must not be counted twice.
        if (response.case !== 'stats' || response.value.name !== name) return undefined;
        const { uptimeMs, reads, writes, keyspaces } = response.value;
        return reads && writes && { name, uptimeMs, reads, writes, keyspaces };
      },
    });
    const byName = [local.stats(), ...reports].sort((a, b) => (a.name < b.name ? -1 : 1));
    return { nodes: byName, unreachable };
  }
}

export function handleEventsCall(request: EventsRequest, local: LocalReports): PeerResponseBody {
  const after = { term: request.afterTerm, sequence: request.afterSequence };
  const query = { limit: Math.min(request.limit, EVENTS_MAX), after };
  return { case: 'events', value: { events: selectEvents(local.events(), query) } };
}
