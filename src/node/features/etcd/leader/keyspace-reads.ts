// Executes the reads of keyspaces, at the leader or at a follower on the node that a client has
// called. A read runs in steps, on its keyspace's share of the thread. Commands are applied between
// the steps, so a read uses one fixed position in the history.

import { epochAt } from '../../../../lib/api/keyspace/change-service.ts';
import { SharedLimit } from '../../../../lib/collections/shared-limit.ts';
import { assert } from '../../../../lib/kernel/assert.ts';
import { EMPTY } from '../../../../lib/kernel/bytes.ts';
import { cancelled, invalid, MatrixError } from '../../../../lib/kernel/errors.ts';
import { RECORD_COST, type Steps } from '../../../../lib/kernel/steps.ts';
import type { QueuedCall } from '../../../../lib/retry/deadline-queue.ts';
import type { SerialQueues } from '../../../../lib/retry/serial-queues.ts';
import { RangeRequest_SortTarget, TxnRequest } from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import type {
  KeyspaceHistory,
  KeyspaceRange,
  KeyspaceRangePage,
  KeyspaceResponse,
} from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import type { ShardAccess } from '../../../core/store/shard-access.ts';
import type { StoreContext } from '../../../core/store/store-context.ts';
import { etcdError, failureOf } from '../etcd-error.ts';
import { HELD_BYTES_MAX } from '../etcd-limits.ts';
import { Authorizer } from '../state/auth/authorize.ts';
import { orZeroEpoch } from '../state/epochs.ts';
import type { KeyspaceMachine } from '../state/keyspace-machine.ts';
import { checkRevision, planTransaction } from '../state/plan-transaction.ts';
import { after, isBefore, type Position, rangeOf } from '../state/positions.ts';
import { decodeTransaction, parseTransaction } from '../state/transaction.ts';
import type { Lane, ThreadShare } from '../thread-share.ts';
import {
  COSTLY_MIN,
  estimateContinuations,
  estimateCost,
  estimateRangeCost,
  leaderQueues,
} from './command-cost.ts';
import { readHistoryPage } from './history-page.ts';
import type { Housekeeping } from './housekeeping.ts';
import type { KeyValueCache } from './key-value-cache.ts';
import { type Call, hasReached, type Leader, type Result, respond } from './leader-call.ts';
import { listLeases, packLeaseIds, timeToLive } from './lease-reads.ts';
import { readLoadedPage } from './loaded-page.ts';
import { readRangePage } from './range-page.ts';

export interface KeyspaceReadsOptions extends Pick<StoreContext, 'clock' | 'flushed'> {
  readonly shards: ShardAccess<KeyspaceMachine>;
  readonly thread: ThreadShare;
  readonly cache: KeyValueCache;
  housekeepingOf(leader: Leader): Housekeeping;
}

/** The memory for the values of all concurrent sorts by value. The largest allowed sort fits. */
const SORT_BYTES_MAX = 200 * 1024 * 1024;

export class KeyspaceReads {
  readonly #options: KeyspaceReadsOptions;
  readonly #sortMemory = new SharedLimit(SORT_BYTES_MAX);
  /** Cheap reads need no such queue, because a late one is dropped before it runs. */
  readonly #costlyReads: SerialQueues<Leader>;

  constructor(options: KeyspaceReadsOptions) {
    this.#options = options;
    this.#costlyReads = leaderQueues(options.clock, 'costly reads');
  }

  async run(call: Call): Promise<KeyspaceResponse> {
    const { shards } = this.#options;
    const start = (leader: Leader): Promise<KeyspaceResponse> => this.#start(leader, call);
    const leader = shards.readerAt(call);
    const position = positionOf(call);
    // Applied changes are committed, so a read of a position that is applied needs no quorum.
    const isSettled = leader.isLeader ? leader.hasAppliedOwnTerm : leader.machine.isOpen;
    if (position !== undefined && hasReached(leader, position) && isSettled)
      return await start(leader);
    const { case: type } = call.call;
    const needs = { wantsEngine: type === 'lease', followsCommits: type === 'history' };
    return await shards.whenReadable(call, { deadline: call.deadline, ...needs }, start);
  }

