// Serves an authorized gRPC call of a `stream` method. It holds a watcher slot for as long as it
// runs, and grpc-js enforces its deadline.

import { setMaxListeners } from 'node:events';
import { constants, type ServerHttp2Stream } from 'node:http2';
import type { ServerListener } from '@grpc/grpc-js';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { type ErrorCode, MatrixError } from '../../../../lib/kernel/errors.ts';
import type { Observer } from '../../../../lib/kernel/observer.ts';
import type { NewCall } from '../../../../lib/wire/grpc/grpc-host.ts';
import type { Method } from '../../../../lib/wire/protobuf/service.ts';
import type { Status } from '../../../../lib/wire/protobuf/status.ts';
import type { Account, Ticket } from '../../../server/admission.ts';
import { toFailure } from '../../../server/failure.ts';
import { type MessageLimit, ProtocolError } from '../../../server/grpc/request-message.ts';
import type { Meter } from '../../../server/request-metrics.ts';
import { DISCONNECTED } from '../../../server/watch-poller.ts';
import { LAST_READ_MS } from '../../../server/watch-stream.ts';
import type { EtcdMethod } from '../etcd-call.ts';
import { EtcdError, etcdError } from '../etcd-error.ts';
import { RequestReader } from './grpc-requests.ts';
import { GrpcSink, type SinkQueue } from './grpc-sink.ts';
import { NO_REQUEST, OK, statusOf } from './grpc-status.ts';
import { ResponseWriter } from './grpc-writer.ts';
import type { OpenedCall } from './open-call.ts';
import { requestCodeOf, StreamMeter } from './request-meters.ts';

export interface StreamOptions {
  readonly method: Extract<EtcdMethod, { kind: 'stream' }>;
  readonly opened: OpenedCall;
  readonly account: Account;
  readonly limit: MessageLimit;
  readonly meter: Meter;
  readonly ports: {
    readonly clock: Clock;
    readonly observer: Observer;
    readonly sinkQueues: WeakMap<Account, SinkQueue>;
  };
}

export function serveStream(call: NewCall, options: StreamOptions): ServerListener {
  const abort = new AbortController();
  const writer = new ResponseWriter(call, options.account);
  const cancel = (): void => {
    writer.close();
    abort.abort(DISCONNECTED);
  };
  // After a reset without an error, a paused stream does not close until it is read.
  call.stream.on('aborted', cancel);
  return {
    onReceiveMetadata: () => void run(call, { ...options, abort, writer }),
    onCancel: cancel,
  };
}

/** Never rejects. */
async function run(
  call: NewCall,
  options: StreamOptions & { readonly abort: AbortController; readonly writer: ResponseWriter },
): Promise<void> {
  const { method, opened, account, limit, ports, abort, writer } = options;
  const { signal } = abort;
  const meter = new StreamMeter({ clock: ports.clock, meter: options.meter, method });
  let hasEnded = false;
  const end = (status: Status, code?: ErrorCode): void => {
    if (hasEnded) return;
    hasEnded = true;
    meter.end(code);
    writer.end(status);
    reader.close();
    sink.close();
    if (status !== OK) resetLater(call.stream, ports.clock);
    abort.abort(DISCONNECTED);
  };
  const fail = (error: unknown): void => {
    if (error instanceof ProtocolError) {
      end(error.status, 'INVALID_ARGUMENT');
      return;
    }
    const route = `gRPC ${call.path}`;
    const failure = error instanceof EtcdError ? error : toFailure(error, { ...ports, route });
    end(statusOf(failure), requestCodeOf(failure));
  };
  const { clock, sinkQueues } = ports;
  const reader = new RequestReader(call, { account, limit, fail });
  const sink = new GrpcSink({
    clock,
    codec: method.method.response,
    writer,
    account,
    sinkQueues,
    fail,
  });
  // Each request in flight adds a listener, and a stream may renew many leases at once.
  setMaxListeners(0, signal);
  // If the client can still read the status, the abort comes from a shutdown.
  signal.addEventListener('abort', () => end(statusOf(etcdError('stopped'))));
  let ticket: Ticket | undefined;
  try {
    signal.throwIfAborted();
    ticket = account.enter(0);
    becomeWatcher(ticket, abort);
    await meter.run(requestsOf(reader, method.method), sink, { ...opened, signal });
    end(OK);
  } catch (error) {
    fail(error);
  } finally {
    ticket?.release();
  }
}

function becomeWatcher(ticket: Ticket, abort: AbortController): void {
  try {
    ticket.becomeWatcher(abort);
  } catch (error) {
    const isStopping = error instanceof MatrixError && error.code === 'UNAVAILABLE';
    throw isStopping ? etcdError('stopped') : error;
  }
}

async function* requestsOf(reader: RequestReader, method: Method): AsyncIterable<never> {
  let message = await reader.next();
  if (message === undefined && !method.isRequestStream) {
    throw new ProtocolError(NO_REQUEST.code, NO_REQUEST.details);
  }
  for (; message !== undefined; message = await reader.next()) {
    // The method's own codec has decoded it.
    yield method.request.decodeRequest(message) as never;
  }
}

/**
 * Resets the stream if its client does not read up to the status. The code is INTERNAL_ERROR,
 * after which the Go client resumes a watch. After CANCEL it would give up.
 */
function resetLater(stream: ServerHttp2Stream, clock: Clock): void {
  if (stream.closed || stream.destroyed) return;
  const timer = clock.after(LAST_READ_MS, () => {
    stream.on('error', () => {}).close(constants.NGHTTP2_INTERNAL_ERROR);
    stream.destroy();
  });
  stream.once('close', () => timer.cancel());
}
