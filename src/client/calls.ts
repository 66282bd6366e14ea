// The path of every call: it waits for a concurrency slot, gets a session stamp if it is a write,
// and is tried on one node after another until it completes. Each node routes to the leader itself,
// so the client only has to fail over from a node that is down, partitioned or overloaded. All
// attempts of a write carry the same stamp, so the write is applied once (lesson 4).

import { type Clock, sleep } from '../lib/kernel/clock.ts';
import { hasCode, MatrixError, type MatrixErrorOptions } from '../lib/kernel/errors.ts';
import { promised, unlessAborted } from '../lib/kernel/promised.ts';
import type { Random } from '../lib/kernel/random.ts';
import { type SessionStamp, WriteSession } from '../lib/kernel/write-session.ts';
import type { Attempt } from '../lib/retry/attempt.ts';
import { DeadlineQueue } from '../lib/retry/deadline-queue.ts';
import { Retry, type RetryPolicy } from '../lib/retry/retry.ts';
import { SharedTimers } from '../lib/retry/shared-timers.ts';
import { MESSAGE_BYTES_MAX } from '../lib/wire/streams/frame-reader.ts';
import type { CredentialCache } from './credentials.ts';
import type { CallOptions } from './item.ts';
import { type ClientLimits, deadlineAfter } from './limits.ts';
import type { NodeStream, Result } from './node-stream.ts';
import type { Nodes } from './nodes.ts';
import { readResponse, type TypedRequest } from './requests.ts';
import { abortedBy, Task, type Timing } from './task.ts';

interface CallContext {
  readonly clock: Clock;
  readonly timers: Pick<Clock, 'after'>;
  readonly random: Random;
  readonly limits: ClientLimits;
  readonly nodes: Nodes;
  readonly credentials: CredentialCache | undefined;
  /** Whether a call waits while no node is reachable. */
  readonly waitForReady: boolean;
}

interface Operation<Value = unknown> {
  readonly typed: TypedRequest<Value>;
  readonly deadline: number;
  readonly signal: AbortSignal | undefined;
}

/** Upper bounds of what the encoding adds to keys and values. */
const CALL_OVERHEAD_BYTES = 256;
const BATCH_WRITE_OVERHEAD_BYTES = 64;

