// The HTTP/2 servers inside a server of grpc-js, one for each port or connection injector.

import type { EventEmitter } from 'node:events';
import type { Http2Server, IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2';

/** Those that it has by now. They take connections from the next turn of the event loop on. */
export function portsOf(server: object): Http2Server[] {
  // No public way leads there. Were it to change, tests would say so (ADR 0035).
  const ports: unknown = Reflect.get(server, 'http2Servers');
  return ports instanceof Map ? [...ports.keys()] : [];
}

/** A call of which only the headers were read. */
export interface NewCall {
  readonly stream: ServerHttp2Stream;
  readonly headers: IncomingHttpHeaders;
  /** From now on the call is that of grpc-js. What was read must be back in the stream. */
  readonly handOver: (headers: IncomingHttpHeaders) => void;
}

/** Stands between the ports of a server and grpc-js from now on. */
export function interceptCalls(server: object, intercept: (call: NewCall) => void): void {
  for (const port of portsOf(server)) {
    const emitter: EventEmitter = port;
    const listeners = emitter.listeners('stream');
    emitter.removeAllListeners('stream');
    emitter.on('stream', (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => {
      const handOver = (given: IncomingHttpHeaders): void => {
        for (const listener of listeners) listener.call(port, stream, given);
      };
      intercept({ stream, headers, handOver });
    });
  }
}