  #start(leader: Leader, call: Call): Promise<KeyspaceResponse> {
    const read = (): Promise<KeyspaceResponse> =>
      this.#options.thread.run(call.name, this.#steps(leader, call), laneOf(leader, call));
    const cost = costOf(leader, call);
    if (cost < COSTLY_MIN) return read();
    return this.#costlyReads.of(leader).run(asQueued(leader, call), read, cost);
  }

  *#steps(leader: Leader, call: Call): Steps<KeyspaceResponse> {
    const { clock, shards } = this.#options;
    const { budget } = call;
    if (call.signal?.aborted === true) throw cancelled();
    if (clock.now() > call.deadline)
      throw new MatrixError(
        'TIMEOUT',
        'The read has waited too long behind others of its keyspace',
      );
    // A stale replica may have missed the creation of its keyspace.
    if (call.isStaleRead === true && !leader.machine.isOpen) throw leader.notLeader();
    requireReadable(leader, call.call.case === 'loaded' ? call.call.value.source : undefined);
    budget?.check();
    const { revision } = leader.machine.state;
    let result: Result;
    try {
      result = yield* this.#read(leader, call);
    } catch (error) {
      throw shards.readFailed(call.shardId, error);
    }
    const response = respond(leader, result, revision);
    budget?.claim(response.sizeBytes);
    return response;
  }

  *#read(leader: Leader, call: Call): Steps<Result> {
    const { machine } = leader;
    const { revision } = machine.state;
    const { case: type, value } = call.call;
    const atNewest = <Value>(steps: Steps<Value>): Steps<Value> =>
      this.#holding(leader, after(revision), steps);
    const authorizer = call.user ? new Authorizer(machine, call.user) : undefined;
    switch (type) {
      case 'range':
        if (value.request !== undefined) authorizer?.range(value.request);
        return yield* this.#range(leader, value, call);
      case 'loaded': {
        const source = { revisions: machine.revisions, flushed: this.#options.flushed };
        const page = readLoadedPage({ lastKey: value.lastKey, revision }, source);
        yield page.kvs.length * RECORD_COST + page.totalBytes;
        return { case: 'range', value: page };
      }
      case 'history':
        return yield* this.#history(leader, value);
      case 'auth':
        return { case: 'auth', value: value === machine.auth.tag ? EMPTY : machine.auth.bytes };
      case 'lease': {
        const lease = yield* atNewest(timeToLive(leader, value));
        if (authorizer !== undefined) yield* authorizer.keys(lease.keys);
        return { case: 'lease', value: lease };
      }
      case 'leases':
        if (authorizer !== undefined) yield* atNewest(authorizer.allLeases());
        return value
          ? { case: 'leases', value: { leases: yield* listLeases(machine) } }
          : { case: 'leaseIds', value: yield* packLeaseIds(machine) };
      case 'evaluate': {
        const transaction = parseTransaction(TxnRequest.decode(value));
        if (authorizer !== undefined) yield* atNewest(authorizer.transaction(transaction));
        const options = { keyspace: machine, flushed: this.#options.flushed, isSliced: true };
        const { branches } = yield* atNewest(planTransaction(transaction, options));
        yield RECORD_COST + value.length;
        const outcome = { failure: '', revision, branches, changes: [], ttlSeconds: 0 };
        return { case: 'outcome', value: outcome };
      }
      default:
        throw new MatrixError('UNSUPPORTED', 'The leader of the keyspace runs an older release');
    }
  }

  *#range(leader: Leader, query: KeyspaceRange, call: Call): Steps<Result> {
    const { name } = call;
    const { flushed, cache, housekeepingOf } = this.#options;
    const { request, position, offset, lastKey, reader, neededRevision, pageBytes } = query;
    const { state, revisions } = leader.machine;
    if (request === undefined) throw invalid('Field request is missing');
    if (position === undefined) checkRevision(request.revision, state);
    else if (!hasReached(leader, position)) throw etcdError('futureRevision');
    const at = position ?? after(request.revision > 0 ? request.revision : state.revision);
    let heldBytes = 0;
    const charge = (bytes: number): void => {
      if (!this.#sortMemory.take(name, bytes)) throw etcdError('tooManyRequests');
      heldBytes += bytes;
    };
    try {
      const source = { revisions, flushed, cache, charge };
      const isFirst = isFirstPage(query);
      const wanted = { request, position: at, offset, lastKey, isFirst, pageBytes };
      const page = yield* this.#holding(leader, at, readRangePage(wanted, source));
      const isLocal = call.isFollowerRead === true || call.isStaleRead === true;
      if (isFirst && isLocal && needsSafePoint(query, page)) throw leader.notLeader();
      const needed = neededRevision || (page.isLast ? 0 : at.revision);
      if (needed > 0) housekeepingOf(leader).setSafePoint(reader, needed);
      else housekeepingOf(leader).release(reader);
      return { case: 'range', value: page };
    } finally {
      if (heldBytes > 0) this.#sortMemory.release(name, heldBytes);
    }
  }

  *#history(leader: Leader, query: KeyspaceHistory): Steps<Result> {
    const { from, lastRevision, watch, reader, pageBytes } = query;
    const { state, revisions } = leader.machine;
    if (from === undefined) throw invalid('Field from is missing');
    const last = Math.min(lastRevision || state.revision, state.revision);
    const epoch = epochAt(orZeroEpoch(leader.machine.epochs), last) ?? 'forgotten';
    const source = { revisions, flushed: this.#options.flushed };
    const steps = readHistoryPage({ from, lastRevision: last, watch, pageBytes }, source);
    try {
      const page = yield* this.#holding(leader, from, steps);
      const housekeeping = this.#options.housekeepingOf(leader);
      // A poll does not read the rest of a revision.
      if (lastRevision > 0 && page.next?.subRevision !== 0)
        housekeeping.setSafePoint(reader, from.revision);
      else housekeeping.release(reader);
      return { case: 'history', value: { ...page, epoch } };
    } catch (error) {
      if (failureOf(error) !== 'compacted') throw error;
      const compacted = Math.max(state.compacted, state.trimmed + Math.sign(state.trimmedChanges));
      return { case: 'history', value: { events: [], next: from, compacted, epoch } };
    }
  }

  /** Keeps the history from the position on, and ends the read if a step would not find it. */
  *#holding<Value>(leader: Leader, position: Position, steps: Steps<Value>): Steps<Value> {
    const { machine } = leader;
    const { revisions } = machine;
    const { readings } = this.#options.housekeepingOf(leader);
    readings.push(position.revision);
    try {
      for (;;) {
        if (machine.revisions !== revisions) throw leader.notLeader();
        requireReadable(leader);
        // A trim can still pass the position if it was proposed earlier, or by another leader.
        if (isBefore(position, machine.trimmed))
          throw leader.isLeader ? etcdError('compacted') : leader.notLeader();
        const next = steps.next();
        if (next.done === true) return next.value;
        yield next.value;
      }
    } finally {
      const at = readings.indexOf(position.revision);
      assert(at >= 0, 'A read must hold its revision until it ends');
      readings.splice(at, 1);
    }
  }
}

