// Sends the same key-value requests over each way into a node.

import { utf8 } from '../../src/lib/kernel/bytes.ts';
import { KV } from '../../src/lib/wire/gen/matrixkv/v1/kv_pb.ts';
import {
  OperateRequest,
  type OperationInit,
} from '../../src/lib/wire/gen/matrixkv/v1/operations_pb.ts';
import type { Method } from '../../src/lib/wire/protobuf/service.ts';
import { GrpcConnection, http, operate } from './raw-protocols.ts';

/** Each way, and the protocol under which its requests count. */
export const WAYS = {
  http: 'http',
  'unary gRPC': 'grpc',
  'gRPC stream': 'grpc',
  frames: 'native',
} as const;

export type Way = keyof typeof WAYS;

export const ALL_WAYS = Object.keys(WAYS) as readonly Way[]; // The keys of a literal.

export interface KvRequest {
  /** The operation and code under which a node with spare capacity counts it. */
  readonly counted: string;
  /** The method and path, and the body. */
  readonly http: readonly [string, string?];
  readonly message: Extract<OperationInit['request'], { readonly case: keyof typeof KV.methods }>;
}

const key = utf8('k');
const value = utf8('v');
const precondition = { condition: { case: 'absent', value: true } } as const;

/** They must be sent in this order, and leave no key behind. */
export const REQUESTS: readonly KvRequest[] = [
  { counted: 'get NOT_FOUND', http: ['GET /v1/kv/k'], message: { case: 'get', value: { key } } },
  {
    counted: 'put OK',
    http: ['PUT /v1/kv/k', 'v'],
    message: { case: 'put', value: { key, value } },
  },
  { counted: 'get OK', http: ['GET /v1/kv/k'], message: { case: 'get', value: { key } } },
  { counted: 'scan OK', http: ['GET /v1/kv'], message: { case: 'scan', value: {} } },
  { counted: 'count OK', http: ['GET /v1/count'], message: { case: 'count', value: {} } },
  {
    counted: 'batch PRECONDITION_FAILED',
    http: ['POST /v1/batch', '{"writes":[{"type":"delete","key":"k","if":"absent"}]}'],
    message: {
      case: 'batch',
      value: { writes: [{ write: { case: 'delete', value: { key, precondition } } }] },
    },
  },
  { counted: 'delete OK', http: ['DELETE /v1/kv/k'], message: { case: 'delete', value: { key } } },
  {
    counted: 'put INVALID_ARGUMENT',
    http: ['PUT /v1/kv/', 'v'],
    message: { case: 'put', value: { value } },
  },
];

/** Resolves with the error code of the response, or `OK`. */
export async function send(
  url: string,
  way: Way,
  request: Omit<KvRequest, 'counted'>,
): Promise<string> {
  const { message } = request;
  if (way === 'http') return (await http(url, ...request.http)).replace(/^\d+ /, '');
  if (way === 'unary gRPC') {
    const method: Method = KV.methods[message.case];
    const connection = new GrpcConnection(url);
    return await connection
      .call(`/${KV.typeName}/${method.name}`, method.request.encode(message.value))
      .finally(() => connection.close());
  }
  const frames = [OperateRequest.encode({ operations: [{ id: 1, request: message }] })];
  const counts = await operate({
    address: new URL(url).host,
    carrier: way,
    frames,
    answerCount: 1,
  });
  return Object.keys(counts).join().replace(/^1 /, '');
}
