// Clients that request more data than a node should buffer, over each protocol. Some read their
// responses, some never do, and some send requests far beyond the limits.

import { once } from 'node:events';
import { request } from 'node:http';
import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  connect as connectHttp2,
} from 'node:http2';
import { connect, type Socket } from 'node:net';
import { Client } from '../../../src/client/client.ts';
import { dialGrpc, dialTcpOn } from '../../../src/client/ports.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { SystemRandom } from '../../../src/lib/kernel/random.ts';
import { KV } from '../../../src/lib/wire/gen/matrixkv/v1/kv_pb.ts';
import { OperateRequest } from '../../../src/lib/wire/gen/matrixkv/v1/operations_pb.ts';
import { FRAME_KINDS, smallFrame } from '../../../src/lib/wire/streams/frame-reader.ts';
import { FRAMES_PREFACE } from '../../../src/lib/wire/tcp/first-bytes.ts';

export const OPERATE_PATH = '/matrixkv.v1.Operations/Operate';
const TIMEOUT_MS = 100_000;

export function times<T>(count: number, make: (index: number) => T): T[] {
  return Array.from({ length: count }, (_, index) => make(index));
}

export function prefixed(message: Uint8Array, kind = 0, length = message.length): Buffer {
  const prefix = Buffer.alloc(5, kind);
  prefix.writeUInt32BE(length, 1);
  return Buffer.concat([prefix, message]);
}

function getsOf(key: string, count: number): Uint8Array {
  const get = { case: 'get', value: { key: utf8(key) } } as const;
  return OperateRequest.encode({ operations: times(count, (id) => ({ id, request: get })) });
}

export interface GrpcResult {
  readonly status: string;
  readonly message: string;
  readonly bytes: number;
}

/** Reads the response of a call. */
export async function resultOf(stream: ClientHttp2Stream): Promise<GrpcResult> {
  const fields: Record<string, unknown> = {};
  let bytes = 0;
  const ended = new Promise((resolve) => stream.on('end', resolve).on('close', resolve));
  stream.on('response', (headers) => Object.assign(fields, headers));
  stream.on('trailers', (headers) => Object.assign(fields, headers));
  stream.on('data', (chunk: Buffer) => {
    bytes += chunk.length;
  });
  await ended;
  const message = decodeURI(String(fields['grpc-message']));
  return { status: String(fields['grpc-status']), message, bytes };
}

/** All clients connect to the same single node. */
export class HeavyClients {
  readonly #port: number;
  readonly #closers: (() => unknown)[] = [];

  constructor(port: number) {
    this.#port = port;
  }

  async close(): Promise<void> {
    await Promise.all(this.#closers.splice(0).map((close) => close()));
  }

  library(protocol: 'frames' | 'gRPC'): Client {
    const clock = new SystemClock();
    const dial = protocol === 'frames' ? dialTcpOn(clock) : dialGrpc;
    const client = new Client(
      { clock, random: new SystemRandom(), dial },
      { endpoints: [`127.0.0.1:${this.#port}`], discover: false, timeoutMs: TIMEOUT_MS },
    );
    this.#closers.push(() => client.close());
    return client;
  }

  /** Reads nothing until the caller does. */
  socket(bytes: string | Uint8Array): Socket {
    const socket = connect(this.#port, '127.0.0.1').on('error', () => {});
    socket.pause().write(bytes);
    this.#closers.push(() => socket.destroy());
    return socket;
  }

  pipeline(path: string, count: number): Socket {
    return this.socket(`GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`.repeat(count));
  }

  /** Opens a native protocol stream, and sends these bytes on it. */
  frames(bytes: Uint8Array): Socket {
    const open = smallFrame(FRAME_KINDS.open, utf8(OPERATE_PATH));
    return this.socket(Buffer.concat([FRAMES_PREFACE, open, bytes]));
  }

  unreadFrames(key: string, count: number): Socket {
    return this.frames(prefixed(getsOf(key, count), FRAME_KINDS.message));
  }

  async session(): Promise<ClientHttp2Session> {
    const options = { maxSessionMemory: 10_000 };
    const session = connectHttp2(`http://127.0.0.1:${this.#port}`, options).on('error', () => {});
    this.#closers.push(() => session.destroy());
    await once(session, 'remoteSettings');
    return session;
  }

  call(session: ClientHttp2Session, path: string, headers = {}): ClientHttp2Stream {
    const usual = { ':method': 'POST', 'content-type': 'application/grpc', te: 'trailers' };
    return session.request({ ...usual, ':path': path, ...headers }).on('error', () => {});
  }

  /** The responses stay unread until the caller reads them. */
  async grpcGets(key: string, count: number, headers = {}): Promise<ClientHttp2Stream[]> {
    const session = await this.session();
    const message = prefixed(KV.methods.get.request.encode({ key: utf8(key) }));
    const all = { 'grpc-timeout': '60S', ...headers };
    return times(count, () => this.call(session, '/matrixkv.v1.KV/Get', all).end(message));
  }

  async unreadOperate(key: string, count: number): Promise<ClientHttp2Stream> {
    const stream = this.call(await this.session(), OPERATE_PATH);
    stream.write(prefixed(getsOf(key, count)));
    return stream;
  }

  /** Resolves with the status. */
  httpPut(body: Uint8Array, headers = {}): Promise<number | undefined> {
    const target = { host: '127.0.0.1', port: this.#port, path: '/v1/kv/huge', agent: false };
    return new Promise((resolve, reject) => {
      const put = request({ ...target, method: 'PUT', headers }, (response) => {
        resolve(response.statusCode);
        put.destroy();
      });
      put.on('error', reject).end(body);
    });
  }
}
