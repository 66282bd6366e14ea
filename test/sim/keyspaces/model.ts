// What etcd does with a transaction. It shares no code with the state machine, and covers only the
// requests that `drawRequest` generates.

import { EMPTY, toMapKey } from '../../../src/lib/kernel/bytes.ts';
import { Event_EventType, type KeyValue } from '../../../src/lib/wire/gen/etcd/mvcc_pb.ts';
import {
  type Compare,
  Compare_CompareResult,
  type RangeRequest,
  type RequestOp,
  type ResponseOpInit,
  TxnRequest,
  TxnResponse,
  type TxnResponseInit,
} from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';

/** The keys of one revision. */
export type State = ReadonlyMap<string, KeyValue>;

export interface Change {
  readonly type: Event_EventType;
  readonly kv: KeyValue | undefined;
}

type Span = { readonly key: Uint8Array; readonly rangeEnd?: Uint8Array };

const NO_KEY = { createRevision: 0, modRevision: 0, version: 0, value: EMPTY, lease: 0n };

/** One transaction, which runs after `revision`. */
export class Execution {
  readonly changes: Change[] = [];
  /** The past revisions that it reads. */
  readonly reads: number[] = [];
  readonly response: TxnResponseInit;
  readonly #states: readonly State[];
  readonly #revision: number;
  readonly #keys: Map<string, KeyValue>;

  constructor(request: TxnRequest, at: { states: readonly State[]; revision: number }) {
    this.#states = at.states;
    this.#revision = at.revision;
    this.#keys = new Map(at.states[at.revision]);
    this.response = this.#transact(request);
  }

  #transact({ compare, success, failure }: TxnRequest): TxnResponseInit {
    const succeeded = compare.every((one) => holds(one, this.#states[this.#revision]));
    const responses = (succeeded ? success : failure).map((one) => ({ response: this.#run(one) }));
    return { succeeded, responses };
  }

  #run({ request }: RequestOp): ResponseOpInit['response'] {
    const modRevision = this.#revision + 1;
    switch (request.case) {
      case 'requestTxn': {
        const response = this.#transact(TxnRequest.decode(request.value));
        return { case: 'responseTxn', value: TxnResponse.encode(response) };
      }
      case 'requestRange':
        return this.#range(request.value);
      case 'requestPut': {
        const { key, value, lease, prevKv } = request.value;
        const old = this.#keys.get(toMapKey(key));
        const { createRevision = modRevision, version = 0 } = old ?? {};
        const kv = { key, createRevision, modRevision, version: version + 1, value, lease };
        this.#change({ type: Event_EventType.PUT, kv });
        return { case: 'responsePut', value: { prevKv: prevKv ? old : undefined } };
      }
      case 'requestDeleteRange': {
        const old = select(request.value, this.#keys);
        for (const kv of old) this.#change(deletion(kv, modRevision));
        const value = { deleted: old.length, prevKvs: request.value.prevKv ? old : [] };
        return { case: 'responseDeleteRange', value };
      }
      default:
        return undefined;
    }
  }

  #range(request: RangeRequest): ResponseOpInit['response'] {
    const { revision, limit, countOnly } = request;
    if (revision > 0) this.reads.push(revision);
    const all = select(request, revision > 0 ? this.#states[revision] : this.#keys);
    const kvs = countOnly ? [] : all.slice(0, limit || all.length);
    const more = !countOnly && kvs.length < all.length;
    return { case: 'responseRange', value: { kvs, more, count: all.length } };
  }

  #change(change: Change): void {
    this.changes.push(change);
    applyChange(this.#keys, change);
  }
}

export function applyChange(keys: Map<string, KeyValue>, { type, kv }: Change): void {
  if (kv === undefined) return;
  if (type === Event_EventType.PUT) keys.set(toMapKey(kv.key), kv);
  else keys.delete(toMapKey(kv.key));
}

/** The changes with which the lease ends after the state. */
export function revocation(lease: bigint, at: { state: State; revision: number }): Change[] {
  const kvs = inOrder(at.state).filter((kv) => kv.lease === lease);
  return kvs.map((kv) => deletion(kv, at.revision + 1));
}

export function isIn({ key, rangeEnd = EMPTY }: Span, candidate: Uint8Array): boolean {
  const order = Buffer.compare(candidate, key);
  return rangeEnd.length === 0
    ? order === 0
    : order >= 0 && Buffer.compare(candidate, rangeEnd) < 0;
}

/** A message as text, without its headers. Values are unique, so their padding is left out. */
export function show(message: unknown): string {
  if (message instanceof Uint8Array) {
    const text = toMapKey(message.subarray(0, 16)).replaceAll('\0', '');
    return message.length > 16 ? `${text}+${message.length}` : text;
  }
  if (Array.isArray(message)) return `[${message.map(show).join(', ')}]`;
  if (typeof message !== 'object' || message === null) return String(message);
  if ('case' in message && 'value' in message && message.value instanceof Uint8Array) {
    if (message.case === 'requestTxn') return show(TxnRequest.decode(message.value));
    if (message.case === 'responseTxn') return show(TxnResponse.decode(message.value));
  }
  const fields = Object.entries(message)
    .filter(([name, value]) => name !== 'header' && value && value.length !== 0)
    .map(([name, value]) => `${name}: ${show(value)}`);
  return `{${fields.sort().join(', ')}}`;
}

function holds({ key, result, targetUnion: operand }: Compare, state?: State): boolean {
  const kv = state?.get(toMapKey(key));
  if (operand.case === undefined || (operand.case === 'value' && kv === undefined)) return false;
  const isEqual = show((kv ?? NO_KEY)[operand.case]) === show(operand.value);
  return isEqual === (result === Compare_CompareResult.EQUAL);
}

function select(span: Span, state?: State): KeyValue[] {
  return inOrder(state).filter(({ key }) => isIn(span, key));
}

function inOrder(state?: State): KeyValue[] {
  return [...(state?.values() ?? [])].sort((a, b) => Buffer.compare(a.key, b.key));
}

function deletion({ key }: KeyValue, modRevision: number): Change {
  return { type: Event_EventType.DELETE, kv: { ...NO_KEY, key, modRevision } };
}
