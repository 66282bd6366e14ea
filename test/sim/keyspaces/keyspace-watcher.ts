// A client that watches a keyspace. It keeps moving to other nodes, resumes after the last revision
// that it was told, and requests progress. Every response is kept for the check.

import { toMapKey } from '../../../src/lib/kernel/bytes.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import { between, chance } from '../../../src/lib/kernel/random.ts';
import { Event_EventType } from '../../../src/lib/wire/gen/etcd/mvcc_pb.ts';
import {
  Watch,
  WatchCreateRequest,
  WatchCreateRequest_FilterType,
  type WatchRequestInit,
  type WatchResponse,
} from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { violated } from '../invariants/violation.ts';
import { pick } from '../watches/node-calls.ts';
import { type EtcdClient, type EtcdStream, openStream, recode } from './etcd-calls.ts';
import type { Floor, KeyspaceHistory } from './keyspace-history.ts';
import { isIn, show } from './model.ts';
import { ALL_KEYS, drawRevision, drawSpan } from './requests.ts';

export interface WatcherOptions extends EtcdClient {
  readonly history: KeyspaceHistory;
  /** If set, it watches all keys from this revision on, and reports the changes. */
  readonly allFrom?: number;
  readonly isHealed: () => boolean;
  readonly signal: AbortSignal;
}

interface Cursor {
  readonly request: WatchCreateRequest;
  /** The first revision that it has not been told about. 0 means the next one. */
  next: number;
}

/** One watch on one stream. */
interface Opened {
  readonly cursor: Cursor;
  readonly startRevision: number;
  readonly floor: Floor;
  isActive: boolean;
}

/** These events claim to be all from revision `first` to that of the header. */
interface Delivery extends Pick<WatchResponse, 'events'> {
  readonly request: WatchCreateRequest;
  readonly first: number;
  readonly last: number;
  /** The revision whose events have no previous values, or 0. */
  readonly compacted: number;
}

const STREAM_MS_MAX = 3_000;
const STEP_MS_MAX = 300;
const STALLS_MS_MAX = [300, 300, 4_000];
const ALL_WATCHES = -1n;

export class KeyspaceWatcher {
  readonly #options: WatcherOptions;
  readonly #isComplete: boolean;
  readonly #deliveries: Delivery[] = [];
  #cursors: Cursor[] = [];

  constructor(options: WatcherOptions) {
    this.#options = options;
    const { allFrom } = options;
    this.#isComplete = allFrom !== undefined;
    if (allFrom !== undefined) this.#cursors = [{ request: watchOf(ALL_KEYS), next: allFrom }];
  }

  /** Whether all its watches have been told about this revision. */
  hasReached(revision: number): boolean {
    return this.#cursors.every(({ next }) => next > revision);
  }

