// Counts the calls of the etcd API in the request metrics, in the same way for gRPC and JSON.

import type { Clock } from '../../../../lib/kernel/clock.ts';
import { type ErrorCode, MatrixError } from '../../../../lib/kernel/errors.ts';
import type { CountedOperation, Meter, RequestCode } from '../../../server/request-metrics.ts';
import type { EtcdCall, EtcdMethod, ResponseSink } from '../etcd-call.ts';
import { CODE, type EtcdError, type Failure } from '../etcd-error.ts';
import { observeRequests } from '../observe-requests.ts';

export interface StreamMeterOptions {
  readonly clock: Clock;
  readonly meter: Meter;
  readonly method: Extract<EtcdMethod, { kind: 'stream' }>;
}

/** The closest native operation of each method. */
const OPERATIONS: Readonly<Record<string, CountedOperation>> = {
  Range: 'get',
  RangeStream: 'get',
  Put: 'put',
  DeleteRange: 'delete',
  Txn: 'batch',
  Watch: 'watch',
  LeaseGrant: 'grant',
  LeaseRevoke: 'revoke',
  LeaseKeepAlive: 'renew',
  LeaseTimeToLive: 'showLease',
  LeaseLeases: 'listLeases',
  Lock: 'lock',
  Unlock: 'delete',
  Campaign: 'lock',
  Proclaim: 'put',
  Leader: 'showLock',
  Observe: 'watch',
  Resign: 'delete',
};

const REQUEST_CODES: Readonly<Record<number, ErrorCode>> = {
  [CODE.notFound]: 'NOT_FOUND',
  [CODE.permissionDenied]: 'PERMISSION_DENIED',
  [CODE.resourceExhausted]: 'TOO_LARGE',
  [CODE.failedPrecondition]: 'PRECONDITION_FAILED',
  [CODE.unimplemented]: 'UNSUPPORTED',
  [CODE.internal]: 'INTERNAL',
  [CODE.unavailable]: 'UNAVAILABLE',
  [CODE.unauthenticated]: 'UNAUTHENTICATED',
};

/** A keyspace that takes no request rejects it. Its status code would count as a result. */
const FAILURE_CODES: Partial<Record<Failure, ErrorCode>> = {
  noSpace: 'DISK_FULL',
  tooManyRequests: 'OVERLOADED',
  keyspaceReadOnly: 'PERMISSION_DENIED',
  keyspaceLoading: 'PERMISSION_DENIED',
  keyspaceDeleting: 'PERMISSION_DENIED',
  keyspaceNotFound: 'INVALID_ARGUMENT',
};

export function operationOf(methodName: string): CountedOperation {
  return OPERATIONS[methodName] ?? 'maintenance';
}

export function requestCodeOf(error: EtcdError | MatrixError): ErrorCode {
  if (error instanceof MatrixError) return error.code;
  const code = error.failure && FAILURE_CODES[error.failure];
  return code ?? REQUEST_CODES[error.code] ?? 'INVALID_ARGUMENT';
}

/**
 * A stream counts at its first response, and once more if it fails later. A stream of renewals
 * counts at each one.
 */
export class StreamMeter {
  readonly #options: StreamMeterOptions;
  readonly #renews: boolean;
  /** The arrival times of the counted requests that have no response yet. */
  readonly #waiting: number[] = [];

  constructor(options: StreamMeterOptions) {
    this.#options = options;
    this.#renews = operationOf(options.method.method.name) === 'renew';
  }

  run(requests: AsyncIterable<never>, sink: ResponseSink<object>, call: EtcdCall): Promise<void> {
    const { clock, method } = this.#options;
    let isFirst = true;
    const onArrival = (): void => {
      if (isFirst || this.#renews) this.#waiting.push(clock.now());
      isFirst = false;
    };
    // The type keeps an optional property of the sink from being forgotten here.
    const metered: Required<Omit<ResponseSink<object>, 'withBudget'>> = {
      get pieceBytes() {
        return sink.pieceBytes;
      },
      get progress() {
        return sink.progress;
      },
      ready: () => sink.ready(),
      send: (response) => {
        sink.send(response);
        this.#finish('OK');
      },
      sendLarge: (message, own) => sink.sendLarge(message, own).then(() => this.#finish('OK')),
      ...(sink.withBudget && { withBudget: sink.withBudget.bind(sink) }),
    };
    return method.run(observeRequests(requests, { onArrival }), metered, call);
  }

  /** An end without a failure counts only the requests that got no response. */
  end(code: ErrorCode = 'CANCELLED'): void {
    if (this.#waiting.length === 0 && code !== 'CANCELLED') this.#options.meter.rejected(code);
    // Like a unary call, a renewal has failed if its client gives up. Patroni sends no deadline.
    const unanswered = this.#renews && code === 'CANCELLED' ? 'UNAVAILABLE' : code;
    while (this.#waiting.length > 0) this.#finish(unanswered);
  }

  #finish(code: RequestCode): void {
    const { clock, meter } = this.#options;
    const arrivedAt = this.#waiting.shift();
    if (arrivedAt === undefined) return;
    meter.finished({ code, elapsedMs: clock.now() - arrivedAt, receivedBytes: 0, sentBytes: 0 });
  }
}
