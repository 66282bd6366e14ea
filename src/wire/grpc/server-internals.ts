// The only file that depends on the internals of grpc-js. Its public API exposes neither the HTTP/2
// servers nor the stream of a call, and three things need them: the flow-control windows, the
// deadline clamp, and the memory budget, which must see a message before grpc-js buffers or
// decompresses it (ADR 0037). grpc-js still serves every call. Its version is pinned, and the
// tests of those three fail if an upgrade changes what this file assumes.

import type { EventEmitter } from 'node:events';
import type { Http2Server, ServerHttp2Stream } from 'node:http2';
import { assert } from '../../kernel/assert.ts';

/** One HTTP/2 server for each port or connection injector that the grpc-js server has so far. */
export function http2ServersOf(server: object): Http2Server[] {
  const servers: unknown = Reflect.get(server, 'http2Servers');
  assert(servers instanceof Map, 'Cannot find the HTTP/2 servers of grpc-js');
  return [...servers.keys()];
}

/**
 * Sends the request bytes of a call to `filter` instead of grpc-js, and returns the function that
 * passes bytes on to grpc-js. Call this after grpc-js has created the call and before it starts to
 * read. Pass bytes on only from within `filter`, so that they precede the end of the stream.
 */
export function filterRequestBytes(
  stream: ServerHttp2Stream,
  filter: (chunk: Buffer) => void,
): (bytes: Buffer) => void {
  const emitter: EventEmitter = stream;
  const listeners = emitter.listeners('data');
  emitter.on('data', filter);
  for (const listener of listeners) emitter.off('data', listener);
  return (bytes) => {
    for (const listener of listeners) listener.call(stream, bytes);
  };
}