  async run(): Promise<void> {
    const { clock, random, signal } = this.#options;
    while (!signal.aborted) {
      if (!this.#isComplete && (this.#cursors.length === 0 || chance(random, 1, 2)))
        this.#cursors = Array.from({ length: between(random, 1, 2) }, () => this.#drawCursor());
      await this.#follow();
      await sleep(clock, between(random, 1, STEP_MS_MAX));
    }
  }

  /** Throws InvariantViolation. */
  check(): void {
    const { changes, states } = this.#options.history;
    for (const { request, first, last, events, compacted } of this.#deliveries) {
      const expected = changes.slice(first, last + 1).flatMap((ofRevision, offset) =>
        ofRevision.flatMap(({ type, kv }) => {
          const { NOPUT, NODELETE } = WatchCreateRequest_FilterType;
          const isFiltered = request.filters.includes(
            type === Event_EventType.PUT ? NOPUT : NODELETE,
          );
          if (kv === undefined || isFiltered || !isIn(request, kv.key)) return [];
          const previous = states[first + offset - 1]?.get(toMapKey(kv.key));
          const hasPrevious = request.prevKv && kv.modRevision !== compacted;
          return [{ type, kv, prevKv: hasPrevious ? previous : undefined }];
        }),
      );
      if (show(events) === show(expected)) continue;
      const what = `From revision ${first} to ${last}, the watch ${show(request)}`;
      violated(`${what} gets\n${show(events)} instead of\n${show(expected)}`);
    }
  }

  /** After the faults it stays on its stream, so that a watch that is stuck shows. */
  async #follow(): Promise<void> {
    const { clock, random, history, scheduler, signal, isHealed } = this.#options;
    const { floor } = history;
    const watches = this.#cursors.map(
      (cursor): Opened => ({ cursor, startRevision: cursor.next, floor, isActive: false }),
    );
    let requested: Floor | undefined;
    const receive = (response: WatchResponse): void => {
      const isForAll = response.watchId === ALL_WATCHES && !response.created;
      history.saw(response.header?.revision, isForAll ? requested : undefined);
      if (isForAll) requested = undefined;
      const concerned = isForAll
        ? watches.filter(({ isActive }) => isActive)
        : [watches[Number(response.watchId) - 1] ?? violated(`A watch gets ${show(response)}`)];
      for (const watch of concerned) this.#receive(watch, response);
      // A client that stops reading right after `created` has its backlog still to come.
      if (!this.#isComplete && !isHealed() && chance(random, 1, response.created ? 3 : 50))
        stream?.stall(between(random, 1, pick(random, STALLS_MS_MAX)));
    };
    const stream: EtcdStream<WatchRequestInit> | undefined = openStream(
      this.#options,
      Watch.methods.watch,
      (response) => {
        try {
          receive(response);
        } catch (error) {
          scheduler.fail(error);
        }
      },
    );
    if (stream === undefined) return;
    for (const [at, { cursor, startRevision }] of watches.entries()) {
      const value = { ...cursor.request, startRevision, watchId: BigInt(at + 1) };
      stream.send({ requestUnion: { case: 'createRequest', value } });
    }
    const endMs = clock.now() + between(random, 1, STREAM_MS_MAX);
    const isWanted = (): boolean =>
      watches.every(({ cursor }) => this.#cursors.includes(cursor)) &&
      (isHealed() || clock.now() < endMs);
    while (isWanted() && !stream.isOver() && !signal.aborted) {
      if (requested === undefined && chance(random, 1, 2)) {
        requested = history.floor;
        stream.send({ requestUnion: { case: 'progressRequest', value: {} } });
      }
      await sleep(clock, between(random, 1, STEP_MS_MAX));
    }
    stream.close();
  }

  #receive(watch: Opened, response: WatchResponse): void {
    const { history, world } = this.#options;
    const { cursor, startRevision, floor } = watch;
    const { header, created, canceled, compactRevision, events } = response;
    const last = header?.revision ?? 0;
    const what = `A watch that started at revision ${startRevision} and expects ${cursor.next}`;
    if (created === watch.isActive) violated(`${what} gets ${show(response)} out of order`);
    watch.isActive = !canceled;
    if (canceled) {
      if (compactRevision <= cursor.next || compactRevision > history.compactedMax)
        violated(`${what} is canceled with ${show(response)}`);
      // The changes of the compacted revision itself must still be there.
      this.#cursors = [{ ...cursor, next: compactRevision }];
      world.count('keyspace watch compacted');
    } else if (created) {
      history.saw(last, floor);
      cursor.next ||= last + 1;
    } else {
      if (last < Math.max(cursor.next - 1, startRevision))
        violated(`${what} is told revision ${last}`);
      // A compaction that ran beside the creation may or may not have preceded it.
      const isCompacted =
        startRevision === floor.compacted ||
        (startRevision <= history.compactedMax &&
          !events.some(({ kv, prevKv }) => prevKv && kv?.modRevision === startRevision));
      const compacted = isCompacted ? startRevision : 0;
      const { request, next: first } = cursor;
      this.#deliveries.push({ request, first, last, events, compacted });
      cursor.next = last + 1;
      if (this.#isComplete) history.learn(events);
      if (this.#isComplete && history.known < last) violated(`${what} skips to revision ${last}`);
      if (events.length === 0) world.count('keyspace watch progress');
    }
  }

  #drawCursor(): Cursor {
    const { random, history } = this.#options;
    const filters = chance(random, 1, 4) ? [random.below(2)] : [];
    const span = chance(random, 1, 2) ? ALL_KEYS : drawSpan(random);
    const future = history.floor.revision + between(random, 2, 30);
    const past = drawRevision(this.#options);
    const next = pick(random, [0, future, past, past]);
    return { request: watchOf({ ...span, filters, prevKv: chance(random, 1, 2) }), next };
  }
}

function watchOf(fields: Partial<WatchCreateRequest>): WatchCreateRequest {
  return recode(WatchCreateRequest, { ...fields, progressNotify: true });
}
