// Turns an authorized gRPC call of a `read` or `write` method into a `UnaryCall`.

import type { Credential } from '../../../../lib/auth/credential.ts';
import { PREFIX_BYTES } from '../../../../lib/grpc-server/message-queue.ts';
import { DISCONNECTED } from '../../../server/failure.ts';
import type { RunningCall, UnaryCall } from '../../../server/grpc/unary-call.ts';
import type { EtcdMethod } from '../etcd-call.ts';
import { LargeResponse } from '../large-response.ts';
import { CallTraffic } from '../usage/call-traffic.ts';
import type { AdmittedEtcdCall } from './grpc-call.ts';
import { GrpcSink } from './grpc-sink.ts';
import { toEtcdFailure } from './grpc-status.ts';

type UnaryMethod = Exclude<EtcdMethod, { kind: 'stream' }>;

export function unaryCallOf(
  admitted: AdmittedEtcdCall,
  method: UnaryMethod,
  credential: Credential,
): UnaryCall {
  const { call, account, limit, meter, explain, opened, ports } = admitted;
  const { request: requests, response: responses } = method.method;
  let receivedBytes = 0;
  return {
    call,
    account,
    limit,
    meter,
    explain,
    credential,
    isWrite: method.kind === 'write',
    run: (bytes, { deadline, signal, budget }) => {
      // The client may have taken a long time to send its request.
      if (!method.isPublic) opened.authorize();
      receivedBytes = PREFIX_BYTES + bytes.length;
      // The method's own codec has decoded it.
      const request = requests.decodeRequest(bytes) as never;
      return method.run(request, { deadline, budget, signal, ...opened });
    },
    send: (response, running) => {
      if (response instanceof LargeResponse)
        return sendLarge(response, { ...admitted, ...running, method, receivedBytes });
      const sentBytes = running.writer.write(responses, response);
      if (!method.isPublic) ports.traffic.addTraffic(opened.keyspace, receivedBytes, sentBytes);
      return sentBytes;
    },
  };
}

/**
 * Resolves with the size of the response. The client sets the pace, so only its own deadline
 * applies. A message that ends early is an error for every gRPC client.
 */
async function sendLarge(
  { message, explain }: LargeResponse,
  options: AdmittedEtcdCall &
    RunningCall & { readonly method: UnaryMethod; readonly receivedBytes: number },
): Promise<number> {
  const { method, opened, account, writer, allocation, abort, ports } = options;
  const { name, response: codec } = method.method;
  const traffic = new CallTraffic(ports.traffic, opened.keyspace, options.receivedBytes);
  const fail = (): void => abort.abort();
  const sink = new GrpcSink({ ...ports, codec, writer, account, traffic, fail });
  const { signal } = abort;
  signal.addEventListener('abort', () => sink.close());
  // Release the read's memory, or calls would deadlock while each waits for memory for a page.
  allocation.reads?.release();
  try {
    await sink.sendLarge(message, { ...opened, signal });
    return sink.largeBytes;
  } catch (error) {
    const route = `gRPC ${name}`;
    const failure = toEtcdFailure(error, { ...ports, route });
    throw signal.aborted ? DISCONNECTED : explain(failure);
  } finally {
    sink.close();
  }
}
