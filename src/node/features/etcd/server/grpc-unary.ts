// Serves an authorized gRPC call of a `read` or `write` method.

import type { ServerListener } from '@grpc/grpc-js';
import type { Credential } from '../../../../lib/auth/credential.ts';
import { must } from '../../../../lib/kernel/assert.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import type { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { Observer } from '../../../../lib/kernel/observer.ts';
import type { NewCall } from '../../../../lib/wire/grpc/grpc-host.ts';
import type { Account, Ticket } from '../../../server/admission.ts';
import { toFailure } from '../../../server/failure.ts';
import { discardRequest } from '../../../server/grpc/call-authorizer.ts';
import type { MessageLimit } from '../../../server/grpc/request-message.ts';
import { UnaryIntake } from '../../../server/grpc/unary-intake.ts';
import type { Rpc, UnaryRunner } from '../../../server/grpc/unary-runner.ts';
import type { Meter, RequestCode } from '../../../server/request-metrics.ts';
import type { EtcdMethod } from '../etcd-call.ts';
import { EtcdError, etcdError } from '../etcd-error.ts';
import { LargeResponse } from '../large-response.ts';
import { GrpcSink, type SinkQueue } from './grpc-sink.ts';
import { NO_REQUEST, OK, statusOf } from './grpc-status.ts';
import { ResponseWriter } from './grpc-writer.ts';
import type { OpenedCall } from './open-call.ts';
import { requestCodeOf } from './request-meters.ts';

export interface UnaryOptions {
  readonly method: Exclude<EtcdMethod, { kind: 'stream' }>;
  readonly opened: OpenedCall;
  readonly credential: Credential;
  readonly account: Account;
  readonly limit: MessageLimit;
  readonly meter: Meter;
  readonly ports: {
    readonly clock: Clock;
    readonly observer: Observer;
    readonly runner: UnaryRunner;
    readonly sinkQueues: WeakMap<Account, SinkQueue>;
  };
}

export function serveUnary(newCall: NewCall, options: UnaryOptions): ServerListener {
  const { call } = newCall;
  const { method, credential, account, limit, meter } = options;
  const { clock, runner } = options.ports;
  const intake = UnaryIntake.admit(newCall, { account, limit, meter, statusOf });
  if (intake === undefined) return discardRequest(newCall);
  const writer = new ResponseWriter(newCall, account);
  /** Set only while the call runs, because each abort builds an error with a stack. */
  let running: AbortController | undefined;
  const run = (request: Uint8Array): void => {
    // grpc-js reports the deadline in wall-clock time, or as Infinity. Its timer can fire late.
    const timeoutMs = Number(call.getDeadline()) - clock.wallNow();
    const ticket = timeoutMs > 0 ? intake.takeTicket() : undefined;
    if (ticket === undefined) {
      intake.release(timeoutMs > 0 ? 'CANCELLED' : 'TIMEOUT');
      writer.end(statusOf(etcdError('timeout')));
      return;
    }
    const startedAt = clock.now();
    const finish = (code: RequestCode, sentBytes: number): void => {
      running = undefined;
      const elapsedMs = clock.now() - startedAt;
      meter.finished({ code, elapsedMs, receivedBytes: request.length, sentBytes });
    };
    const fail = (error: EtcdError | MatrixError): void => {
      const status = statusOf(error);
      finish(requestCodeOf(error), status.details.length);
      writer.end(status);
    };
    const succeed = (sentBytes: number): void => {
      finish('OK', sentBytes);
      writer.end(OK);
    };
    const abort = new AbortController();
    const respond = (response: object): void => {
      if (response instanceof EtcdError) fail(response);
      else if (response instanceof LargeResponse)
        sendLarge(response, { ...options, writer, ticket, abort }).then(succeed, (error) =>
          abort.signal.aborted ? finish('CANCELLED', 0) : fail(error),
        );
      else succeed(writer.write(method.method.response, response));
    };
    running = abort;
    runner.run(rpcOf(options), { request, credential, ticket, timeoutMs, abort, respond, fail });
  };
  return {
    onReceiveMetadata: () => call.startRead(),
    onReceiveMessage: (message) => intake.onMessage(message, run),
    // Only one read is started, so this happens only if there is no message.
    onReceiveHalfClose: () => {
      intake.release('INVALID_ARGUMENT');
      writer.end(NO_REQUEST);
    },
    onCancel: () => {
      intake.release();
      running?.abort();
      writer.close();
    },
  };
}

/**
 * Resolves with the size of the response. The client sets the pace, so only its own deadline
 * applies. A frame that ends early is an error for every gRPC client.
 */
async function sendLarge(
  { message, explain }: LargeResponse,
  options: UnaryOptions & { writer: ResponseWriter; ticket: Ticket; abort: AbortController },
): Promise<number> {
  const { method, opened, account, writer, ticket, abort, ports } = options;
  const { clock, sinkQueues } = ports;
  const { name, response: codec } = method.method;
  const sink = new GrpcSink({
    clock,
    codec,
    writer,
    account,
    sinkQueues,
    fail: () => abort.abort(),
  });
  const { signal } = abort;
  signal.addEventListener('abort', () => sink.close());
  ticket.retain();
  // Calls would deadlock if each kept this memory while it waits for that of a page.
  ticket.reads?.release();
  try {
    await sink.sendLarge(message, { ...opened, signal });
    return sink.largeBytes;
  } catch (error) {
    const route = `gRPC ${name}`;
    throw explain(error instanceof EtcdError ? error : toFailure(error, { ...ports, route }));
  } finally {
    sink.close();
    ticket.release();
  }
}

/** Returns an EtcdError as a result, because the runner treats all but MatrixErrors as bugs. */
function rpcOf({ method, opened }: UnaryOptions): Rpc {
  return {
    method: method.method,
    isWrite: method.kind === 'write',
    run: async (bytes, { deadline, signal, budget }) => {
      try {
        // The client may have taken a long time to send its request.
        if (!method.isPublic) opened.authorize();
        // The method's own codec has decoded it.
        const request = method.method.request.decodeRequest(bytes) as never;
        const call = { ...opened, deadline, budget, signal: must(signal, 'A call has no signal') };
        return await method.run(request, call);
      } catch (error) {
        if (error instanceof EtcdError) return error;
        throw error;
      }
    },
  };
}