export class Calls {
  readonly #context: CallContext;
  readonly #session: WriteSession;
  /** Limits the calls in flight, so that a million concurrent writes overload neither side. */
  readonly #slots: DeadlineQueue;
  readonly #tasks = new Set<Task>();
  /** Tasks have their own timers: polls wait longer, and only equal delays can share a timer. */
  readonly #taskTimers: SharedTimers;
  #closing: Promise<void> | undefined;
  #onIdle: (() => void) | undefined;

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
    this.#slots = new DeadlineQueue({
      clock,
      awaited: `one of ${callsInFlight} calls in flight to finish`,
      hasCapacity: ({ running }) => running < callsInFlight,
      onIdle: () => this.#onIdle?.(),
    });
    this.#taskTimers = new SharedTimers(clock);
  }

  send<Value>(typed: TypedRequest<Value>, options: CallOptions, isWrite = false): Promise<Value> {
    if (this.#closing !== undefined) throw closedError();
    checkFitsInFrame(typed);
    const { clock, limits } = this.#context;
    const { timeoutMs = limits.timeoutMs, signal } = options;
    const deadline = deadlineAfter(clock, timeoutMs);
    const operation = { typed, deadline, signal };
    const mayStart = this.#slots.mayStart(operation);
    if (mayStart) this.#slots.acquire();
    const response = mayStart
      ? this.#run(operation, isWrite)
      : this.#slots.wait(operation).then(() => this.#run(operation, isWrite), throwAsTimeout);
    if (signal === undefined) return response;
    // A call whose signal is already aborted is never sent.
    const outcome = isWrite && !signal.aborted ? 'unknown' : 'not-applied';
    return unlessAborted(response, signal, () => abortedBy(signal, outcome));
  }

  startTask(): Task {
    if (this.#closing !== undefined) throw closedError();
    const { clock, random, limits } = this.#context;
    const task = new Task({
      clock,
      random,
      limits,
      call: (typed, options) => this.#callOfTask(typed, options),
    });
    this.#tasks.add(task);
    task.signal.addEventListener('abort', () => this.#tasks.delete(task));
    return task;
  }

  /** Rejects new calls, ends the tasks, and waits for the other calls in flight. */
  close(): Promise<void> {
    this.#closing ??= new Promise<void>((resolve) => {
      this.#onIdle = resolve;
      if (this.#slots.running === 0) resolve();
    }).then(() => this.#context.nodes.close());
    const reason = closedError();
    for (const task of this.#tasks) task.end(reason);
    return this.#closing;
  }

  #callOfTask(
    typed: TypedRequest<unknown>,
    options: Required<Timing> & { readonly signal: AbortSignal },
  ): Retry<NodeStream, Result> {
    checkFitsInFrame(typed);
    const { deadline, attemptTimeoutMs, signal } = options;
    const { clock, random, limits } = this.#context;
    const { backoffMs, backoffMsMax } = limits;
    const attemptTimeoutMsMax = Math.max(attemptTimeoutMs, limits.attemptTimeoutMsMax);
    const retryLimits = { attemptTimeoutMs, attemptTimeoutMsMax, backoffMs, backoffMsMax };
    return new Retry(
      { clock, timers: this.#taskTimers, random, limits: retryLimits },
      new NodeSearch(this.#context, { typed, deadline, signal }),
    );
  }

  #run<Value>(operation: Operation<Value>, isWrite: boolean): Promise<Value> {
    const context = this.#context;
    const result = isWrite
      ? promised(() =>
          this.#session.write(
            (stamp) => new Retry(context, new NodeSearch(context, operation, stamp)),
            operation.typed.weight,
          ),
        )
      : new Retry(context, new NodeSearch(context, operation)).run();
    return result.then(
      (value) => {
        this.#slots.release();
        return readResponse(operation.typed, value);
      },
      (error: unknown) => {
        this.#slots.release();
        throw error;
      },
    );
  }
}

/** Programs expect TIMEOUT from a call that has run out of time, whatever has delayed it. */
function throwAsTimeout(error: MatrixError): never {
  if (error.code !== 'OVERLOADED') throw error;
  throw new MatrixError('TIMEOUT', error.text, { outcome: 'not-applied', cause: error });
}

function closedError(): MatrixError {
  return new MatrixError('UNAVAILABLE', 'The client is closed', { retry: 'no' });
}

/** Rejects a call that would break any connection. Nodes enforce their own, smaller limits. */
function checkFitsInFrame(request: TypedRequest<unknown>): void {
  const writes = request.case === 'batch' ? (request.value.writes?.length ?? 0) : 0;
  const callBytes = request.bytes + CALL_OVERHEAD_BYTES + writes * BATCH_WRITE_OVERHEAD_BYTES;
  if (callBytes <= MESSAGE_BYTES_MAX) return;
  const text = `Request has about ${callBytes} bytes, more than any node accepts`;
  throw new MatrixError('TOO_LARGE', text);
}

const NO_NODES: ReadonlySet<string> = new Set();

class NodeSearch implements RetryPolicy<NodeStream, Result> {
  readonly request: Operation;
  readonly isWrite: boolean;
  readonly #context: CallContext;
  readonly #session: SessionStamp | undefined;
  /** Nodes that failed this call since the last backoff. */
  #tried = NO_NODES;
  /** The latest rejection, unless an attempt has since gone unanswered for its whole timeout. */
  #rejection: MatrixError | undefined;
  /** The generation of the credentials after this call reloaded them, which it does once. */
  #reloaded: Promise<number> | undefined;

  constructor(context: CallContext, operation: Operation, session?: SessionStamp) {
    this.request = operation;
    this.isWrite = session !== undefined;
    this.#context = context;
    this.#session = session;
  }

  choose(): NodeStream | undefined {
    return this.#context.nodes.choose(this.request.typed.key, this.#tried);
  }

  attempt(stream: NodeStream, attempt: Attempt): Promise<Result> {
    const { typed } = this.request;
    const { credentials, nodes } = this.#context;
    const response = stream.call(typed, { bytes: typed.bytes, attempt, session: this.#session });
    if (credentials === undefined) return response;
    const sent = stream.credentialsGeneration;
    return response.catch(async (error: unknown) => {
      if (!hasCode(error, 'UNAUTHENTICATED')) throw error;
      this.#reloaded ??= this.#reload(credentials, error);
      const generation = await this.#reloaded;
      if (stream.mayNeedNewHandshake) nodes.reconnect(stream);
      if (generation <= sent) throw error;
      throw new MatrixError(error.code, error.text, { retry: 'elsewhere' });
    });
  }

  /** Resolves with the generation of the credentials. Rejects if they cannot be loaded in time. */
  async #reload(credentials: CredentialCache, rejection: MatrixError): Promise<number> {
    const { clock } = this.#context;
    const done = new AbortController();
    const timeout = sleep(clock, Math.max(0, this.request.deadline - clock.now()), done.signal);
    try {
      const loaded = await Promise.race([credentials.reload(), timeout]);
      if (loaded !== undefined) return loaded.generation;
      throw new MatrixError('TIMEOUT', 'The token or certificate function has not returned');
    } catch (cause) {
      const text = `${rejection.text}. ${MatrixError.from(cause).text}`;
      throw new MatrixError(rejection.code, text, { cause });
    } finally {
      done.abort();
    }
  }

  /** Returns true to back off instead of failing over: after OVERLOADED, others may be busy too. */
  learn(error: MatrixError, { address }: NodeStream): boolean {
    const { code } = error;
    // The credentials were at fault and have been replaced, so the same node may be tried again.
    if (code === 'UNAUTHENTICATED') return false;
    this.#tried = new Set([...this.#tried, address]);
    if (code === 'TIMEOUT') {
      const { clock, nodes } = this.#context;
      nodes.suspect(address);
      nodes.checkConnections();
      // An attempt that the deadline has cut short explains nothing.
      if (clock.now() < this.request.deadline) this.#rejection = undefined;
    } else this.#rejection = error;
    return code === 'OVERLOADED';
  }

  async wait(retry: Retry<NodeStream, Result>, rejection: MatrixError | undefined): Promise<void> {
    const { clock, nodes, waitForReady } = this.#context;
    const mayWait = rejection !== undefined || waitForReady || !nodes.areAllUnreachable;
    if (!mayWait) retry.end(new MatrixError('UNAVAILABLE', nodes.unreachableMessage));
    // The backoff has jitter, so that calls that were rejected together do not retry together.
    const delayMs = retry.nextBackoffMs() + (retry.lastError?.retryAfterMs ?? 0);
    if (rejection !== undefined) {
      this.#tried = NO_NODES;
      return retry.sleep(delayMs);
    }
    // Every connected node has failed this call. Wait for a new connection, or try them again.
    const leftMs = Math.max(0, this.request.deadline - clock.now());
    const change = nodes.change(Math.min(delayMs, leftMs), this.request.signal);
    const hasNews = await this.#unlessLoadFails(change);
    if (!hasNews) this.#tried = NO_NODES;
  }

  /** Awaits `change`, but fails if the first credentials cannot be loaded: dialing needs them. */
  async #unlessLoadFails(change: Promise<boolean>): Promise<boolean> {
    const { credentials } = this.#context;
    if (credentials === undefined || credentials.current !== undefined) return change;
    try {
      await Promise.race([credentials.reload(), change]);
    } catch (cause) {
      throw new MatrixError('UNAUTHENTICATED', MatrixError.from(cause).text, { cause });
    }
    return change;
  }

  timeout(options: MatrixErrorOptions): MatrixError {
    const cause = this.#rejection ?? options.cause;
    const reason = cause instanceof MatrixError ? cause.text : this.#context.nodes.failureReason;
    // A busy node looks the same from here as one that hangs, or waits for the shard's leader.
    const hasTimedOut = hasCode(cause, 'TIMEOUT');
    const hint = hasTimedOut ? '. The node or the shard is overloaded or unreachable' : '';
    const text = `No node completed the call in time: ${reason}${hint}`;
    return new MatrixError('TIMEOUT', text, { ...options, cause });
  }
}
