// `grpc.testing.TestService`, as far as the interoperability tests use it. The field numbers are
// those of the messages in the package `grpc.testing`.

import { BinaryReader, BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import type { Call } from '../../src/lib/grpc-server/call.ts';
import { PREFIX_BYTES, writePrefix } from '../../src/lib/grpc-server/message-queue.ts';
import type { GrpcServer } from '../../src/lib/grpc-server/server.ts';
import { OK, type Status } from '../../src/lib/grpc-server/status.ts';
import { EMPTY } from '../../src/lib/kernel/bytes.ts';

const ECHO_INITIAL = 'x-grpc-test-echo-initial';
const ECHO_TRAILING = 'x-grpc-test-echo-trailing-bin';

const FIELD = {
  body: 2,
  code: 1,
  message: 2,
  size: 1,
  payload: 1,
  aggregatedPayloadSize: 1,
  responseSize: 2,
  responseParameters: 2,
  responseStatus: 7,
} as const;

interface Method {
  /** Returns the responses to a request. */
  onRequest(request: Uint8Array): Uint8Array[];
  /** Returns the response to the end of the requests. */
  onEnd?(): Uint8Array;
}

export function addTestService(server: GrpcServer): void {
  const add = (name: string, create: () => Method): void =>
    server.addMethod('grpc.testing.TestService', name, (call) => serve(call, create()));
  const streamOutput = (): Method => ({
    onRequest: (request) =>
      bytesOf(request, FIELD.responseParameters).map((one) => responseOf(intOf(one, FIELD.size))),
  });
  add('EmptyCall', () => ({ onRequest: () => [EMPTY] }));
  add('UnaryCall', () => ({
    onRequest: (request) => [responseOf(intOf(request, FIELD.responseSize))],
  }));
  add('StreamingOutputCall', streamOutput);
  add('FullDuplexCall', streamOutput);
  add('StreamingInputCall', () => {
    let total = 0;
    return {
      onRequest: (request) => {
        const [payload = EMPTY] = bytesOf(request, FIELD.payload);
        total += bytesOf(payload, FIELD.body)[0]?.length ?? 0;
        return [];
      },
      onEnd: () =>
        new BinaryWriter().tag(FIELD.aggregatedPayloadSize, WireType.Varint).int32(total).finish(),
    };
  });
}

function serve(call: Call, method: Method): void {
  const { [ECHO_INITIAL]: initial, [ECHO_TRAILING]: trailing } = call.headers;
  const metadata =
    trailing === undefined ? {} : { [ECHO_TRAILING]: Buffer.from(trailing, 'base64') };
  if (initial !== undefined) call.respond({ [ECHO_INITIAL]: initial });
  const send = (message: Uint8Array): void => {
    const parts = [new Uint8Array(PREFIX_BYTES), message];
    writePrefix(parts);
    call.write(parts);
  };
  call.onReadable = () => {
    for (let request = call.requests.read(); request; request = call.requests.read()) {
      const [status] = bytesOf(request, FIELD.responseStatus);
      if (status !== undefined) call.end(statusOf(status));
      else method.onRequest(request).forEach(send);
    }
    call.receiveMore();
    if (!call.isHalfClosed) return;
    if (method.onEnd !== undefined) send(method.onEnd());
    call.end({ ...OK, metadata });
  };
}

function statusOf(status: Uint8Array): Status {
  const details = new TextDecoder().decode(bytesOf(status, FIELD.message)[0]);
  return { code: intOf(status, FIELD.code), details };
}

function responseOf(bodyBytes: number): Uint8Array {
  const wrap = (field: number, bytes: Uint8Array): Uint8Array =>
    new BinaryWriter().tag(field, WireType.LengthDelimited).bytes(bytes).finish();
  return wrap(FIELD.payload, wrap(FIELD.body, new Uint8Array(bodyBytes)));
}

function intOf(message: Uint8Array, field: number): number {
  return valuesOf(message, field)[0]?.int32() ?? 0;
}

function bytesOf(message: Uint8Array, field: number): Uint8Array[] {
  return valuesOf(message, field).map((value) => value.bytes());
}

function valuesOf(message: Uint8Array, field: number): BinaryReader[] {
  const values: BinaryReader[] = [];
  for (const reader = new BinaryReader(message); reader.pos < reader.len;) {
    const [number, type] = reader.tag();
    const value = reader.skip(type);
    if (number === field) values.push(new BinaryReader(value));
  }
  return values;
}
