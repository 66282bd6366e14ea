// The methods of the gRPC service `KV`: one for each row of `operations.ts`, and `Watch`.

import type { Credential } from '../../../../lib/auth/credential.ts';
import type { Requirement } from '../../../../lib/auth/policy.ts';
import { ERROR } from '../../../../lib/grpc-server/http2/protocol.ts';
import { PREFIX_BYTES } from '../../../../lib/grpc-server/message-queue.ts';
import type { GrpcServer } from '../../../../lib/grpc-server/server.ts';
import { messageTooLong } from '../../../../lib/grpc-server/status.ts';
import type { MatrixError } from '../../../../lib/kernel/errors.ts';
import { KV, WatchRequest, WatchResponse } from '../../../../lib/wire/gen/matrixkv/v1/kv_pb.ts';
import { toCallStatus, withPrefix } from '../../../../lib/wire/grpc/call-messages.ts';
import type { Method } from '../../../../lib/wire/protobuf/service.ts';
import { fromWatchRequest, toWatchResponse } from '../../../../lib/wire/protobuf/watch-codec.ts';
import { MESSAGE_BYTES_MAX } from '../../../../lib/wire/streams/frame-reader.ts';
import type { Allocation } from '../../../server/admission.ts';
import { DISCONNECTED, LAST_READ_MS, toFailure } from '../../../server/failure.ts';
import type { ServerContext } from '../../../server/feature-api.ts';
import type { AdmittedCall } from '../../../server/grpc/admitted-call.ts';
import { authorizeCall, type CallRule } from '../../../server/grpc/admitted-call.ts';
import type { MessageLimit } from '../../../server/grpc/message-limit.ts';
import { receiveRequest } from '../../../server/grpc/single-request.ts';
import { type UnaryCall, UnaryCalls } from '../../../server/grpc/unary-call.ts';
import type { ServerLimits } from '../../../server/limits.ts';
import { TIMED_OPERATIONS, type TimedOperation } from '../../../server/request-metrics.ts';
import { socketAccounts } from '../../../server/socket-accounts.ts';
import { type Backend, OPERATIONS, type Operation } from './operations.ts';
import { messageBytesMax, messageTooLarge } from './request-limits.ts';
import { WatchPoller } from './watch-poller.ts';
import { WatchStream, type WatchStreamPorts } from './watch-stream.ts';

type Serve = (admitted: AdmittedCall, credential: Credential) => void;

export function addKvMethods(server: GrpcServer, backend: Backend, context: ServerContext): void {
  const { access, admission, clock, observer, limits } = context;
  const meters = context.requests.of('grpc');
  const accountOf = socketAccounts(admission);
  const limit = messageLimit(limits);
  const add = (name: TimedOperation | 'watch', requirement: Requirement, serve: Serve): void => {
    const [method, meter] = [KV.methods[name].name, meters[name]];
    const explain: AdmittedCall['explain'] = (error) => {
      const failure = toFailure(error, { clock, observer, route: `gRPC ${method}` });
      return { status: toCallStatus(failure), code: failure.code };
    };
    const rule: CallRule = {
      access,
      requirement,
      serve: (call, credential) => {
        const account = accountOf(call.connection.socket).ofUser(credential.user);
        serve({ call, account, limit, meter, explain }, credential);
      },
      onDenied: ({ code }) => meter.rejected(code),
    };
    server.addMethod(KV.typeName, method, (call) => authorizeCall(call, rule));
  };
  const unaryCalls = new UnaryCalls(context);
  for (const name of TIMED_OPERATIONS) {
    const method: Method = KV.methods[name];
    const { isWrite, permission, run: perform }: Operation = OPERATIONS[name];
    const run: UnaryCall['run'] = (bytes, call) =>
      perform(backend, method.request.decodeRequest(bytes), call);
    // The metrics of native calls count a message without its prefix.
    const send: UnaryCall['send'] = (result, { writer }) =>
      Math.max(0, writer.write(method.response, result) - PREFIX_BYTES);
    add(name, permission, (admitted, credential) =>
      unaryCalls.serve({ credential, isWrite, run, send, ...admitted }),
    );
  }
  const poller = new WatchPoller(backend.kv, observer.metrics);
  const ports = { clock, observer, limits, poller };
  add('watch', 'read', (admitted, credential) =>
    receiveRequest(admitted, (request, allocation) => {
      void serveWatch({ ...admitted, request, credential, allocation }, ports);
    }),
  );
}

function messageLimit(limits: ServerLimits): MessageLimit {
  return {
    bytesMax: messageBytesMax(limits),
    tooLarge: (bytes) =>
      bytes <= MESSAGE_BYTES_MAX
        ? messageTooLarge(limits)
        : messageTooLong(bytes, MESSAGE_BYTES_MAX),
  };
}

interface WatchCall extends AdmittedCall {
  readonly request: Uint8Array;
  readonly credential: Credential;
  /** Released when the call ends. */
  readonly allocation: Allocation;
}

type WatchPorts = WatchStreamPorts & { readonly limits: ServerLimits };

/** Never rejects. The deadline of the call applies to the whole stream. */
async function serveWatch(watch: WatchCall, ports: WatchPorts): Promise<void> {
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

async function follow(watch: WatchCall, ports: WatchPorts): Promise<MatrixError> {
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
