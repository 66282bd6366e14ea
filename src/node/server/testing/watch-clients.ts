// Clients of the watch streams for tests. They read only when the test asks for the next response.

import { once } from 'node:events';
import type { ClientRequest, IncomingMessage } from 'node:http';
import { type Client, type ClientReadableStream, Metadata } from '@grpc/grpc-js';
import {
  KV,
  type WatchRequestInit,
  type WatchResponse,
} from '../../../lib/wire/gen/matrixkv/v1/kv_pb.ts';
import { toMethodDefinition } from '../../../lib/wire/grpc/grpc.ts';

/** A result, or the error that ends the stream. */
export interface WatchLine {
  readonly events?: readonly Readonly<Record<string, unknown>>[];
  readonly token?: string;
  readonly listing?: boolean;
  readonly code?: string;
  readonly retry?: string;
}

export interface HttpWatch {
  readonly response: IncomingMessage;
  /** The next line or server-sent event, or undefined at the end of the stream. */
  text(): Promise<string | undefined>;
  json(): Promise<WatchLine>;
  close(): void;
}

/** Sends the request, and resolves when the head of the response has arrived. */
export async function openHttpWatch(request: ClientRequest, body?: string): Promise<HttpWatch> {
  const [response]: IncomingMessage[] = await once(request.end(body), 'response');
  if (response === undefined) throw new Error('The request has no response');
  // A reset rejects the read that waits for the stream.
  request.on('error', () => {});
  const separator = response.headers['content-type'] === 'text/event-stream' ? '\n\n' : '\n';
  const pieces = split(response.setEncoding('utf8'), separator);
  const text = async (): Promise<string | undefined> => (await pieces.next()).value;
  return {
    response,
    text,
    json: async () => JSON.parse((await text()) ?? '"The stream has ended"'),
    close: () => request.destroy(),
  };
}

async function* split(
  chunks: AsyncIterable<string>,
  separator: string,
): AsyncGenerator<string, undefined> {
  let rest = '';
  for await (const chunk of chunks) {
    const pieces = (rest + chunk).split(separator);
    rest = pieces.pop() ?? '';
    yield* pieces;
  }
  if (rest !== '') yield rest;
}

export interface GrpcWatch {
  readonly call: ClientReadableStream<WatchResponse>;
  /** Rejects with the status of the call when it has ended. */
  next(): Promise<WatchResponse>;
}

export function openGrpcWatch(
  client: Client,
  request: WatchRequestInit,
  metadata = new Metadata(),
): GrpcWatch {
  const { path, requestSerialize, responseDeserialize } = toMethodDefinition<
    WatchRequestInit,
    WatchResponse
  >(KV, KV.methods.watch);
  const call = client.makeServerStreamRequest(
    path,
    requestSerialize,
    responseDeserialize,
    request,
    metadata,
  );
  const responses = call.on('error', () => {})[Symbol.asyncIterator]();
  return { call, next: async () => (await responses.next()).value };
}
