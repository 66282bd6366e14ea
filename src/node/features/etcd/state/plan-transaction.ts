// Decides what a transaction does, without changing anything. All comparisons, even nested ones,
// see the state before it. Every replica also validates its reads, because one that skipped them
// would apply a transaction that the others reject (etcd#18667).

import { compareBytes, EMPTY, toMapKey } from '../../../../lib/kernel/bytes.ts';
import { ITEM_COST, RECORD_COST, type Steps } from '../../../../lib/kernel/steps.ts';
import {
  type Compare,
  Compare_CompareResult,
  Compare_CompareTarget,
  type PutRequest,
  type RangeRequest,
} from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import type { KeyspaceState } from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import type { RecordReader } from '../../../core/storage/write-buffer.ts';
import { etcdError } from '../etcd-error.ts';
import { INDEX_ENTRY_BYTES, VISITED_KEYS_MAX } from '../etcd-limits.ts';
import { type Change, liveOrNone } from './keys/change.ts';
import type { Batch } from './keys/key-index.ts';
import type { Lease, Leases } from './leases.ts';
import { after, type IndexRange, rangeOf } from './positions.ts';
import type { Revisions, Usage } from './revisions.ts';
import type { KeyOperation, Transaction } from './transaction.ts';

export interface KeyspaceView {
  readonly state: Readonly<KeyspaceState>;
  readonly revisions: Revisions;
  readonly leases: Leases;
}

export interface Plan {
  /** Whether the comparisons held, for the transaction and each nested one that runs. */
  readonly branches: boolean[];
  readonly operations: KeyOperation[];
  /** The usage that the transaction's puts add. */
  readonly added: Usage;
}

export interface PlanOptions {
  readonly keyspace: KeyspaceView;
  readonly flushed: RecordReader;
  /** If false, the keys that a delete removes count against the visit limit, as in old logs. */
  readonly isSliced: boolean;
}

type Bounds = Pick<KeyspaceState, 'revision' | 'compacted'>;

const TOMBSTONES_PER_VISIT = 16;

/**
 * Only a transaction that does not write may see later commands applied between its steps. Throws
 * EtcdError or CorruptRecordError.
 */
export function planTransaction(transaction: Transaction, options: PlanOptions): Steps<Plan> {
  return new Planner(options).add(transaction);
}

/** A revision of 0 or less means the newest. */
export function checkRevision(revision: number, state: Bounds): void {
  if (revision > state.revision) throw etcdError('futureRevision');
  if (revision > 0 && revision < state.compacted) throw etcdError('compacted');
}

class Planner {
  readonly #plan: Plan = { branches: [], operations: [], added: { sizeBytes: 0, indexBytes: 0 } };
  readonly #keyspace: KeyspaceView;
  readonly #flushed: RecordReader;
  readonly #isSliced: boolean;
  /** As of the start of the transaction. */
  readonly #state: Bounds;
  #visited = 0;

  constructor({ keyspace, flushed, isSliced }: PlanOptions) {
    this.#keyspace = keyspace;
    this.#flushed = flushed;
    this.#isSliced = isSliced;
    this.#state = { revision: keyspace.state.revision, compacted: keyspace.state.compacted };
  }

