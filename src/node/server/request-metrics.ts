// Counts the clients' requests of all protocols. Each server reports a request when it produces
// the response. Requests that other nodes forward do not pass through a server, so a request counts
// only on the node that its client called.

import type { RequestTotals } from '../../lib/api/admin/activity.ts';
import { countInBucket, doubling } from '../../lib/kernel/buckets.ts';
import type { ErrorCode } from '../../lib/kernel/errors.ts';
import type { Metrics, Series } from '../../lib/kernel/observer.ts';
import { KV } from '../../lib/wire/gen/matrixkv/v1/kv_pb.ts';

export const PROTOCOLS = ['http', 'grpc', 'native'] as const;
/**
 * All APIs count their requests under the names of the methods in kv.proto. A watch is not timed,
 * because its duration says nothing about the node's latency.
 */
export const TIMED_OPERATIONS = Object.keys(KV.methods).filter(
  (name): name is TimedOperation => name !== 'watch',
);
/**
 * These operations are counted but not timed. `watch` and `lock` wait for other clients, and
 * `maintenance` stands for all other calls of the etcd API, such as `Compact` and `Status`.
 */
export const UNTIMED_OPERATIONS = ['watch', 'lock', 'maintenance'] as const;
/** From 62.5 µs to 33 s. */
export const REQUEST_SECONDS = doubling(0.0000625, 20);
/** Results, and errors that the client caused. Every other code is a server failure. */
export const ORDINARY_CODES: readonly RequestCode[] = [
  'OK',
  'NOT_FOUND',
  'PRECONDITION_FAILED',
  'INVALID_ARGUMENT',
  'TOO_LARGE',
  'UNSUPPORTED',
  'CANCELLED',
  'SESSION_EXPIRED',
  'SNAPSHOT_GONE',
  'HISTORY_GONE',
  'UNAUTHENTICATED',
  'PERMISSION_DENIED',
];

/** The ordinary codes of requests that were invalid or not allowed, and so have no result. */
const REJECTION_CODES: readonly RequestCode[] = [
  'INVALID_ARGUMENT',
  'TOO_LARGE',
  'UNSUPPORTED',
  'UNAUTHENTICATED',
  'PERMISSION_DENIED',
];

export type Protocol = (typeof PROTOCOLS)[number];
export type RequestCode = 'OK' | ErrorCode;
export type TimedOperation = Exclude<keyof typeof KV.methods, 'watch'>;
export type CountedOperation = TimedOperation | (typeof UNTIMED_OPERATIONS)[number];

export interface Meter {
  finished(request: FinishedRequest): void;
  /** Counts a failure without recording its latency. */
  rejected(code: ErrorCode): void;
}

export interface FinishedRequest {
  readonly code: RequestCode;
  readonly elapsedMs: number;
  readonly receivedBytes: number;
  readonly sentBytes: number;
}

/** What a meter records when a watch has started. */
export const STARTED: FinishedRequest = {
  code: 'OK',
  elapsedMs: 0,
  receivedBytes: 0,
  sentBytes: 0,
};

export const NO_METER: Meter = { finished: () => {}, rejected: () => {} };

type OperationKinds = Readonly<Record<TimedOperation, { readonly isWrite: boolean }>>;

export class RequestMetrics {
  readonly #metrics: Metrics;
  readonly #operations: OperationKinds;
  readonly #reads = new Totals();
  readonly #writes = new Totals();
  readonly #meters: Readonly<Record<Protocol, Meters>>;

