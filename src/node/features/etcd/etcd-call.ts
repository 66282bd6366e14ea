// The interface between the etcd API and the servers that carry it, over gRPC or JSON.

import type { ReadBudget } from '../../../lib/kernel/budget.ts';
import type { Clock } from '../../../lib/kernel/clock.ts';
import type { Method } from '../../../lib/wire/protobuf/service.ts';
import type { Identity } from './client/auth-copies.ts';
import type { KeyspaceContext } from './client/keyspace-router.ts';
import { etcdError } from './etcd-error.ts';
import type { Items, PagedList } from './large-response.ts';

export interface EtcdCall {
  /** The keyspace's name, already validated. */
  readonly keyspace: string;
  /** The URL by which the client has reached this node, such as `http://127.0.0.1:2379`. */
  readonly origin: string;
  /** The keyspace that the client's header names, which it would send to other nodes too. */
  readonly keyspaceHeader?: string | undefined;
  /** Another keyspace, which the host name names if `HostNames` finds that it counts. */
  readonly rival?: string | undefined;
  /**
   * Set for a login, whose `keyspace` is provisional. Selects the keyspace together with the one
   * that the login names, or throws INVALID_ARGUMENT.
   */
  readonly select?: ((login: string | undefined) => string) | undefined;
  /** Aborted when the client goes away, when its deadline passes, and at shutdown. */
  readonly signal: AbortSignal;
  /** The client has sent `hasleader: true`, and prefers an error to waiting for a leader. */
  readonly requiresLeader: boolean;
  /** Throws a MatrixError unless the caller may use the keyspace now. Streams call it often. */
  authorize(): void;
  /** Like `authorize`, for `rival`. Set only if the credentials alone contradict the host name. */
  readonly authorizeRival?: (() => void) | undefined;
  /** The caller whose permissions the keyspace checks. Undefined for an admin certificate. */
  readonly identity: Identity | undefined;
  /** Rejects with a MatrixError unless the token is valid. Undefined without `--auth`. */
  readonly checkToken: ((token: string) => Promise<void>) | undefined;
  /** Throws an EtcdError if this is an API token and the connection is not encrypted. */
  readonly rejectExposed?: (token: string) => void;
}

export interface UnaryEtcdCall extends EtcdCall {
  /** On the node's clock. */
  readonly deadline: number;
  readonly budget?: ReadBudget | undefined;
}

export interface ResponseSink<Response> {
  /** See `ReadBudget.pieceBytes`. */
  readonly pieceBytes?: number | undefined;
  /** Grows whenever a part of a response leaves, if the protocol reports that. */
  readonly progress?: number | undefined;
  /**
   * Undefined if the client and the memory budget can take more responses. Otherwise it resolves
   * when they can, or when the call is aborted.
   */
  ready(): Promise<void> | undefined;
  /** The caller must not change the response afterwards. Does nothing once the call has ended. */
  send(response: Response): void;
  /**
   * Sends a message with paged lists. Nothing else may be sent meanwhile. After an error the call
   * must fail, unless that is `responseTooLarge`, which comes before the first byte.
   */
  sendLarge(message: object, call: EtcdCall): Promise<void>;
  /** Runs a step that reads and sends a response, and reserves its memory until it is queued. */
  withBudget?<Result>(step: (budget: ReadBudget) => Promise<Result>): Promise<Result>;
}

/** A method fails with an EtcdError or a MatrixError, which `toEtcdError` translates. */
export type EtcdMethod = {
  /** Such as `etcdserverpb.KV`. */
  readonly service: string;
  readonly method: Method;
  /** The method's paths in the JSON gateway. */
  readonly paths: readonly string[];
  /** The server must call `authorize` before it reads a request, unless this is set. */
  readonly isPublic?: boolean;
  /** Finds the keyspace's size limit when a request exceeds the default. Absent if `isPublic`. */
  readonly lookUpRequestBytes?: (keyspace: string) => Promise<number>;
} & (
  | {
      /** A timeout leaves the outcome of a `write` unknown. */
      readonly kind: 'read' | 'write';
      /** The result is a message or a `LargeResponse`. */
      run(request: never, call: UnaryEtcdCall): Promise<object>;
    }
  | {
      /** A stream may last indefinitely, like a watch. gRPC may still declare it as unary. */
      readonly kind: 'stream';
      run(
        requests: AsyncIterable<never>,
        sink: ResponseSink<object>,
        call: EtcdCall,
      ): Promise<void>;
    }
);

/** Runs the check before each call of the method. It returns undefined if it need not wait. */
export function withCheck(
  method: EtcdMethod,
  check: (call: EtcdCall) => Promise<unknown> | undefined,
): EtcdMethod {
  if (method.kind === 'stream') {
    const run: typeof method.run = (requests, sink, call) =>
      check(call)?.then(() => method.run(requests, sink, call)) ?? method.run(requests, sink, call);
    return { ...method, run };
  }
  const run: typeof method.run = (request, call) =>
    check(call)?.then(() => method.run(request, call)) ?? method.run(request, call);
  return { ...method, run };
}

const STEP_MS = 10_000;
/** Long, because memory is freed only as fast as the client reads its other streams. */
const MEMORY_WAIT_MS = 3_600_000;

/** The context for one request that a stream sends to the leader, with its own deadline. */
export function stepOf({ keyspace, identity, signal }: EtcdCall, clock: Clock): KeyspaceContext {
  return { keyspace, identity, signal, deadline: clock.now() + STEP_MS };
}

export interface Stream {
  readonly clock: Clock;
  readonly call: EtcdCall;
  readonly sink: Pick<ResponseSink<never>, 'ready' | 'withBudget'>;
}

/**
 * Runs a step that reads and sends keys within the memory budget, because thousands of streams may
 * read at once. It repeats if the keys do not fit, with a new permission check and deadline.
 */
export function runBudgeted<Result>(
  { clock, call, sink }: Omit<Stream, 'sink'> & { sink: Omit<Stream['sink'], 'ready'> },
  step: (context: KeyspaceContext) => Promise<Result>,
): Promise<Result> {
  const attempt = (budget: ReadBudget | undefined): Promise<Result> => {
    call.authorize();
    return step({ ...stepOf(call, clock), budget });
  };
  const limit = { deadline: clock.now() + MEMORY_WAIT_MS, signal: call.signal };
  return sink.withBudget?.((one) => one.run(() => attempt(one), limit)) ?? attempt(undefined);
}

/** Reads each page when the client and the memory budget can take it. */
export async function readPages<Item extends object>(
  list: PagedList<Item>,
  stream: Stream,
  use: (items: Items<Item>, isLast: boolean) => void | Promise<void>,
): Promise<void> {
  const { signal } = stream.call;
  for (const cursor = list.open(); !cursor.isDone;) {
    if (!signal.aborted) await stream.sink.ready();
    if (signal.aborted) throw etcdError('stopped');
    await runBudgeted(stream, async (context) => use(await cursor.next(context), cursor.isDone));
  }
}
