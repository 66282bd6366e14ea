// The only file that depends on the internals of grpc-js. Its public API exposes neither the HTTP/2
// servers nor the stream of a call, and five things need them: the flow-control windows, the
// deadline clamp, reset streams, the drain, and the memory budget, which must see a message before
// grpc-js buffers or decompresses it (ADR 0037). grpc-js still serves every call. Its version is
// pinned, and the tests of those five fail if an upgrade changes what this file assumes.

import type { EventEmitter } from 'node:events';
import type { Http2Server, Http2Session, ServerHttp2Stream } from 'node:http2';
import { assert } from '../../kernel/assert.ts';

/** One HTTP/2 server for each port or connection injector that the grpc-js server has so far. */
export function http2ServersOf(server: object): Http2Server[] {
  const servers: unknown = Reflect.get(server, 'http2Servers');
  assert(servers instanceof Map, 'Cannot find the HTTP/2 servers of grpc-js');
  return [...servers.keys()];
}

/**
 * Hides from grpc-js the streams that were reset in the packet that opened them. It would respond
 * to an invalid one without checking, and the exception would end the process.
 */
export function skipClosedStreams(http2: Http2Server): void {
  const emitter: EventEmitter = http2;
  const listeners = emitter.listeners('stream');
  http2.removeAllListeners('stream');
  http2.on('stream', (stream: ServerHttp2Stream, ...rest: unknown[]) => {
    if (stream.closed || stream.destroyed) stream.on('error', () => {}).destroy();
    else for (const listener of listeners) listener.call(http2, stream, ...rest);
  });
}

/**
 * HTTP/2 allows pings after GOAWAY, but Node cancels them once a session is `closed`. The keepalive
 * of grpc-js would then destroy the session with its unfinished calls.
 */
export function allowPingsAfterGoaway(session: Http2Session): void {
  const { ping } = session;
  const open: Http2Session = Object.create(session, { closed: { value: false } });
  session.ping = (...args: unknown[]) => Reflect.apply(ping, open, args);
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
