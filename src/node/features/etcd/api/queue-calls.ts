// etcd's Lock and Election services. Both are a queue of keys `NAME/LEASE`, in the order of their
// creation. etcd's client libraries build the same keys, so they share a lock with these calls.

import { assert, must } from '../../../../lib/kernel/assert.ts';
import { concatBytes, EMPTY, equalBytes, prefixEnd, utf8 } from '../../../../lib/kernel/bytes.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import type {
  CampaignRequest,
  CampaignResponseInit,
  LeaderKey,
  LeaderRequest,
  LeaderResponse,
  ProclaimRequest,
  ResignRequest,
} from '../../../../lib/wire/gen/etcd/election_pb.ts';
import type {
  LockRequest,
  LockResponseInit,
  UnlockRequest,
} from '../../../../lib/wire/gen/etcd/lock_pb.ts';
import { Event_EventType, type EventInit } from '../../../../lib/wire/gen/etcd/mvcc_pb.ts';
import {
  Compare_CompareResult,
  Compare_CompareTarget,
  RangeRequest_SortOrder as Order,
  PutRequest,
  type RangeRequest,
  RangeRequest_SortTarget,
  type RequestOp,
  type ResponseHeader,
  type TxnResponse,
  WatchCreateRequest,
  type WatchResponseInit,
} from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import type { KeyspaceContext, KeyspaceRouter } from '../client/keyspace-router.ts';
import type { LeaderMonitor } from '../client/leader-monitor.ts';
import { RangeCursor, rangeRequest } from '../client/ranges.ts';
import { type EtcdCall, type ResponseSink, runBudgeted, stepOf } from '../etcd-call.ts';
import { etcdError } from '../etcd-error.ts';
import { whole } from '../large-response.ts';
import type { ThreadShare } from '../thread-share.ts';
import type { Feeds } from '../watch/feeds.ts';
import { WatchStream } from '../watch/watch-stream.ts';
import type { KvCalls } from './kv-calls.ts';
import type { LeaseCalls } from './lease-calls.ts';

export interface QueueCallsOptions {
  readonly clock: Clock;
  readonly router: KeyspaceRouter;
  readonly leaders: LeaderMonitor;
  readonly feeds: Feeds;
  readonly thread: ThreadShare;
  readonly kv: KvCalls;
  readonly leases: LeaseCalls;
}

interface Headed {
  readonly header: ResponseHeader | undefined;
}

type Watched = Pick<RangeRequest, 'key' | 'rangeEnd'> & Headed;
type Operation = RequestOp['request'];

/** The TTL of the lease that a caller without one gets. Nobody renews that lease. */
const DEFAULT_TTL_SECONDS = 60;
const LEAVE_MS = 5000;

export class QueueCalls {
  readonly #options: QueueCallsOptions;

  constructor(options: QueueCallsOptions) {
    this.#options = options;
  }

  async lock(request: LockRequest, call: EtcdCall): Promise<LockResponseInit> {
    const { header, leader } = await this.campaign({ ...request, value: EMPTY }, call);
    return { header, key: leader?.key };
  }

  unlock({ key }: UnlockRequest, context: KeyspaceContext): Promise<object> {
    return this.#options.kv.deleteRange({ key, rangeEnd: EMPTY, prevKv: false }, context);
  }

  async campaign(request: CampaignRequest, call: EtcdCall): Promise<CampaignResponseInit> {
    const { clock, kv } = this.#options;
    const { leader, isNew } = await this.#join(request, call);
    // A caller that repeats its call may hold the lock already, and must not lose it to an error.
    let mayHold = !isNew;
    try {
      for (let ahead = await this.#keyAhead(leader, call); ahead !== undefined;) {
        mayHold = false;
        await this.#watch(ahead, { call }, ({ type }) => type === Event_EventType.DELETE);
        if (call.signal.aborted) throw etcdError('stopped');
        ahead = await this.#keyAhead(leader, call);
      }
      const own = rangeRequest({ key: leader.key });
      const { header, kvs } = whole(await kv.range(own, stepOf(call, clock)));
      if (kvs.last?.createRevision !== leader.rev) throw etcdError('sessionExpired');
      return { header, leader };
    } catch (error) {
      if (mayHold) throw error;
      // Leave the queue, or the key would block later waiters until its lease ends.
      const context = { keyspace: call.keyspace, deadline: clock.now() + LEAVE_MS };
      await this.resign({ leader }, context).catch(() => undefined);
      throw error;
    }
  }

  async proclaim({ leader, value }: ProclaimRequest, context: KeyspaceContext): Promise<Headed> {
    if (leader === undefined) throw etcdError('leaderMissing');
    const response = await this.#ifCreatedAt(leader, { success: put(leader, value) }, context);
    if (!response.succeeded) throw etcdError('notElected');
    return response;
  }

  async resign({ leader }: ResignRequest, context: KeyspaceContext): Promise<Headed> {
    if (leader === undefined) throw etcdError('leaderMissing');
    const value = { key: leader.key, rangeEnd: EMPTY, prevKv: false };
    const success = { case: 'requestDeleteRange', value } as const;
    return await this.#ifCreatedAt(leader, { success }, context);
  }

  async leader({ name }: LeaderRequest, context: KeyspaceContext): Promise<LeaderResponse> {
    const { header, kvs } = whole(
      await this.#options.kv.range(queueOf(name, Order.ASCEND), context),
    );
    if (kvs.length === 0) throw etcdError('noneElected');
    return { header, kv: kvs.last };
  }

