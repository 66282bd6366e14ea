// The watch polls of one client stream. They wait far longer than other operations, so they take
// watcher slots, and end with the stream. Metrics count only polls that start a watch or fail.

import type { WatchRequest, WatchResult } from '../../../../lib/api/kv/watch-types.ts';
import type { Credential } from '../../../../lib/auth/credential.ts';
import { invalid, MatrixError } from '../../../../lib/kernel/errors.ts';
import type { PollRequest } from '../../../../lib/wire/gen/matrixkv/v1/operations_pb.ts';
import { fromWatchRequest } from '../../../../lib/wire/protobuf/watch-codec.ts';
import type { Allocation } from '../../../server/admission.ts';
import { DISCONNECTED } from '../../../server/failure.ts';
import { type Meter, STARTED } from '../../../server/request-metrics.ts';
import type { KvContext } from '../kv-service.ts';
import type { WatchPoller } from './watch-poller.ts';

export interface StreamPollsOptions {
  readonly poller: WatchPoller;
  readonly meter: Meter;
  readonly credential: () => Credential;
  readonly respond: (id: number, result: WatchResult) => void;
  readonly fail: (id: number, error: unknown) => void;
}

export interface AdmittedPoll {
  readonly id: number;
  readonly deadline: number;
  readonly allocation: Allocation;
}

const CANCELLED = new MatrixError('CANCELLED', 'The client has cancelled the poll', {
  outcome: 'not-applied',
});

export class StreamPolls {
  readonly #options: StreamPollsOptions;
  /** One controller for each poll, because adding a listener to a shared signal takes O(n). */
  readonly #waiting = new Set<AbortController>();
  /** A waiting poll can be missing here, because a client may use an id twice. */
  readonly #byId = new Map<number, AbortController>();

  constructor(options: StreamPollsOptions) {
    this.#options = options;
  }

  /** Releases the allocation after the response. If `start` throws, the caller must release it. */
  start({ watch, waitMs }: PollRequest, poll: AdmittedPoll): void {
    if (watch === undefined) throw invalid('The poll has no watch');
    const { start, end, token, initial } = fromWatchRequest(watch);
    const abort = new AbortController();
    poll.allocation.becomeWatcher(abort);
    // The bounds are views, which would keep their whole frame in memory while the poll waits.
    const request = {
      start: new Uint8Array(start),
      end: new Uint8Array(end),
      token,
      initial,
      waitMs,
    };
    void this.#run(request, poll, abort);
  }

  cancel(id: number): void {
    this.#byId.get(id)?.abort(CANCELLED);
  }

  close(): void {
    for (const abort of this.#waiting) abort.abort(DISCONNECTED);
  }

  async #run(request: WatchRequest, poll: AdmittedPoll, abort: AbortController): Promise<void> {
    const { poller, meter, credential, respond, fail } = this.#options;
    this.#waiting.add(abort);
    this.#byId.set(poll.id, abort);
    try {
      respond(poll.id, await poller.poll(request, new PollContext(poll, abort.signal, credential)));
      if (request.token === undefined) meter.finished(STARTED);
    } catch (error) {
      if (!abort.signal.aborted) meter.rejected(MatrixError.from(error).code);
      fail(poll.id, error);
    } finally {
      this.#waiting.delete(abort);
      this.#byId.delete(poll.id);
      poll.allocation.release();
    }
  }
}

/** Uses the stream's current credential, as a client can replace its token during a poll. */
class PollContext implements KvContext {
  readonly deadline: number;
  readonly signal: AbortSignal;
  readonly budget: KvContext['budget'];
  readonly #credential: () => Credential;

  constructor(
    { deadline, allocation }: AdmittedPoll,
    signal: AbortSignal,
    credential: () => Credential,
  ) {
    this.deadline = deadline;
    this.signal = signal;
    this.budget = allocation.reads;
    this.#credential = credential;
  }

  get credential(): Credential {
    return this.#credential();
  }
}
