// What the clients of one keyspace have seen, and its check. One watch reports the changes of every
// revision. Each revision must then be the effect of exactly one call, or of the end of a lease,
// and each response must equal that of the model at its revision.

import { toMapKey } from '../../../src/lib/kernel/bytes.ts';
import type { Event } from '../../../src/lib/wire/gen/etcd/mvcc_pb.ts';
import { type TxnRequest, TxnResponse } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { violated } from '../invariants/violation.ts';
import type { Term } from '../watches/lifetimes.ts';
import type { Ending } from './etcd-calls.ts';
import { applyChange, type Change, Execution, revocation, type State, show } from './model.ts';

/** What had been acknowledged when a call began. It must take effect after that. */
export interface Floor {
  readonly revision: number;
  readonly compacted: number;
}

export interface Call {
  readonly request: TxnRequest;
  /** The past revisions that any of its branches reads. */
  readonly reads: readonly number[];
  readonly floor: Floor;
  readonly ending: Ending<TxnResponse>;
}

export class KeyspaceHistory {
  floor: Floor = { revision: 1, compacted: 0 };
  /** The highest revision to which a client has tried to compact. */
  compactedMax = 0;
  readonly leases = new Map<bigint, Term>();
  /** By revision. A new keyspace is at revision 1. */
  readonly states: State[] = [new Map(), new Map()];
  readonly changes: Change[][] = [[], []];
  readonly #calls: Call[] = [];
  /** By revision: when a client first knew that it had been reached. */
  readonly #seenMs = [0, 0];
  readonly #now: () => number;

  constructor(now: () => number) {
    this.#now = now;
  }

  /** The changes are known up to this revision. */
  get known(): number {
    return this.states.length - 1;
  }

  /** Called with the revision of each response. */
  saw(revision = 0, floor?: Floor): void {
    if (floor !== undefined && revision < floor.revision)
      violated(`A response has revision ${revision}, after ${floor.revision} was acknowledged`);
    while (this.#seenMs.length <= revision) this.#seenMs.push(this.#now());
    this.floor = { ...this.floor, revision: this.#seenMs.length - 1 };
  }

  /** Called with the events of a watch on all keys. */
  learn(events: readonly Event[]): void {
    for (const [revision, ofRevision] of Map.groupBy(events, ({ kv }) => kv?.modRevision)) {
      if ((revision ?? 0) <= this.known) continue;
      if (revision !== this.known + 1)
        violated(`A watch on all keys gets revision ${revision} after ${this.known}`);
      const state = new Map(this.states.at(-1));
      for (const event of ofRevision) applyChange(state, event);
      this.states.push(state);
      this.changes.push(ofRevision.map(({ type, kv }) => ({ type, kv })));
    }
  }

  add(call: Call): void {
    const { ending, floor, reads } = call;
    this.#calls.push(call);
    if (ending.type === 'ok') this.saw(ending.result.header?.revision, floor);
    else if (ending.failure !== undefined) {
      // The history that a response is read from may also be compacted during the call.
      const isJustified =
        ending.failure === 'compacted'
          ? Math.min(...reads, floor.revision) < this.compactedMax
          : ending.failure === 'futureRevision'
            ? Math.max(...reads) > floor.revision
            : ending.failure === 'leaseNotFound';
      if (!isJustified) violated(`${describe(call)} fails with ${ending.failure}`);
    }
  }

  /** All changes up to the floor must be known. Throws InvariantViolation. */
  check(): void {
    const written = new Set<number>();
    for (const call of this.#calls) {
      const revision = this.#checkResponse(call);
      if (revision === undefined) continue;
      if (written.has(revision)) violated(`Two calls have written revision ${revision}`);
      written.add(revision);
    }
    const unknown = this.#calls.filter(({ ending }) => ending.type === 'unknown');
    const authors = new Map<Call, number>();
    // Equal deletes can explain the same revisions, so this finds a bipartite matching.
    const assign = (revision: number, tried: Set<Call>): boolean =>
      unknown.some((call) => {
        if (tried.has(call) || !this.#mayHaveWritten(call, revision)) return false;
        tried.add(call);
        const other = authors.get(call);
        if (other !== undefined && !assign(other, tried)) return false;
        authors.set(call, revision);
        return true;
      });
    for (let revision = 2; revision <= this.known; revision += 1) {
      if (written.has(revision) || this.#endsLease(revision) || assign(revision, new Set()))
        continue;
      const changes = show(this.changes[revision]);
      violated(
        `No call and no lease that may have ended explains revision ${revision}: ${changes}`,
      );
    }
    for (const term of this.leases.values()) term.ended(term.endedMs);
  }

  /** Returns the revision that the call has written. */
  #checkResponse(call: Call): number | undefined {
    const { request, floor, ending } = call;
    if (ending.type !== 'ok') return undefined;
    const revision = ending.result.header?.revision ?? 0;
    const isWrite = hasWritten(ending.result);
    const before = isWrite ? revision - 1 : revision;
    const model = new Execution(request, { states: this.states, revision: before });
    const what = `${describe(call)} at revision ${revision}`;
    if (before < floor.revision) violated(`${what} writes a revision that existed before it`);
    if (!isReadable(model, { ...floor, revision: before }))
      violated(`${what} reads a compacted or future revision`);
    const actual = [ending.result, isWrite ? this.changes[revision] : []];
    const [got, wanted] = [show(actual), show([model.response, model.changes])];
    if (got !== wanted)
      violated(`${what} has the response and changes\n${got} instead of\n${wanted}`);
    return isWrite ? revision : undefined;
  }

  #mayHaveWritten({ request, floor }: Call, revision: number): boolean {
    if (revision <= floor.revision) return false;
    const model = new Execution(request, { states: this.states, revision: revision - 1 });
    const isPossible = isReadable(model, { ...floor, revision: revision - 1 });
    return isPossible && show(model.changes) === show(this.changes[revision]);
  }

  #endsLease(revision: number): boolean {
    const [state = new Map(), changes = []] = [this.states[revision - 1], this.changes[revision]];
    const key = changes[0]?.kv?.key;
    const lease = (key && state.get(toMapKey(key))?.lease) ?? 0n;
    const mayEndMs = this.leases.get(lease)?.mayEndMs ?? Number.POSITIVE_INFINITY;
    if ((this.#seenMs[revision] ?? 0) < mayEndMs) return false;
    return show(revocation(lease, { state, revision: revision - 1 })) === show(changes);
  }
}

function isReadable({ reads }: Execution, { compacted, revision }: Floor): boolean {
  return reads.every((read) => read >= compacted && read <= revision);
}

function hasWritten({ responses }: TxnResponse): boolean {
  return responses.some(({ response: { case: type, value } }) => {
    if (type === 'responseTxn') return hasWritten(TxnResponse.decode(value));
    return type === 'responsePut' || (type === 'responseDeleteRange' && value.deleted > 0);
  });
}

function describe({ request, floor }: Call): string {
  return `The call ${show(request)}, which began after ${show(floor)},`;
}
