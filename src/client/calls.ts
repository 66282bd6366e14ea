// The way of every call: it waits for its turn, gets a session stamp if it writes, and is tried at
// one node after the other until it is carried out. The node that is asked looks for the leader by
// itself; what is left to do here is to leave a node that was lost, is cut off or is busy. All
// attempts of a write carry the same stamp, so that it is applied once (lesson 4).

import type { Clock } from '../kernel/clock.ts';
import { MatrixError, type MatrixErrorOptions } from '../kernel/errors.ts';
import { promised, unlessAborted } from '../kernel/promised.ts';
import type { Random } from '../kernel/random.ts';
import { Semaphore } from '../kernel/semaphore.ts';
import { type SessionStamp, WriteSession } from '../kernel/write-session.ts';
import type { Attempt } from '../retry/attempt.ts';
import { Retry, type RetryPolicy } from '../retry/retry.ts';
import { MESSAGE_BYTES_MAX } from '../wire/streams/frame-reader.ts';
import { type CallOptions, toNumber } from './item.ts';
import type { ClientLimits } from './limits.ts';
import type { NodeStream, Request, Result } from './node-stream.ts';
import type { Nodes } from './nodes.ts';
import type { Question } from './requests.ts';

interface CallContext {
  readonly clock: Clock;
  readonly timers: Pick<Clock, 'after'>;
  readonly random: Random;
  readonly limits: ClientLimits;
  readonly nodes: Nodes;
  /** Whether a call waits for a node while none can be reached. */
  readonly waitForReady: boolean;
}

interface Operation {
  /** Any key of the shard that is meant. */
  readonly key: Uint8Array;
  readonly request: Request;
  /** Of keys and values, roughly. */
  readonly bytes: number;
  readonly deadline: number;
  readonly signal: AbortSignal | undefined;
}

/** No timer waits longer: more is as good as for ever. */
const TIMER_MS_MAX = 2 ** 31 - 1;
/** Upper bounds of what the encoding adds to keys and values. */
const CALL_OVERHEAD_BYTES = 256;
const BATCH_WRITE_OVERHEAD_BYTES = 64;

export class Calls {
  readonly #context: CallContext;
  readonly #session: WriteSession;
  /** So a program may begin a million writes at once, and no side holds more than it can carry. */
  readonly #semaphore: Semaphore;
  #closing: Promise<void> | undefined;

  constructor(context: CallContext) {
    const { clock, random, limits } = context;
    const { callsInFlight, sessionSpan } = limits;
    this.#context = context;
    this.#session = new WriteSession({
      clock,
      random,
      outstandingMax: callsInFlight,
      spanMax: sessionSpan,
    });
    this.#semaphore = new Semaphore({ clock, callsMax: callsInFlight });
  }

  ask<Answer>(question: Question<Answer>, options: CallOptions, isWrite = false): Promise<Answer> {
    if (this.#closing !== undefined) {
      throw new MatrixError('UNAVAILABLE', 'The client is closed', { retry: 'no' });
    }
    checkFitsInFrame(question);
    const { clock, limits } = this.#context;
    const { timeoutMs = limits.timeoutMs, signal } = options;
    const deadline = clock.now() + Math.min(toNumber('timeoutMs', timeoutMs), TIMER_MS_MAX);
    const { key, request, bytes } = question;
    const operation = { key, request, bytes, deadline, signal };
    const turn = this.#semaphore.acquire(deadline);
    const answer =
      turn === undefined
        ? this.#run(question, operation, isWrite)
        : turn.then(() => this.#run(question, operation, isWrite));
    if (signal === undefined) return answer;
    // Of a call that nobody wanted from the start nothing is sent.
    const outcome = isWrite && !signal.aborted ? 'unknown' : 'not-applied';
    return unlessAborted(answer, signal, () => {
      const { reason: cause } = signal;
      return new MatrixError('CANCELLED', 'Call was ended by its signal', { outcome, cause });
    });
  }

  /** Takes no further calls, and waits for those on their way. */
  close(): Promise<void> {
    this.#closing ??= this.#semaphore.idle().then(() => this.#context.nodes.close());
    return this.#closing;
  }

  #run<Answer>(
    { read }: Question<Answer>,
    operation: Operation,
    isWrite: boolean,
  ): Promise<Answer> {
    const context = this.#context;
    const result = isWrite
      ? promised(() =>
          this.#session.write(
            (stamp) => new Retry(context, new NodeSearch(context, operation, stamp)),
          ),
        )
      : new Retry(context, new NodeSearch(context, operation)).run();
    return result.then(
      (value) => {
        this.#semaphore.release();
        return read(value);
      },
      (error: unknown) => {
        this.#semaphore.release();
        throw error;
      },
    );
  }
}

