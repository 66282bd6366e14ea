// Serves one stream of the client library (operations.proto). Operations go to the key-value
// service as they arrive. Responses return in any order, batched into one message per event-loop
// tick. A client may name the session of a write, so that it can retry the write on another node.

import { checkedRange } from '../../../../lib/api/kv/key-checks.ts';
import type { ClientConnection } from '../../../../lib/auth/access-control.ts';
import type { Credential } from '../../../../lib/auth/credential.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { Place } from '../../../../lib/kernel/place.ts';
import type {
  OperateResponseInit,
  Operation,
  OperationAnswerInit,
} from '../../../../lib/wire/gen/matrixkv/v1/operations_pb.ts';
import { toErrorMessage } from '../../../../lib/wire/protobuf/error-codec.ts';
import { fromSession, isPutCase } from '../../../../lib/wire/protobuf/kv-codec.ts';
import type {
  OperationSlice,
  ReadOperation,
} from '../../../../lib/wire/protobuf/operation-slices.ts';
import { toWatchResponse } from '../../../../lib/wire/protobuf/watch-codec.ts';
import type { ClientLink, LinkEvents } from '../../../../lib/wire/streams/link.ts';
import { ResponseQueue } from '../../../../lib/wire/streams/response-queue.ts';
import type { PlaceService } from '../../../core/routing/router.ts';
import type { Allocation } from '../../../server/admission.ts';
import { toFailure } from '../../../server/failure.ts';
import type { ServerContext } from '../../../server/feature-api.ts';
import { OperationFeed } from '../../../server/native/operation-feed.ts';
import { StreamAccount } from '../../../server/native/stream-account.ts';
import { StreamIntake } from '../../../server/native/stream-intake.ts';
import { codeOfResult, type Meters } from '../../../server/request-metrics.ts';
import type { KvContext, KvService } from '../kv-service.ts';
import { authorizedKv, authorizedPlaces } from './authorized-kv.ts';
import {
  type Backend,
  itemBytes,
  OPERATIONS,
  RESPONSE_BYTES,
  type StreamOperation,
  type Operation as TableRow,
} from './operations.ts';
import { messageBytesMax, messageTooLarge } from './request-limits.ts';
import { StreamPolls } from './stream-polls.ts';
import { WatchPoller } from './watch-poller.ts';

export interface StreamServices {
  readonly kv: KvService;
  readonly places: PlaceService;
  readonly clusterId: string;
  readonly instanceId: (deadline: number) => Promise<string | undefined>;
}

/** The services behind their checks of permissions. */
type StreamBackend = StreamServices & Backend;

/** Backpressure: the stream stops reading while more response bytes than this are queued. */
const RESPONSE_BYTES_MAX = 8 * 1024 * 1024;
const FRAME_BYTES = 1024 * 1024;
/** The heap size of a queued error. A request of two bytes can cause one. */
const ERROR_BYTES = 512;

type Request = Operation['request'];
type Result = NonNullable<OperationAnswerInit['result']>;

/** Returns the function that accepts streams. They all share one check of permissions. */
export function clientStreams(
  { kv, places, clusterId, instanceId }: StreamServices,
  server: ServerContext,
): (link: ClientLink<OperateResponseInit>) => ClientStream {
  const backend = {
    kv: authorizedKv(kv, server),
    places: authorizedPlaces(places, server.access),
    limits: server.limits,
    clusterId,
    instanceId,
  };
  return (link) => new ClientStream(link, backend, server);
}

export class ClientStream implements LinkEvents<Uint8Array> {
  readonly intake: StreamIntake;
  readonly #server: ServerContext;
  readonly #link: ClientLink<OperateResponseInit>;
  readonly #connection: ClientConnection;
  readonly #backend: StreamBackend;
  readonly #feed: OperationFeed;
  readonly #account: StreamAccount;
  readonly #meters: Meters;
  readonly #polls: StreamPolls;
  readonly #responses: ResponseQueue<OperationAnswerInit>;
  /**
   * The locations of shards to which this node forwarded operations, one per range. They are sent
   * with the next responses.
   */
  readonly #placesToReport = new Map<Uint8Array, Place>();
  /** The time of the current burst of completions. */
  #completedAt: number | undefined;
  /** Applies to all operations until the next `authenticate`. */
  #credential: Credential;
  #lastId = 0;
  #hasGreeted = false;
  #hasShownPermissions = false;
  /** The two reasons to pause the feed: unsent responses, and a token that is being verified. */
  #isBacklogged = false;
  #isVerifying = false;
  #isClosed = false;

