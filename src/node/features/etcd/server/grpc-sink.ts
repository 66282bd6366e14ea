// The `ResponseSink` of a gRPC stream. A stream waits while its own responses are unsent, and while
// its connection has no share of the memory budget left.

import { must } from '../../../../lib/kernel/assert.ts';
import type { ReadBudget } from '../../../../lib/kernel/budget.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { MessageCodec } from '../../../../lib/wire/protobuf/message-codec.ts';
import type { Account } from '../../../server/admission.ts';
import { Reservation } from '../../../server/budget/reservation.ts';
import type { Waiter } from '../../../server/budget/response-pool.ts';
import type { ResponseWriter } from '../../../server/grpc/response-writer.ts';
import type { EtcdCall, ResponseSink } from '../etcd-call.ts';
import type { CallTraffic } from '../usage/call-traffic.ts';
import { frameParts } from './grpc-parts.ts';
import { sendParts } from './response-parts.ts';

export interface GrpcSinkOptions {
  readonly clock: Clock;
  readonly codec: MessageCodec<unknown, unknown>;
  readonly writer: ResponseWriter;
  readonly account: Account;
  readonly traffic: CallTraffic;
  /** The queue of each connection, which its first sink creates. */
  readonly sinkQueues: WeakMap<Account, SinkQueue>;
  readonly fail: (error: MatrixError) => void;
}

const UNSENT_BYTES_MAX = 64 * 1024;
/** Many streams can pass `ready` before any sends, so together they may exceed the budget. */
const EXCESS_BYTES_MAX = 128 * 1024 * 1024;

export class GrpcSink implements ResponseSink<object> {
  /** The bytes that `sendLarge` has written. */
  largeBytes = 0;
  progress = 0;
  readonly #options: GrpcSinkOptions;
  readonly #queue: SinkQueue;
  #ready: PromiseWithResolvers<void> | undefined;
  /** The size of the last response, which is the estimate for the next one. */
  #lastBytes = 0;
  /** Reserved for the next response, so that freed memory does not wake all waiting streams. */
  #reservedBytes: number | undefined;
  #isClosed = false;
  readonly #waiter: QueuedSink = {
    bytes: () => this.#lastBytes,
    grant: (bytes) => {
      this.#reservedBytes = bytes;
      this.#wake();
    },
  };

  constructor(options: GrpcSinkOptions) {
    this.#options = options;
    const { sinkQueues, account } = options;
    this.#queue = sinkQueues.get(account) ?? new SinkQueue(account);
    sinkQueues.set(account, this.#queue);
    options.writer.onProgress = () => {
      this.progress += 1;
      this.#resume();
    };
  }

  get pieceBytes(): number | undefined {
    return this.#options.account.share.pieceBytes;
  }

  ready(): Promise<void> | undefined {
    if (this.#isClosed) return undefined;
    if (this.#ready !== undefined) return this.#ready.promise;
    const hasMemory = this.#reservedBytes !== undefined || this.#hasMemory;
    this.#unreserve();
    if (hasMemory && !this.#isBehind) return undefined;
    this.#ready = Promise.withResolvers();
    const { promise } = this.#ready;
    this.#resume();
    return promise;
  }

  send(response: object): void {
    if (this.#isClosed) return;
    const { codec, writer, account, traffic, fail } = this.#options;
    const { share } = account;
    const { total, max } = share.pool.bytes;
    if (total > max + EXCESS_BYTES_MAX && !share.fits(0)) {
      fail(new MatrixError('OVERLOADED', 'This node is busy: too many responses are unsent'));
      return;
    }
    this.#lastBytes = writer.write(codec, response);
    traffic.sent(this.#lastBytes);
    this.#unreserve();
  }

  async sendLarge(message: object, call: EtcdCall): Promise<void> {
    const { clock, codec, writer, traffic } = this.#options;
    const stream = { clock, call, sink: this };
    await sendParts(await frameParts(codec, message, stream), stream, (pieces) => {
      this.#lastBytes = writer.writeBytes(pieces);
      this.largeBytes += this.#lastBytes;
      traffic.sent(this.#lastBytes);
    });
  }

  async withBudget<Result>(step: (budget: ReadBudget) => Promise<Result>): Promise<Result> {
    // Streams would deadlock if each kept its reservation while it waits for more memory.
    this.#unreserve();
    const budget = new Reservation(this.#options.account);
    try {
      return await step(budget);
    } finally {
      budget.release();
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#queue.remove(this.#waiter);
    this.#unreserve();
    this.#wake();
  }

  get #isBehind(): boolean {
    return this.#options.writer.unsentBytes >= UNSENT_BYTES_MAX;
  }

  get #hasMemory(): boolean {
    return this.#options.account.share.fits(this.#lastBytes);
  }

  #resume(): void {
    if (this.#ready === undefined || this.#isBehind) return;
    if (this.#hasMemory) {
      this.#queue.remove(this.#waiter);
      this.#wake();
    } else this.#queue.add(this.#waiter);
  }

  #unreserve(): void {
    const bytes = this.#reservedBytes;
    this.#reservedBytes = undefined;
    if (bytes !== undefined) this.#options.account.share.giveBack(bytes);
  }

  #wake(): void {
    this.#ready?.resolve();
    this.#ready = undefined;
  }
}

type QueuedSink = Pick<Waiter, 'bytes' | 'grant'>;

/**
 * The streams of one connection that wait for memory. They count as one waiter, because thousands
 * would leave no slots for the waiting reads of other clients.
 */
export class SinkQueue {
  readonly #account: Account;
  /** Oldest first. `#waiter` is queued in the memory budget only while this set is not empty. */
  readonly #sinks = new Set<QueuedSink>();
  readonly #waiter: Waiter = {
    bytes: () => this.#oldest.bytes(),
    grant: (bytes) => {
      const sink = this.#oldest;
      this.#sinks.delete(sink);
      sink.grant(bytes);
      // A microtask avoids a recursion through all the streams that fit.
      queueMicrotask(() => this.#wait());
    },
    cancel: () => this.#account.share.stopWaiting(this.#waiter),
  };

  constructor(account: Account) {
    this.#account = account;
  }

  add(sink: QueuedSink): void {
    this.#sinks.add(sink);
    if (this.#sinks.size === 1) this.#wait();
  }

  remove(sink: QueuedSink): void {
    if (this.#sinks.delete(sink) && this.#sinks.size === 0) this.#waiter.cancel();
  }

  get #oldest(): QueuedSink {
    return must(this.#sinks.values().next().value, 'No stream waits for memory');
  }

  #wait(): void {
    // The waiter must not be queued twice.
    this.#waiter.cancel();
    if (this.#sinks.size > 0) this.#account.waitForStreams(this.#waiter);
  }
}
