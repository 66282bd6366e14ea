// The one declaration of an operation on a shard: how it is routed, how it runs on the leader, and
// how it travels between nodes. The router knows nothing else about an operation (ADR 0059).

import { must } from '../../../lib/kernel/assert.ts';
import type { ReadBudget } from '../../../lib/kernel/budget.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { QueuedCall } from '../../../lib/retry/deadline-queue.ts';
import type {
  ShardRequest,
  ShardRequestInit,
  ShardResponse,
  ShardResponseInit,
} from '../../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import { KEY_BYTES_CEILING } from '../../../lib/wire/protobuf/shard-codec.ts';
import type { ShardAddress } from '../store/shard-access.ts';
import type { IncomingCall } from '../transport/transport.ts';

type Name = NonNullable<ShardRequest['operation']['case']>;
type ValueOf<Oneof, Case> = Oneof extends { case: Case; value: infer Value } ? Value : never;

/** A request that is still queued is dropped once its caller has cancelled it. */
export type Cancellable = Pick<QueuedCall, 'signal'>;

/** `Leader` is the object that runs the operation on the leader's node. */
export interface Operation<Request, Result, Leader = unknown> {
  /** The operation's field in `ShardRequest` (peer.proto). */
  readonly name: Name;
  /** Any key in the target shard. */
  keyOf(request: Request): Uint8Array;
  /** Whether a lost response leaves the outcome unknown. */
  isWrite(request: Request): boolean;
  /**
   * Can fail with NOT_LEADER (with the leader), EPOCH_NOT_MATCH or SHARD_NOT_FOUND (with the
   * overlapping local shards), OVERLOADED, TIMEOUT, OUTCOME_UNKNOWN or SESSION_EXPIRED.
   */
  run(
    leader: Leader,
    request: Request & ShardAddress & Cancellable,
    deadline: number,
  ): Promise<Result>;
  encodeRequest(request: Request, address: ShardAddress): EncodedRequest<unknown>;
  /** Throws INVALID_ARGUMENT for a malformed request. */
  decodeRequest(value: unknown, call: IncomingOperation<Leader>): Request;
  encodeResult(result: Result, request: Request): ShardResponseInit['result'];
  /** Undefined if the result belongs to another operation. */
  decodeResult(result: ShardResponse['result'], request: Request): Result | undefined;
  /** If set, a forwarded request runs only once the response budget has memory for its result. */
  readonly isBudgeted?: boolean;
  /** True if the request may queue for long at the leader, so a cancellation is forwarded too. */
  isCancellable?(request: Request): boolean;
  /** True if the result is a rejection that an attempt at a newer generation might not get. */
  dependsOnRange?(result: Result): boolean;
  /** If set, every request counts as a write in the shard's load, even if `isWrite` is false. */
  readonly isLogged?: boolean;
  /** The number of writes that a request counts as in the shard's load. Defaults to 1. */
  countOf?(request: Request): number;
  /**
   * Replaces `keyOf` in load samples: the keys that the request uses together, which a split should
   * not separate. Users see samples as shard boundaries and hot keys, so they must hold no secret.
   */
  keysOf?(request: Request): readonly [Uint8Array, ...Uint8Array[]];
}

/** The type for declaring an operation, which ties its messages to its name. */
export interface ShardOperation<Case extends Name, Leader, Request, Result>
  extends Operation<Request, Result, Leader> {
  readonly name: Case;
  encodeRequest(
    request: Request,
    address: ShardAddress,
  ): EncodedRequest<ValueOf<ShardRequestInit['operation'], Case>>;
  decodeRequest(
    value: ValueOf<ShardRequest['operation'], Case>,
    call: IncomingOperation<Leader>,
  ): Request;
}

export interface EncodedRequest<Value> extends Pick<ShardRequestInit, 'session'> {
  readonly value: Value;
  /** Any other fields of `ShardRequest` that the operation sets. */
  readonly envelope?: Omit<ShardRequestInit, 'operation' | 'session' | keyof ShardAddress>;
}

export interface IncomingOperation<Leader> {
  readonly message: ShardRequest;
  readonly budget: ReadBudget | undefined;
  readonly leader: Leader;
}

export interface RequestListener {
  record<Request>(operation: Operation<Request, unknown>, request: Request & ShardAddress): void;
}

/** The operations that this node runs on its own replicas. */
export class OperationTable {
  /** Sees every request that reaches this node's replicas. */
  listener: RequestListener | undefined;
  readonly #byName = new Map<
    Name | undefined,
    { readonly operation: Operation<object, unknown>; readonly leader: unknown }
  >();

  /** The signals of other nodes' requests in progress, by their ids. */
  readonly #signals = new Map<number, { aborted: boolean }>();

  add<Leader>(leader: Leader, operations: readonly Operation<object, unknown, Leader>[]): void {
    for (const operation of operations) this.#byName.set(operation.name, { operation, leader });
  }

  run<Request, Result>(
    operation: Operation<Request, Result>,
    request: Request & ShardAddress & Cancellable,
    deadline: number,
  ): Promise<Result> {
    const { leader } = must(this.#byName.get(operation.name), 'An operation must be registered');
    this.listener?.record(operation, request);
    return operation.run(leader, request, deadline);
  }

  /** Executes or rejects another node's request. It never forwards it. */
  async handle(message: ShardRequest, call: IncomingCall): Promise<ShardResponseInit> {
    const { shardId, generation, operation: wanted, callId } = message;
    if (callId !== 0 && wanted.case === undefined) {
      const signal = this.#signals.get(callId);
      if (signal !== undefined) signal.aborted = true;
      return {};
    }
    const { operation, leader } = this.#byName.get(wanted.case) ?? {};
    if (operation === undefined) {
      const text = 'This node does not support the requested operation';
      throw new MatrixError('UNSUPPORTED', text, { outcome: 'not-applied' });
    }
    const { budget, deadline } = call;
    const request = operation.decodeRequest(wanted.value, { message, budget, leader });
    const signal = callId === 0 ? undefined : { aborted: false };
    const addressed = { ...request, shardId, generation, signal };
    this.listener?.record(operation, addressed);
    const run = (): Promise<unknown> => operation.run(leader, addressed, deadline);
    if (signal !== undefined) this.#signals.set(callId, signal);
    try {
      const result = await (operation.isBudgeted && budget ? budget.run(run, call) : run());
      return { result: operation.encodeResult(result, request) };
    } finally {
      if (signal !== undefined) this.#signals.delete(callId);
    }
  }
}

export function toShardRequest<Request>(
  operation: Operation<Request, unknown>,
  request: Request,
  address: ShardAddress,
): ShardRequestInit {
  const { value, session, envelope } = operation.encodeRequest(request, address);
  // `ShardOperation` ties the type of the value to the name.
  const named = { case: operation.name, value } as ShardRequestInit['operation'];
  return { ...address, operation: named, session, ...envelope };
}

/** Validates a key that another node has sent. */
export function checkedKey(key: Uint8Array): Uint8Array {
  if (key.length > 0 && key.length <= KEY_BYTES_CEILING) return key;
  throw new MatrixError('INVALID_ARGUMENT', `Invalid key length: ${key.length} bytes`);
}