/** Nodes reject smaller calls by their own limits. This one would only break each connection. */
function checkFitsInFrame({ request, bytes }: Question<unknown>): void {
  const writes = request.case === 'batch' ? (request.value.writes?.length ?? 0) : 0;
  const callBytes = bytes + CALL_OVERHEAD_BYTES + writes * BATCH_WRITE_OVERHEAD_BYTES;
  if (callBytes <= MESSAGE_BYTES_MAX) return;
  const text = `Request has about ${callBytes} bytes, more than any node accepts`;
  throw new MatrixError('TOO_LARGE', text);
}

const NOBODY: ReadonlySet<string> = new Set();

class NodeSearch implements RetryPolicy<NodeStream, Result> {
  readonly request: Operation;
  readonly isWrite: boolean;
  readonly #context: CallContext;
  readonly #session: SessionStamp | undefined;
  /** Nodes that refused since the last backoff. */
  #tried = NOBODY;

  constructor(context: CallContext, operation: Operation, session?: SessionStamp) {
    this.request = operation;
    this.isWrite = session !== undefined;
    this.#context = context;
    this.#session = session;
  }

  choose(): NodeStream | undefined {
    return this.#context.nodes.choose(this.request.key, this.#tried);
  }

  attempt(stream: NodeStream, attempt: Attempt): Promise<Result> {
    const { request, bytes } = this.request;
    return stream.call(request, { bytes, attempt, session: this.#session });
  }

  /** At once to another node, unless this one is there and has too much to do: so have others. */
  learn({ code }: MatrixError, { address }: NodeStream): boolean {
    this.#tried = new Set([...this.#tried, address]);
    if (code === 'TIMEOUT') {
      this.#context.nodes.suspect(address);
      this.#context.nodes.checkConnections();
    }
    return code === 'OVERLOADED';
  }

  async wait(retry: Retry<NodeStream, Result>, refusal: MatrixError | undefined): Promise<void> {
    const { clock, nodes, waitForReady } = this.#context;
    const mayWait = refusal !== undefined || waitForReady || !nodes.areAllAway;
    if (!mayWait) retry.end(new MatrixError('UNAVAILABLE', nodes.absence));
    // Whoever was sent away together must not come back together.
    const delayMs = retry.nextBackoffMs() + (retry.lastError?.retryAfterMs ?? 0);
    if (refusal !== undefined) {
      this.#tried = NOBODY;
      return retry.sleep(delayMs);
    }
    // Nobody is connected who has not refused: another one may soon be, or those may think again.
    const leftMs = Math.max(0, this.request.deadline - clock.now());
    const hasNews = await nodes.change(Math.min(delayMs, leftMs));
    if (!hasNews) this.#tried = NOBODY;
  }

  timeout(options: MatrixErrorOptions): MatrixError {
    const { cause } = options;
    const reason = cause instanceof MatrixError ? cause.text : this.#context.nodes.trouble;
    return new MatrixError('TIMEOUT', `No node carried out the call in time: ${reason}`, options);
  }
}