  constructor(metrics: Metrics, operations: OperationKinds) {
    this.#metrics = metrics;
    this.#operations = operations;
    this.#meters = {
      http: this.#metersOf('http'),
      grpc: this.#metersOf('grpc'),
      native: this.#metersOf('native'),
    };
  }

  of(protocol: Protocol): Meters {
    return this.#meters[protocol];
  }

  totals(): { readonly reads: RequestTotals; readonly writes: RequestTotals } {
    return { reads: this.#reads.copy(), writes: this.#writes.copy() };
  }

  #metersOf(protocol: Protocol): Meters {
    const metrics = this.#metrics;
    const meter = (operation: TimedOperation): RequestMeter => {
      const totals = this.#operations[operation].isWrite ? this.#writes : this.#reads;
      return new RequestMeter({ metrics, labels: { protocol, operation }, totals });
    };
    const untimed = (operation: keyof Meters, totals: Pick<Totals, 'count'>): Meter => {
      const count = (code: RequestCode): void => {
        metrics.count('matrixkv_requests_total', 1, { protocol, operation, code });
        totals.count(code);
      };
      return { finished: ({ code }) => count(code), rejected: count };
    };
    const timed = TIMED_OPERATIONS.map((operation) => [operation, meter(operation)]);
    return {
      ...Object.fromEntries(timed),
      // A watch is not a read, but its failure must show in the share of errors.
      watch: untimed('watch', { count: (code) => isFailure(code) && this.#reads.count(code) }),
      lock: untimed('lock', this.#writes),
      maintenance: untimed('maintenance', this.#reads),
      // These count as writes, because only large messages are discarded unread.
      unknown: untimed('unknown', this.#writes),
    };
  }
}

/** `unknown` is for an operation of a stream that is discarded unread, or has an unknown type. */
export type Meters = Readonly<Record<CountedOperation | 'unknown', Meter>>;

/** The series of one protocol and operation. A successful request needs no label lookup. */
class RequestMeter implements Meter {
  readonly #options: RequestMeterOptions;
  readonly #successes: Series;
  readonly #seconds: Series;
  readonly #received: Series;
  readonly #sent: Series;

  constructor(options: RequestMeterOptions) {
    const { metrics, labels } = options;
    const bytes = (direction: string): Series =>
      metrics.series('matrixkv_request_bytes_total', { ...labels, direction });
    this.#options = options;
    this.#successes = metrics.series('matrixkv_requests_total', { ...labels, code: 'OK' });
    this.#seconds = metrics.series('matrixkv_request_seconds', labels);
    this.#received = bytes('received');
    this.#sent = bytes('sent');
  }

  finished({ code, elapsedMs, receivedBytes, sentBytes }: FinishedRequest): void {
    const seconds = elapsedMs / 1000;
    this.#count(code);
    this.#seconds.record(seconds);
    this.#received.record(receivedBytes);
    this.#sent.record(sentBytes);
    countInBucket(this.#options.totals, seconds);
  }

  /** Not timed, because a flood of instant rejections would hide the latency of real work. */
  rejected(code: ErrorCode): void {
    this.#count(code);
  }

  #count(code: RequestCode): void {
    const { metrics, labels, totals } = this.#options;
    totals.count(code);
    if (code === 'OK') {
      this.#successes.record(1);
      return;
    }
    const { protocol, operation } = labels;
    metrics.count('matrixkv_requests_total', 1, { protocol, operation, code });
  }
}

interface RequestMeterOptions {
  readonly metrics: Metrics;
  readonly labels: { readonly protocol: Protocol; readonly operation: TimedOperation };
  readonly totals: Totals;
}

/** Counts a missing key or a failed precondition in a result like the HTTP error for it. */
export function codeOfResult(result: object | undefined): RequestCode {
  if (result === undefined) return 'OK';
  if ('found' in result && result.found === false) return 'NOT_FOUND';
  return 'applied' in result && result.applied === false ? 'PRECONDITION_FAILED' : 'OK';
}

function isFailure(code: RequestCode): boolean {
  return code !== 'OK' && !ORDINARY_CODES.includes(code);
}

class Totals {
  readonly bounds = REQUEST_SECONDS;
  readonly counts: number[] = new Array(REQUEST_SECONDS.length + 1).fill(0);
  #requests = 0;
  #errors = 0;
  #rejected = 0;

  count(code: RequestCode): void {
    this.#requests += 1;
    if (code === 'OK') return;
    if (isFailure(code)) this.#errors += 1;
    else if (REJECTION_CODES.includes(code)) this.#rejected += 1;
  }

  copy(): RequestTotals {
    const [requests, errors, rejected] = [this.#requests, this.#errors, this.#rejected];
    return { requests, errors, rejected, latency: [...this.counts] };
  }
}