/** The position that the read needs. Undefined for the newest one. */
export function positionOf({ call: { case: type, value } }: Call): Position | undefined {
  if (type === 'range') return value.position;
  return type === 'history' ? after(value.lastRevision || (value.from?.revision ?? 0)) : undefined;
}

/** True for a response that cannot restart after a trim. Only the leader can delay a trim. */
function needsSafePoint({ position, pageBytes }: KeyspaceRange, page: KeyspaceRangePage): boolean {
  const mustContinue = position !== undefined || pageBytes > 0;
  return page.totalBytes > HELD_BYTES_MAX || (mustContinue && !page.isLast);
}

/** A sort of many keys, as for a snapshot, can take seconds. */
function laneOf({ machine }: Leader, { call }: Call): Lane {
  const request = call.case === 'range' ? call.value.request : undefined;
  if (request === undefined || request.sortTarget === RangeRequest_SortTarget.KEY) return 'short';
  return machine.revisions.index.estimateKeys(rangeOf(request)) > 0 ? 'long' : 'short';
}

function costOf({ machine }: Leader, { call: { case: type, value } }: Call): number {
  const { index } = machine.revisions;
  if (type === 'range') return estimateRangeCost(value, index);
  return type === 'evaluate' ? estimateCost(decodeTransaction(value), index).total : 0;
}

/** The later pages of a range precede new calls, and the first must leave time for them. */
function asQueued({ machine }: Leader, { call, deadline, signal }: Call): QueuedCall {
  if (call.case !== 'range') return { deadline, signal };
  const continuations = estimateContinuations(call.value, machine.revisions.index);
  return { deadline, signal, isContinued: !isFirstPage(call.value), continuations };
}

function isFirstPage({ offset, isRestarted }: KeyspaceRange): boolean {
  return offset === 0 && !isRestarted;
}

/** Throws if the replica is removed or installs a snapshot, because its records then disappear. */
function requireReadable(leader: Leader, loadingSource?: string): void {
  if (!leader.isActive || leader.isInstalling) throw leader.notLeader();
  if (loadingSource === undefined) leader.machine.requireOpen();
  else leader.machine.requireLoading(loadingSource);
}
