// Collects what other nodes keep only in memory: the events of Prophet's members, and the request
// totals of all nodes. Nodes are asked directly, so both reports work without a Prophet leader,
// when they are needed most. A node that does not respond in time is left out.

import type { Clock } from '../../kernel/clock.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { NO_ID } from '../../kernel/ids.ts';
import type { MemberAddress } from '../../kernel/membership.ts';
import type { EventsRequest, PeerResponse } from '../../wire/gen/matrixkv/v1/peer_pb.ts';
import type { PeerQuestion, PeerResponseBody } from '../../wire/protobuf/peer-messages.ts';
import type { AddressBook } from '../cluster/address-book.ts';
import {
  type ClusterEvent,
  EVENTS_MAX,
  type EventLog,
  type EventQuery,
  selectEvents,
} from '../prophet/events/event-log.ts';
import type { Transport } from '../transport/transport.ts';
import type { CallContext, ClusterStats, EventsView, NodeStats } from './services.ts';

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
  readonly prophet: { readonly eventLog: EventLog } | undefined;
}): LocalReports {
  const { clock, name, requests, prophet } = node;
  const startedAt = clock.now();
  return {
    events: () => prophet?.eventLog.events ?? [],
    stats: () => ({ name, uptimeMs: Math.floor(clock.now() - startedAt), ...requests.totals() }),
  };
}

export interface ClusterReportsOptions {
  readonly clock: Clock;
  readonly transport: Pick<Transport, 'call'>;
  readonly addressBook: AddressBook;
  readonly nodeName: string;
  readonly reports: LocalReports;
}

interface Collected<Report> {
  readonly reports: readonly Report[];
  readonly unreachable: readonly string[];
}

/** Short, because the console polls these reports and a hanging node must not freeze it. */
const CALL_TIMEOUT_MS = 750;
/** The last time that a Date can hold. One later event would fail every response that has it. */
const WALL_MS_MAX = 8.64e15;

export class ClusterReports {
  readonly #options: ClusterReportsOptions;
  /** Concurrent requests share one collection, which costs a call to every node. */
  #stats: Promise<ClusterStats> | undefined;

  constructor(options: ClusterReportsOptions) {
    this.#options = options;
  }

  async events(query: EventQuery, { deadline }: CallContext): Promise<EventsView> {
    const { limit, after } = query;
    const value = { limit, afterTerm: after.term, afterSequence: after.sequence };
    const { reports, unreachable } = await this.#collect(this.#options.addressBook.members, {
      request: { case: 'events', value },
      deadline,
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
    const { addressBook, reports: local } = this.#options;
    const nodes = [...addressBook.members, ...addressBook.stores];
    const { reports, unreachable } = await this.#collect(nodes, {
      request: { case: 'stats', value: {} },
      deadline: Number.POSITIVE_INFINITY,
      read: (response, { name }): NodeStats | undefined => {
        // Another node may have taken over the address, and must not be counted twice.
        if (response.case !== 'stats' || response.value.name !== name) return undefined;
        const { uptimeMs, reads, writes } = response.value;
        return reads && writes && { name, uptimeMs, reads, writes };
      },
    });
    const byName = [local.stats(), ...reports].sort((a, b) => (a.name < b.name ? -1 : 1));
    return { nodes: byName, unreachable };
  }

  /** Calls each of the other nodes once, in parallel. */
  async #collect<Report>(
    nodes: readonly MemberAddress[],
    call: {
      readonly request: PeerQuestion;
      readonly deadline: number;
      readonly read: (
        response: PeerResponse['response'],
        node: MemberAddress,
      ) => Report | undefined;
    },
  ): Promise<Collected<Report>> {
    const { clock, transport, nodeName } = this.#options;
    const others = new Map(nodes.map((node) => [node.name, node]));
    others.delete(nodeName);
    const deadline = Math.min(call.deadline, clock.now() + CALL_TIMEOUT_MS);
    const reports: Report[] = [];
    const unreachable: string[] = [];
    const ask = async (node: MemberAddress): Promise<void> => {
      const report = await transport
        .call(node.address, { request: call.request }, { toStoreId: NO_ID, deadline })
        .then(({ response }) => call.read(response, node), ignoreCallFailure);
      if (report === undefined) unreachable.push(node.name);
      else reports.push(report);
    };
    await Promise.all([...others.values()].map(ask));
    return { reports, unreachable: unreachable.sort() };
  }
}

function ignoreCallFailure(error: unknown): undefined {
  if (error instanceof MatrixError) return undefined;
  throw error;
}

export function handleEventsCall(
  request: EventsRequest,
  local: LocalReports | undefined,
): PeerResponseBody {
  const after = { term: request.afterTerm, sequence: request.afterSequence };
  const query = { limit: Math.min(request.limit, EVENTS_MAX), after };
  return { case: 'events', value: { events: selectEvents(local?.events() ?? [], query) } };
}

export function handleStatsCall(local: LocalReports | undefined): PeerResponseBody {
  return { case: 'stats', value: local?.stats() ?? {} };
}
