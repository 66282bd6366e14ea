// Serves the server-streaming `Watch` call with the poll loop of `watch-stream.ts`.

import type { Credential } from '../../../lib/auth/credential.ts';
import { ERROR } from '../../../lib/grpc-server/http2/protocol.ts';
import type { MatrixError } from '../../../lib/kernel/errors.ts';
import { WatchRequest, WatchResponse } from '../../../lib/wire/gen/matrixkv/v1/kv_pb.ts';
import { toCallStatus, withPrefix } from '../../../lib/wire/grpc/call-messages.ts';
import { fromWatchRequest, toWatchResponse } from '../../../lib/wire/protobuf/watch-codec.ts';
import type { Allocation } from '../admission.ts';
import { toFailure } from '../failure.ts';
import type { ServerLimits } from '../limits.ts';
import { DISCONNECTED } from '../watch-poller.ts';
import { LAST_READ_MS, WatchStream, type WatchStreamPorts } from '../watch-stream.ts';
import type { AdmittedCall } from './admitted-call.ts';

export interface WatchCall extends AdmittedCall {
  readonly request: Uint8Array;
  readonly credential: Credential;
  /** Released when the call ends. */
  readonly allocation: Allocation;
}

type Ports = WatchStreamPorts & { readonly limits: ServerLimits };

/** Never rejects. The deadline of the call applies to the whole stream. */
export async function serveWatch(watch: WatchCall, ports: Ports): Promise<void> {
  const { call, meter, allocation } = watch;
  const failure = await follow(watch, ports).catch((error: unknown) => {
    const rejection = toFailure(error, { ...ports, route: 'gRPC Watch' });
    meter.rejected(rejection.code);
    return rejection;
  });
  allocation.release();
  call.end(toCallStatus(failure));
  call.resetAfter(LAST_READ_MS, ERROR.cancel);
}

async function follow(watch: WatchCall, ports: Ports): Promise<MatrixError> {
  const { call, credential, account, allocation, meter } = watch;
  const request = fromWatchRequest(WatchRequest.decodeRequest(watch.request));
  const abort = new AbortController();
  allocation.becomeWatcher(abort);
  call.onCancel = () => abort.abort(DISCONNECTED);
  const deadline = ports.clock.now() + ports.limits.timeoutDefaultMs;
  const context = { deadline, signal: abort.signal, budget: allocation.reads, credential };
  const stream = new WatchStream(request, context, ports);
  await stream.establish();
  return stream.run({
    account,
    allocation,
    meter,
    write: (result, onSent) => {
      call.onWritten = () => call.unsentBytes === 0 && onSent();
      return call.write(withPrefix(WatchResponse, toWatchResponse(result)));
    },
  });
}
