// Serves an authorized gRPC call of a `stream` method. It holds a watcher slot for as long as it
// runs.

import { setMaxListeners } from 'node:events';
import { ERROR } from '../../../../lib/grpc-server/http2/protocol.ts';
import { PREFIX_BYTES } from '../../../../lib/grpc-server/message-queue.ts';
import { noRequest, OK, type Status } from '../../../../lib/grpc-server/status.ts';
import { type ErrorCode, hasCode } from '../../../../lib/kernel/errors.ts';
import { Watch } from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import type { Method } from '../../../../lib/wire/protobuf/service.ts';
import type { Allocation } from '../../../server/admission.ts';
import { DISCONNECTED, LAST_READ_MS } from '../../../server/failure.ts';
import { failureOf } from '../../../server/grpc/admitted-call.ts';
import { RequestReader } from '../../../server/grpc/request-reader.ts';
import { ResponseWriter } from '../../../server/grpc/response-writer.ts';
import type { EtcdMethod } from '../etcd-call.ts';
import { etcdError } from '../etcd-error.ts';
import { CallTraffic } from '../usage/call-traffic.ts';
import type { AdmittedEtcdCall } from './grpc-call.ts';
import { GrpcSink } from './grpc-sink.ts';
import { statusOf } from './grpc-status.ts';
import { StreamMeter } from './request-meters.ts';

/** Never rejects. */
export async function serveStream(
  admitted: AdmittedEtcdCall,
  method: Extract<EtcdMethod, { kind: 'stream' }>,
): Promise<void> {
  const { call, opened, account, limit, ports } = admitted;
  const abort = new AbortController();
  const { signal } = abort;
  const meter = new StreamMeter({ clock: ports.clock, meter: admitted.meter, method });
  let hasEnded = false;
  const end = (status: Status, code?: ErrorCode): void => {
    if (hasEnded) return;
    hasEnded = true;
    meter.end(code);
    call.end(status);
    reader.close();
    sink.close();
    // After INTERNAL_ERROR, the Go client resumes a watch. After CANCEL it would give up.
    if (status !== OK) call.resetAfter(LAST_READ_MS, ERROR.internal);
    abort.abort(DISCONNECTED);
  };
  const fail = (error: unknown): void => {
    const { status, code } = failureOf(error, admitted);
    end(status, code);
  };
  const reader = new RequestReader({ call, account, limit, fail });
  const writer = new ResponseWriter(call, account);
  const traffic = new CallTraffic(ports.traffic, opened.keyspace);
  const codec = method.method.response;
  const sink = new GrpcSink({ ...ports, codec, writer, account, traffic, fail });
  call.onCancel = () => abort.abort(DISCONNECTED);
  // Each request in flight adds a listener, and a stream may renew many leases at once.
  setMaxListeners(0, signal);
  // If the client can still read the status, the abort comes from a shutdown.
  signal.addEventListener('abort', () => end(statusOf(etcdError('stopped'))));
  let allocation: Allocation | undefined;
  try {
    allocation = account.enter(0);
    becomeWatcher(allocation, abort);
    if (method.method === Watch.methods.watch) {
      await ports.newWatches.turn(signal);
      if (hasEnded) return;
    }
    await meter.run(requestsOf(reader, method.method, traffic), sink, { ...opened, signal });
    end(OK);
  } catch (error) {
    fail(error);
  } finally {
    allocation?.release();
  }
}

function becomeWatcher(allocation: Allocation, abort: AbortController): void {
  try {
    allocation.becomeWatcher(abort);
  } catch (error) {
    const isStopping = hasCode(error, 'UNAVAILABLE');
    throw isStopping ? etcdError('stopped') : error;
  }
}

async function* requestsOf(
  reader: RequestReader,
  method: Method,
  traffic: CallTraffic,
): AsyncIterable<never> {
  let message = await reader.next();
  if (message === undefined && !method.isRequestStream) throw noRequest();
  for (; message !== undefined; message = await reader.next()) {
    traffic.received(PREFIX_BYTES + message.length);
    // The method's own codec has decoded it.
    yield method.request.decodeRequest(message) as never;
  }
}
