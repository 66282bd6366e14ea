// Serves the server-streaming `Watch` call with the poll loop of `watch-stream.ts`.

import { constants, type ServerHttp2Stream } from 'node:http2';
import type { ServerWritableStream } from '@grpc/grpc-js';
import type { Credential } from '../../../lib/auth/credential.ts';
import type { MatrixError } from '../../../lib/kernel/errors.ts';
import { WatchRequest, WatchResponse } from '../../../lib/wire/gen/matrixkv/v1/kv_pb.ts';
import { toServiceError } from '../../../lib/wire/grpc/grpc.ts';
import { fromWatchRequest, toWatchResponse } from '../../../lib/wire/protobuf/watch-codec.ts';
import type { Account, Ticket } from '../admission.ts';
import { toFailure } from '../failure.ts';
import type { ServerLimits } from '../limits.ts';
import type { Meter } from '../request-metrics.ts';
import { DISCONNECTED } from '../watch-poller.ts';
import { LAST_READ_MS, WatchStream, type WatchStreamPorts } from '../watch-stream.ts';

export interface WatchCall {
  readonly call: ServerWritableStream<Uint8Array, Uint8Array>;
  readonly stream: ServerHttp2Stream;
  readonly credential: Credential;
  readonly account: Account;
  /** Released when the call ends. */
  readonly ticket: Ticket;
}

type Ports = WatchStreamPorts & { readonly limits: ServerLimits; readonly meter: Meter };

/** Never rejects. grpc-js enforces the deadline of the call, which applies to the whole stream. */
export async function serveWatch(watch: WatchCall, ports: Ports): Promise<void> {
  const { call, stream, ticket } = watch;
  const failure = await follow(watch, ports).catch((error: unknown) => {
    const rejection = toFailure(error, { ...ports, route: 'gRPC Watch' });
    ports.meter.rejected(rejection.code);
    return rejection;
  });
  ticket.release();
  if (call.cancelled || stream.closed || stream.destroyed) return;
  call.emit('error', toServiceError(failure));
  // The status follows the last message, which a client that does not read never takes.
  const timer = ports.clock.after(LAST_READ_MS, () => {
    stream.close(constants.NGHTTP2_CANCEL);
    stream.destroy();
  });
  stream.once('close', () => timer.cancel());
}

async function follow(watch: WatchCall, ports: Ports): Promise<MatrixError> {
  const { call, credential, account, ticket } = watch;
  const request = fromWatchRequest(WatchRequest.decodeRequest(call.request));
  const abort = new AbortController();
  ticket.becomeWatcher(abort);
  call.once('cancelled', () => abort.abort(DISCONNECTED));
  const deadline = ports.clock.now() + ports.limits.timeoutDefaultMs;
  const context = { deadline, signal: abort.signal, budget: ticket.reads, credential };
  const stream = new WatchStream(request, context, ports);
  await stream.establish();
  return stream.run({
    account,
    ticket,
    meter: ports.meter,
    write: (result, onSent) => {
      const bytes = WatchResponse.encode(toWatchResponse(result));
      call.write(bytes, onSent);
      return bytes.length;
    },
  });
}