  /** Sends each leader, and each value that it proclaims. */
  async observe(
    { name }: LeaderRequest,
    sink: ResponseSink<object>,
    call: EtcdCall,
  ): Promise<void> {
    const { clock, router } = this.#options;
    const queue = queueOf(name, Order.ASCEND);
    while (!call.signal.aborted) {
      await sink.ready();
      const { header, key } = await runBudgeted({ clock, call, sink }, async (context) => {
        const { header, value } = await new RangeCursor(router, { request: queue }).next(context);
        const first = value.kvs.last;
        if (first !== undefined) sink.send({ header, kv: first });
        // The key is copied, because a view would keep the value's buffer alive during the watch.
        return { header, key: first && Uint8Array.from(first.key) };
      });
      const keys = key === undefined ? queue : { key, rangeEnd: EMPTY };
      await this.#watch({ ...keys, header }, { call, sink }, (event, revision) => {
        if (key === undefined || event.type === Event_EventType.DELETE) return true;
        sink.send({ header: { ...header, revision }, kv: event.kv });
        return false;
      });
    }
  }

  /** Adds the caller's key to the queue. A caller that repeats its call keeps its place. */
  async #join(
    { name, value, lease: given }: CampaignRequest,
    call: EtcdCall,
  ): Promise<{ leader: LeaderKey; isNew: boolean }> {
    const context = stepOf(call, this.#options.clock);
    const grant = { ID: 0n, TTL: DEFAULT_TTL_SECONDS };
    const lease = given || (await this.#options.leases.grant(grant, context)).ID;
    const key = concatBytes(name, utf8(`/${lease.toString(16)}`));
    const absent = { name, key, lease, rev: 0 };
    const failure = { case: 'requestRange', value: rangeRequest({ key }) } as const;
    const branches = { success: put(absent, value), failure };
    const { header, responses } = await this.#ifCreatedAt(absent, branches, context);
    const found = responses[0]?.response;
    const old = found?.case === 'responseRange' ? [...found.value.kvs][0] : undefined;
    const leader = { ...absent, rev: old?.createRevision ?? revisionOf(header) };
    if (old && !equalBytes(old.value, value)) await this.proclaim({ leader, value }, context);
    return { leader, isNew: old === undefined };
  }

  /** The previous key in the queue. A waiter watches only that, so a release wakes one waiter. */
  async #keyAhead({ name, rev }: LeaderKey, call: EtcdCall): Promise<Watched | undefined> {
    const { clock, kv } = this.#options;
    const ahead = { ...queueOf(name, Order.DESCEND), maxCreateRevision: rev - 1 };
    const { header, kvs } = whole(await kv.range(ahead, stepOf(call, clock)));
    const { last } = kvs;
    return last && { key: last.key, rangeEnd: EMPTY, header };
  }

  /** Follows the events after the header's revision, until `isLast` or a compaction ends it. */
  async #watch(
    { key, rangeEnd, header }: Watched,
    { call, sink }: { readonly call: EtcdCall; readonly sink?: ResponseSink<object> },
    isLast: (event: EventInit, revision: number) => boolean,
  ): Promise<void> {
    const ended = new AbortController();
    const end = (): void => ended.abort();
    let isRejected = false;
    const send = ({ events = [], created, canceled }: WatchResponseInit): void => {
      isRejected = created === true && canceled === true;
      if (ended.signal.aborted) return;
      if (canceled || [...events].some((event) => isLast(event, event.kv?.modRevision ?? 0))) end();
    };
    const startRevision = revisionOf(header) + 1;
    const value = {
      ...WatchCreateRequest.decode(EMPTY),
      key,
      rangeEnd,
      startRevision,
      fragment: true,
    };
    const { clock, router, leaders, feeds, thread } = this.#options;
    const stream = new WatchStream({
      clock,
      router,
      leaders,
      feeds,
      thread,
      call: { ...call, signal: ended.signal },
      sink: {
        ready: () => sink?.ready(),
        send,
        sendLarge: async () => assert(false, 'A watch with `fragment` sends no large response'),
        ...(sink?.withBudget && { withBudget: sink.withBudget.bind(sink) }),
      },
    });
    if (call.signal.aborted) return;
    call.signal.addEventListener('abort', end);
    try {
      await stream.run([{ requestUnion: { case: 'createRequest', value } }]);
    } finally {
      call.signal.removeEventListener('abort', end);
    }
    if (isRejected) throw etcdError('tooManyRequests');
  }

  #ifCreatedAt(
    { key, rev }: LeaderKey,
    { success, failure }: { readonly success: Operation; readonly failure?: Operation },
    context: KeyspaceContext,
  ): Promise<TxnResponse> {
    const compare = {
      key,
      rangeEnd: EMPTY,
      target: Compare_CompareTarget.CREATE,
      result: Compare_CompareResult.EQUAL,
      targetUnion: { case: 'createRevision', value: rev },
    } as const;
    const branches = {
      success: [{ request: success }],
      failure: failure ? [{ request: failure }] : [],
    };
    return this.#options.kv.txn({ compare: [compare], ...branches }, context).then(whole);
  }
}

/** A request for the oldest (ASCEND) or the newest (DESCEND) key of the queue. */
function queueOf(name: Uint8Array, sortOrder: Order): RangeRequest {
  const key = concatBytes(name, utf8('/'));
  const sortTarget = RangeRequest_SortTarget.CREATE;
  return rangeRequest({ key, rangeEnd: prefixEnd(key), sortTarget, sortOrder, limit: 1 });
}

function revisionOf(header: ResponseHeader | undefined): number {
  return must(header, 'A response of the KV service must have a header').revision;
}

function put({ key, lease }: LeaderKey, value: Uint8Array): Operation {
  return { case: 'requestPut', value: { ...PutRequest.decode(EMPTY), key, value, lease } };
}