  *add({ compare, success, failure }: Transaction): Steps<Plan> {
    let hasHeld = true;
    for (const one of compare) hasHeld &&= yield* this.#holds(one);
    this.#plan.branches.push(hasHeld);
    for (const operation of hasHeld ? success : failure) {
      if (operation.case === 'requestTxn') {
        yield* this.add(operation.value);
        continue;
      }
      this.#plan.operations.push(operation);
      yield ITEM_COST + operation.value.key.length;
      if (operation.case === 'requestPut') this.#checkPut(operation.value);
      else if (operation.case === 'requestRange') this.#checkRange(operation.value);
      else if (!this.#isSliced) this.#visit(yield* this.#visitTombstones(rangeOf(operation.value)));
    }
    return this.#plan;
  }

  #checkRange({ revision }: RangeRequest): void {
    checkRevision(revision, this.#state);
    // In a transaction, etcd also checks a negative revision. Its compacted revision starts at -1.
    if (revision < (this.#state.compacted > 0 ? 0 : -1)) throw etcdError('compacted');
  }

  #checkPut({ key, value, lease, ignoreValue, ignoreLease }: PutRequest): void {
    const { revisions, leases } = this.#keyspace;
    const latest = (): Change | undefined => revisions.index.latest(toMapKey(key));
    if (lease !== 0n) checkLease(leases.get(lease), latest);
    let valueBytes = value.length;
    if (ignoreValue || ignoreLease) {
      const current = liveOrNone(latest());
      if (current === undefined) throw etcdError('keyNotFound');
      if (ignoreValue) valueBytes = this.#visitValue(current);
    }
    this.#plan.added.sizeBytes += key.length + valueBytes;
    this.#plan.added.indexBytes += key.length + INDEX_ENTRY_BYTES;
  }

  /** As in etcd, an empty range fails a comparison of values, and has 0 in all other fields. */
  *#holds(compare: Compare): Steps<boolean> {
    const isByValue = compare.target === Compare_CompareTarget.VALUE;
    let isEmpty = true;
    yield ITEM_COST + compare.key.length;
    if (compare.rangeEnd.length > 0) yield* this.#visitTombstones(rangeOf(compare));
    for (const { changes, cost } of this.#keysOf(compare)) {
      yield cost;
      for (const change of changes) {
        isEmpty = false;
        this.#visit(1);
        if (isByValue) yield RECORD_COST + change.valueBytes;
        if (!isMet(compare, this.#order(compare, change))) return false;
      }
    }
    return !isEmpty || (!isByValue && isMet(compare, this.#order(compare)));
  }

  #keysOf(compare: Compare): Iterable<Batch> {
    const { index } = this.#keyspace.revisions;
    const { revision } = this.#state;
    if (compare.rangeEnd.length > 0) return index.scan(rangeOf(compare), after(revision));
    const change = index.at(toMapKey(compare.key), revision);
    return change === undefined ? [] : [{ changes: [change], cost: ITEM_COST }];
  }

  #order({ target, targetUnion: operand }: Compare, change?: Change): number {
    const orderOf = (own: number | bigint = 0, field: typeof operand.case): number => {
      const other = operand.case === field && operand.case !== 'value' ? (operand.value ?? 0) : 0;
      return own < other ? -1 : Number(own > other);
    };
    switch (target) {
      case Compare_CompareTarget.VERSION:
        return orderOf(change?.version, 'version');
      case Compare_CompareTarget.CREATE:
        return orderOf(change?.createRevision, 'createRevision');
      case Compare_CompareTarget.MOD:
        return orderOf(change?.revision, 'modRevision');
      case Compare_CompareTarget.LEASE:
        return orderOf(change?.lease, 'lease');
    }
    if (target !== Compare_CompareTarget.VALUE || change === undefined) return 0;
    this.#visitValue(change);
    const value = this.#keyspace.revisions.valueOf(change, this.#flushed);
    return compareBytes(value, operand.case === 'value' ? operand.value : EMPTY);
  }

  /** Counts the range's tombstones against the visit limit. Returns the number of live keys. */
  *#visitTombstones(range: IndexRange): Steps<number> {
    const { index } = this.#keyspace.revisions;
    const { live, absent } = yield* index.count(range, after(this.#state.revision));
    this.#visit(Math.floor(absent / TOMBSTONES_PER_VISIT));
    return live;
  }

  #visitValue({ valueBytes }: Change): number {
    this.#visit(valueBytes >> 10);
    return valueBytes;
  }

  #visit(keys: number): void {
    this.#visited += keys;
    if (this.#visited > VISITED_KEYS_MAX) throw etcdError('tooManyKeys');
  }
}

/** The keys of a lease are limited, because a revocation and `LeaseTimeToLive` list them all. */
function checkLease(lease: Lease | undefined, latest: () => Change | undefined): void {
  if (lease === undefined) throw etcdError('leaseNotFound');
  const isFull = lease.keys.size >= VISITED_KEYS_MAX;
  if (isFull && latest()?.lease !== lease.id) throw etcdError('leaseFull');
}

function isMet({ result }: Compare, order: number): boolean {
  switch (result) {
    case Compare_CompareResult.EQUAL:
      return order === 0;
    case Compare_CompareResult.GREATER:
      return order > 0;
    case Compare_CompareResult.LESS:
      return order < 0;
    default:
      return result !== Compare_CompareResult.NOT_EQUAL || order !== 0;
  }
}
