// Follows the events of one keyspace for all watches of a node, with one poll: at the node's own
// replica, or else at the leader. It passes on only complete revisions.

import { type Clock, sleep } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { ResponseHeader } from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import type { KeyspaceHistoryPage } from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import type { KeyspaceRouter, Reply } from '../client/keyspace-router.ts';
import type { LeaderMonitor } from '../client/leader-monitor.ts';
import { HISTORY_WAIT_MS } from '../leader/keyspace-leader.ts';
import { after } from '../state/positions.ts';
import { Subscriptions } from './subscriptions.ts';

export interface FeedOptions {
  readonly clock: Clock;
  readonly router: KeyspaceRouter;
  readonly leaders: LeaderMonitor;
  readonly keyspace: string;
  /** The feed starts after this header's revision. */
  readonly header: ResponseHeader;
  readonly authTag: number;
  /** The limit on the size of the events that the feed keeps. */
  readonly bytesMax: () => number;
}

/** A poll fails if it takes this much longer than its wait. */
const OVERDUE_MS = 3000;
const RETRY_MS = 100;

/** Spaces the attempts of a read for a watch. One that has failed slowly is repeated at once. */
export async function backOff(clock: Clock, startedAt: number, signal: AbortSignal): Promise<void> {
  const leftMs = startedAt + RETRY_MS - clock.now();
  if (leftMs > 0) await sleep(clock, leftMs, signal);
}

export class Feed {
  /** The header at the feed's newest revision, which never decreases. */
  header: ResponseHeader;
  readonly subscriptions: Subscriptions;
  /** Identifies the users and roles at the revision of `header`, or later ones. */
  authTag: number;
  isLeaderless = false;
  /** Ends the watches, for example because the keyspace was deleted. */
  failure: unknown;
  /** Called after each poll. */
  readonly listeners = new Set<() => void>();
  readonly #options: FeedOptions;
  readonly #closed = new AbortController();

  constructor(options: FeedOptions) {
    this.#options = options;
    this.header = options.header;
    this.authTag = options.authTag;
    this.subscriptions = new Subscriptions(options.header.revision);
  }

  start(): void {
    this.#follow().catch((error: unknown) => this.close(error));
  }

  close(failure: unknown): void {
    this.failure ??= failure;
    this.#closed.abort();
    this.#notify();
  }

  async #follow(): Promise<void> {
    const { clock, router, leaders, keyspace } = this.#options;
    const { signal } = this.#closed;
    while (!signal.aborted) {
      const startedAt = clock.now();
      const deadline = startedAt + HISTORY_WAIT_MS + OVERDUE_MS;
      const context = {
        keyspace,
        deadline,
        signal,
        whenStalled: 'wait',
        allowsFollower: true,
      } as const;
      try {
        this.#add(await router.poll(after(this.header.revision), context));
        this.isLeaderless = false;
      } catch (error) {
        if (!(error instanceof MatrixError)) throw error;
        if (signal.aborted) return;
        // A slow leader must not end the watches, or their clients add load by listing again.
        this.isLeaderless = error.code !== 'OVERLOADED' && !(await leaders.hasLeader(keyspace));
        await backOff(clock, startedAt, signal);
      }
      this.#notify();
    }
  }

  #add({ header, value, authTag }: Reply<KeyspaceHistoryPage>): void {
    const { subscriptions } = this;
    const { events, next, compacted } = value;
    const { revision } = this.header;
    if (events.some(({ kv }) => kv === undefined))
      throw new MatrixError('INTERNAL', 'An event has no key');
    // Each watch has its permission checked again.
    if (authTag !== this.authTag) subscriptions.wakeAll();
    this.authTag = authTag;
    if (compacted > 0 || next?.subRevision !== 0) {
      // The next revision is trimmed or exceeds a page. Each watch reads its own part of it.
      this.header = compacted > 0 ? header : { ...header, revision: revision + 1 };
      subscriptions.skip(this.header.revision);
      return;
    }
    // An idle keyspace keeps no events: a client that has not taken them yet reads them again.
    if (subscriptions.bytes > 0)
      subscriptions.trim(events.length === 0 ? 0 : this.#options.bytesMax());
    subscriptions.publish(events, Math.max(revision, next.revision - 1));
    this.header = { ...header, revision: subscriptions.revision };
  }

  #notify(): void {
    for (const listener of this.listeners) listener();
  }
}