  constructor(
    link: ClientLink<OperateResponseInit>,
    backend: StreamBackend,
    server: ServerContext,
  ) {
    const { clock, observer, limits } = server;
    this.#server = server;
    this.#link = link;
    this.#connection = server.access.connect(link.socket);
    this.#credential = this.#connection.credentialOf(link.authorization);
    this.#checkPermissions();
    this.#backend = backend;
    this.#meters = server.requests.of(link.isGrpc === true ? 'grpc' : 'native');
    this.#feed = new OperationFeed({
      link,
      clock,
      take: (slice) => this.#takeSlice(slice),
    });
    this.#account = new StreamAccount(server.admission.openClient(() => link.abort?.()));
    this.#responses = new ResponseQueue({
      clock,
      counter: this.#account,
      frameBytes: FRAME_BYTES,
      write: (answers) => this.#send(answers),
    });
    // An operation can be discarded before the first message is read, but the greeting must be sent
    // first.
    this.#responses.pause();
    this.#polls = new StreamPolls({
      poller: new WatchPoller(this.#backend.kv, observer.metrics),
      meter: this.#meters.watch,
      credential: () => this.#credential,
      respond: (id, found) => {
        const value = toWatchResponse(found);
        this.#respond(
          { id },
          { case: 'poll', value },
          itemBytes(found.events) + found.token.length,
        );
      },
      fail: (id, error) => {
        if (this.#isClosed && error instanceof MatrixError) return;
        this.#reject({ id }, toFailure(error, { clock, observer, route: 'operation poll' }));
      },
    });
    this.intake = new StreamIntake({
      account: () => this.#account.select(this.#checkPermissions(), this.#credential.user),
      messageBytesMax: messageBytesMax(limits),
      tooLarge: () => messageTooLarge(limits),
      reject: (id, error) => {
        this.#meters.unknown.rejected(error.code);
        this.#reject({ id }, error);
      },
    });
  }

  onFrame(frame: Uint8Array): void {
    this.#feed.push(frame);
  }

  /** Reports upload progress, which the client cannot observe through the buffers on the way. */
  onProgress(): void {
    if (!this.#hasGreeted || this.#responses.isHeld) return;
    if (!this.#link.write({ receivingAfter: this.#lastId })) this.#responses.pause();
  }

  onDrain(): void {
    this.#responses.resume();
  }

  onEnd(): void {
    this.#feed.end();
  }

  onClose(): void {
    this.#isClosed = true;
    this.#feed.close();
    this.#polls.close();
    this.intake.release();
    this.#account.close();
    this.#responses.clear();
  }

  #takeSlice({ clusterId, operations }: OperationSlice): void {
    if (this.#isClosed) return;
    if (!this.#hasGreeted && !this.#greet(clusterId)) return;
    this.#lastId = Math.max(this.#lastId, operations.at(-1)?.id ?? 0);
    // One reading of the clock serves the slice, because its operations arrived together.
    this.#takeAll(operations, this.#server.clock.now());
  }

  #takeAll(operations: readonly ReadOperation[], startedAt: number): void {
    this.#completedAt = undefined;
    for (const operation of operations) {
      const { request } = operation;
      if (request.case === 'authenticate' && this.#credential.verification === undefined) {
        this.#credential = this.#connection.credentialOf(`Bearer ${request.value.token}`);
      }
      const { verification } = this.#credential;
      if (verification !== undefined) {
        const rest = operations.slice(operations.indexOf(operation));
        this.#pauseUntil(verification, () => this.#takeAll(rest, startedAt));
        return;
      }
      this.#take(operation, startedAt);
    }
  }

  #pauseUntil(verification: Promise<void>, proceed: () => void): void {
    this.#isVerifying = true;
    this.#feed.pause();
    void verification.then(() => {
      this.#isVerifying = false;
      if (this.#isClosed) return;
      proceed();
      this.#resumeFeed();
    });
  }

  /** Returns whether the caller has permissions now. The first time, marks the link authorized. */
  #checkPermissions(): boolean {
    const { hasPermissions } = this.#credential;
    if (hasPermissions && !this.#hasShownPermissions) {
      this.#hasShownPermissions = true;
      this.#link.markAuthorized?.();
    }
    return hasPermissions;
  }

  #resumeFeed(): void {
    if (!this.#isBacklogged && !this.#isVerifying) this.#feed.resume();
  }

  /** Closes the stream and returns false if the client expects another cluster. */
  #greet(expected: string): boolean {
    const { clusterId } = this.#backend;
    if (expected !== '' && expected !== clusterId) {
      this.#isClosed = true;
      const text = `This node belongs to cluster ${clusterId}, but the client expects another cluster`;
      this.#link.destroy(new MatrixError('STORE_MISMATCH', text));
      return false;
    }
    this.#hasGreeted = true;
    this.#link.write({ clusterId });
    this.#responses.resume();
    return true;
  }

  #take(operation: ReadOperation, startedAt: number): void {
    const { clock, observer } = this.#server;
    const { request, bytes: receivedBytes } = operation;
    // A cancellation takes no allocation, because it must work on an overloaded node.
    if (request.case === 'cancelPoll') {
      this.#polls.cancel(request.value.id);
      return;
    }
    const name = operationOf(request);
    const row: TableRow | undefined = name && OPERATIONS[name];
    const meter = name && this.#meters[name === 'deleteRange' ? 'batch' : name];
    let allocation: Allocation | undefined;
    const fail = (error: unknown): void => {
      const route = `operation ${request.case ?? 'unknown'}`;
      const failure = toFailure(error, { clock, observer, route });
      const { code } = failure;
      const sentBytes = failure.text.length;
      this.#reject(operation, failure);
      if (request.case === undefined)
        this.#meters.unknown.rejected(allocation ? 'UNSUPPORTED' : code);
      else if (request.case === 'poll') this.#meters.watch.rejected(code);
      else if (allocation === undefined) meter?.rejected(code);
      else meter?.finished({ code, elapsedMs: this.#msSince(startedAt), receivedBytes, sentBytes });
      allocation?.release();
    };
    const respond = (value: object): void => {
      const bytes = row?.responseBytes(value) ?? 0;
      // The table ties each response to the oneof case of its name.
      this.#respond(operation, { case: name ?? request.case, value } as Result, bytes);
      const code = codeOfResult(value);
      const sentBytes = RESPONSE_BYTES + bytes;
      meter?.finished({ code, elapsedMs: this.#msSince(startedAt), receivedBytes, sentBytes });
      allocation?.release();
    };
    try {
      const hasPermissions = this.#checkPermissions();
      const account = this.#account.select(hasPermissions, this.#credential.user);
      // A ping needs no credentials. The services check all other operations in full.
      if (!hasPermissions && request.case !== undefined) {
        this.#credential.authenticate(request.case);
      }
      if (operation.error !== undefined) throw operation.error;
      allocation = account.enter(receivedBytes);
      const deadline = startedAt + this.#timeoutOf(operation);
      if (request.case === 'poll') {
        this.#polls.start(request.value, { id: operation.id, deadline, allocation });
        return;
      }
      const context = this.#contextOf(operation, { allocation, deadline });
      const response = row?.run(this.#backend, request.value, context);
      (response ?? this.#performOwn(request, context)).then(respond, fail);
    } catch (error) {
      fail(error);
    }
  }

  /** Serves a request that is not in the table of operations. It may throw synchronously. */
  #performOwn(request: Request, context: KvContext): Promise<object> {
    if (request.case === 'authenticate') return Promise.resolve({});
    if (request.case === 'identify')
      return this.#backend.instanceId(context.deadline).then((instanceId) => ({ instanceId }));
    if (request.case !== 'places') {
      throw new MatrixError('UNSUPPORTED', 'This node does not support the operation type');
    }
    const found = this.#backend.places.places(checkedRange(request.value), context);
    return found.then((places) => ({ places: [...places] }));
  }

  #timeoutOf({ timeoutMs }: Operation): number {
    const { limits } = this.#server;
    return Math.min(timeoutMs === 0 ? limits.timeoutDefaultMs : timeoutMs, limits.timeoutMaxMs);
  }

  #contextOf(
    { session }: Operation,
    { allocation, deadline }: { readonly allocation: Allocation; readonly deadline: number },
  ): KvContext {
    return {
      deadline,
      budget: allocation.reads,
      allocation,
      credential: this.#credential,
      onForwarded: (place) => this.#placesToReport.set(place.start, place),
      ...(session === undefined ? {} : { session: fromSession(session) }),
    };
  }

  /**
   * One read round or commit completes many operations in consecutive microtasks. They share one
   * reading of the clock, which would otherwise take 1 % of the CPU time of a read.
   */
  #msSince(startedAt: number): number {
    if (this.#completedAt === undefined) {
      this.#completedAt = this.#server.clock.now();
      void Promise.resolve().then(() => {
        this.#completedAt = undefined;
      });
    }
    return this.#completedAt - startedAt;
  }

  #reject(operation: Pick<Operation, 'id'>, error: MatrixError): void {
    this.#respond(operation, { case: 'error', value: toErrorMessage(error) }, ERROR_BYTES);
  }

  #respond({ id }: Pick<Operation, 'id'>, result: Result, bytes: number): void {
    if (this.#isClosed) return;
    this.#responses.push({ id, result }, RESPONSE_BYTES + bytes);
    if (this.#isBacklogged || this.#responses.bytes <= RESPONSE_BYTES_MAX) return;
    this.#isBacklogged = true;
    this.#feed.pause();
  }

  #send(answers: OperationAnswerInit[]): boolean {
    if (this.#isClosed) return true;
    const places = [...this.#placesToReport.values()];
    this.#placesToReport.clear();
    const isFree = this.#link.write({ answers, places });
    if (this.#isBacklogged && this.#responses.bytes <= RESPONSE_BYTES_MAX / 2) {
      this.#isBacklogged = false;
      this.#resumeFeed();
    }
    return isFree;
  }
}

/** The request's row in `OPERATIONS`. Polls, `places` and `authenticate` have none. */
function operationOf({ case: name }: Request): StreamOperation | undefined {
  if (name === 'poll' || name === 'cancelPoll') return undefined;
  if (name === 'places' || name === 'authenticate' || name === 'identify') return undefined;
  return isPutCase(name) ? 'put' : name;
}
