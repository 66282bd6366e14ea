// The poll loop behind the watch streams of HTTP and gRPC. It polls again only when the previous
// response has left the socket, so a slow watcher holds one response and falls behind in the
// shard's history instead of in a buffer.

import type { WatchRequest, WatchResult } from '../../../../lib/api/kv/watch-types.ts';
import { must } from '../../../../lib/kernel/assert.ts';
import { type Clock, sleep } from '../../../../lib/kernel/clock.ts';
import { isFinal, MatrixError } from '../../../../lib/kernel/errors.ts';
import type { Observer } from '../../../../lib/kernel/observer.ts';
import type { Account, Allocation } from '../../../server/admission.ts';
import { Reservation } from '../../../server/budget/reservation.ts';
import { abortReason, toFailure } from '../../../server/failure.ts';
import { type Meter, STARTED } from '../../../server/request-metrics.ts';
import type { KvContext } from '../kv-service.ts';
import { PartialOutageError } from '../watch/partial-outage.ts';
import type { WatchPoller } from './watch-poller.ts';

/** An idle stream reports progress this often, which also keeps proxies from closing it. */
const WAIT_MS = 10_000;
/** The time that a poll may take beyond its wait. */
const WORK_MS = 5_000;
const BACKOFF_FIRST_MS = 50;
const BACKOFF_MAX_MS = 2_000;
/** A stream that fails for this long ends, because another node may be able to serve it. */
const RETRY_MS_MAX = 30_000;

export interface WatchStreamPorts {
  readonly poller: WatchPoller;
  readonly clock: Clock;
  readonly observer: Observer;
}

/** The connection of a stream. */
export interface WatchSink {
  readonly account: Account;
  /** The caller holds the allocation until `run` has returned. */
  readonly allocation: Allocation;
  /** Counts the start of the stream, and a failure that ends it. */
  readonly meter: Meter;
  /** Returns the encoded size. `onSent` is not called if the connection closes first. */
  write(result: WatchResult, onSent: () => void): number;
}

export class WatchStream {
  readonly #ports: WatchStreamPorts;
  readonly #context: KvContext;
  readonly #signal: AbortSignal;
  #request: WatchRequest;
  /** A field and not a local variable, so that a waiting stream does not retain sent events. */
  #unsent: WatchResult | undefined;
  #reads: Reservation | undefined;
  #chargedBytes = 0;
  #onSent: () => void = () => {};

  /** The deadline and the budget of the context apply to `establish`. */
  constructor(request: Omit<WatchRequest, 'waitMs'>, context: KvContext, ports: WatchStreamPorts) {
    this.#ports = ports;
    this.#context = context;
    this.#signal = must(context.signal, 'A watch stream needs a signal');
    this.#request = { ...request, waitMs: 0 };
  }

  /** Runs the first poll, which neither waits nor is retried. */
  async establish(): Promise<void> {
    this.#unsent = await this.#ports.poller.poll(this.#request, this.#context);
  }

  /** Sends the first result and all later ones. Resolves with the error that ends the stream. */
  async run(sink: WatchSink): Promise<MatrixError> {
    sink.meter.finished(STARTED);
    this.#reads = sink.allocation.reads;
    this.#signal.addEventListener('abort', () => this.#onSent(), { once: true });
    try {
      for (;;) {
        await this.#send(sink);
        await this.#pollWithRetries(sink);
      }
    } catch (error) {
      const failure = toFailure(error, { ...this.#ports, route: 'watch' });
      if (!this.#signal.aborted) sink.meter.rejected(failure.code);
      return failure;
    } finally {
      this.#reads?.release();
    }
  }

  #send(sink: WatchSink): Promise<void> {
    const result = must(this.#unsent, 'A watch stream has no result to send');
    this.#unsent = undefined;
    this.#throwIfAborted();
    const { start, end } = this.#request;
    this.#request = { start, end, token: result.token, waitMs: WAIT_MS };
    this.#chargeToken(sink.allocation, result.token);
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#onSent = resolve;
    const bytes = sink.write(result, resolve);
    sink.account.queued(bytes);
    this.#reads?.release();
    return promise.then(() => sink.account.sent(bytes));
  }

  async #pollWithRetries({ account, allocation }: WatchSink): Promise<void> {
    const { poller, clock } = this.#ports;
    let giveUpAt: number | undefined;
    for (let backoffMs = BACKOFF_FIRST_MS; ; backoffMs = Math.min(2 * backoffMs, BACKOFF_MAX_MS)) {
      this.#throwIfAborted();
      const budget = new Reservation(account);
      budget.expansion = allocation.reads?.expansion ?? 1;
      this.#reads = budget;
      const context = { ...this.#context, budget, deadline: clock.now() + WAIT_MS + WORK_MS };
      try {
        this.#unsent = await poller.poll(this.#request, context);
        return;
      } catch (error) {
        budget.release();
        if (error instanceof PartialOutageError) throw error;
        giveUpAt ??= clock.now() + RETRY_MS_MAX;
        if (!(error instanceof MatrixError) || isFinal(error) || clock.now() >= giveUpAt)
          throw error;
      }
      await sleep(clock, backoffMs, this.#signal);
    }
  }

  /** Charges the stream's watch token to the budget, because it grows with the number of shards. */
  #chargeToken(allocation: Allocation, { length }: string): void {
    if (length <= this.#chargedBytes) return;
    allocation.charge(length - this.#chargedBytes);
    this.#chargedBytes = length;
  }

  #throwIfAborted(): void {
    if (this.#signal.aborted) throw abortReason(this.#signal);
  }
}
