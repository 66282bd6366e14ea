// Sends already encoded requests over each protocol of a node, so that a test can send what the
// client library would never build. Results are error codes, or `OK`.

import { Agent, request } from 'node:http';
import { connect, type IncomingHttpHeaders } from 'node:http2';
import { text } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { view } from '../../src/lib/kernel/bytes.ts';
import { SystemClock } from '../../src/lib/kernel/clock.ts';
import {
  type OperateResponse,
  Operations,
} from '../../src/lib/wire/gen/matrixkv/v1/operations_pb.ts';
import { toMethodDefinition } from '../../src/lib/wire/grpc/grpc.ts';
import { dialDuplex } from '../../src/lib/wire/grpc/grpc-streams.ts';
import { decodeError } from '../../src/lib/wire/protobuf/error-codec.ts';
import { ERROR_TRAILER } from '../../src/lib/wire/protobuf/status.ts';
import { type Link, type LinkEvents, NOOP_EVENTS } from '../../src/lib/wire/streams/link.ts';
import { dialTcp, toStreamMethod } from '../../src/lib/wire/tcp/tcp-streams.ts';

/** A length-delimited protobuf field with a number below 16. */
export function field(number: number, ...parts: readonly Uint8Array[]): Buffer {
  const head = [number * 8 + 2];
  let length = parts.reduce((sum, part) => sum + part.length, 0);
  for (; length >= 0x80; length >>>= 7) head.push((length & 0x7f) | 0x80);
  return Buffer.concat([Uint8Array.from([...head, length]), ...parts]);
}

export function repeat(bytes: Uint8Array, count: number): Buffer {
  return Buffer.alloc(bytes.length * count, bytes);
}

const agent = new Agent({ keepAlive: true, maxSockets: 256 });

/** `line` is method and path. An error is reported with its status, as in `413 TOO_LARGE`. */
export function http(url: string, line: string, body = ''): Promise<string> {
  const [method, path] = line.split(' ');
  return new Promise((resolve, reject) => {
    const outgoing = request(url, { agent, method, path }, (response) => {
      const { statusCode = 0 } = response;
      const report = (answer: string): void =>
        resolve(statusCode < 300 ? 'OK' : `${statusCode} ${JSON.parse(answer).code}`);
      text(response).then(report).catch(reject);
    });
    outgoing.on('error', reject).end(body);
  });
}

export function framed(message: Uint8Array, { isCompressed = false } = {}): Buffer {
  const body = isCompressed ? gzipSync(message, { level: 1 }) : message;
  const prefix = Buffer.from([Number(isCompressed), 0, 0, 0, 0]);
  prefix.writeUInt32BE(body.length, 1);
  return Buffer.concat([prefix, body]);
}

/** One HTTP/2 connection for unary gRPC calls. */
export class GrpcConnection {
  readonly #session;

  constructor(url: string) {
    this.#session = connect(url, { maxSessionMemory: 4096 });
    this.#session.on('error', () => {}); // Each open call reports it.
  }

  /** An error without MatrixKV's trailer is reported as `status N`. */
  call(path: string, message: Uint8Array, { isCompressed = false } = {}): Promise<string> {
    return this.send(path, framed(message, { isCompressed }));
  }

  /** Like `call`, for a message that already has its length prefix. */
  send(path: string, body: Buffer): Promise<string> {
    const stream = this.#session.request({
      ':method': 'POST',
      ':path': path,
      'content-type': 'application/grpc',
      te: 'trailers',
      ...(body[0] === 1 ? { 'grpc-encoding': 'gzip' } : {}),
    });
    stream.end(body);
    return new Promise((resolve, reject) => {
      const take = (headers: IncomingHttpHeaders): void => {
        if (headers['grpc-status'] === undefined) return;
        resolve(resultOf(headers));
        stream.destroy();
      };
      stream.on('response', take).on('trailers', take).on('error', reject).resume();
      stream.on('close', () => reject(new Error('Stream closed without a status')));
    });
  }

  close(): void {
    this.#session.destroy();
  }
}

function resultOf(headers: IncomingHttpHeaders): string {
  const status = headers['grpc-status'];
  if (status === '0') return 'OK';
  const trailer = Buffer.from(String(headers[ERROR_TRAILER] ?? ''), 'base64');
  return decodeError(trailer)?.code ?? `status ${status}`;
}

export type Carrier = 'frames' | 'gRPC stream';

export interface Operate {
  /** `host:port` */
  readonly address: string;
  readonly carrier: Carrier;
  /** Encoded `OperateRequest`s. */
  readonly frames: readonly Uint8Array[];
  readonly answerCount: number;
}

/** Resolves with the number of responses for each `id code`. Rejects if the stream breaks. */
export function operate(options: Operate): Promise<Record<string, number>> {
  const counts: Record<string, number> = {};
  let left = options.answerCount;
  return new Promise((resolve, reject) => {
    const link = openOperations(options, {
      ...NOOP_EVENTS,
      onFrame: ({ answers }) => {
        for (const { id, result } of answers) {
          const name = `${id} ${result.case === 'error' ? result.value.code : 'OK'}`;
          counts[name] = (counts[name] ?? 0) + 1;
        }
        left -= answers.length;
        if (left <= 0) link.end();
      },
      onClose: (error) => (left <= 0 ? resolve(counts) : reject(error)),
    });
    for (const frame of options.frames) link.write(frame);
  });
}

function openOperations(
  { address, carrier }: Operate,
  events: LinkEvents<OperateResponse>,
): Link<Uint8Array> {
  const { operate: method } = Operations.methods;
  const request = {
    typeName: method.request.typeName,
    encode: view,
    encodeInto: view,
    encodeWithHeader: (head: number, bytes: Uint8Array) => [new Uint8Array(head), bytes],
    decode: view,
    decodeRequest: view,
  };
  const raw = { ...method, request };
  const dialGrpc = (own: LinkEvents<OperateResponse>): Link<Uint8Array> =>
    dialDuplex(
      { address, method: toMethodDefinition<Uint8Array, OperateResponse>(Operations, raw) },
      own,
    );
  if (carrier === 'gRPC stream') return dialGrpc(events);
  const stream = toStreamMethod<Uint8Array, OperateResponse>(Operations, raw);
  return dialTcp(
    { address, stream, clock: new SystemClock(), prefaceTimeoutMs: 60_000, dialGrpc },
    events,
  );
}
