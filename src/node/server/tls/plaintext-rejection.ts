// Tells a caller without TLS, in the caller's own protocol, that the port requires TLS. No request
// is served, but a token in it is reported, because it is no longer secret.

import { createServer, type IncomingHttpHeaders, type ServerHttp2Stream } from 'node:http2';
import type { Socket } from 'node:net';
import type { Clock } from '../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { TLS_REQUIRED } from '../../../lib/kernel/tls-required.ts';
import { ERROR_TRAILER, toUnauthenticatedStatus } from '../../../lib/wire/protobuf/status.ts';
import type { Protocol } from '../../../lib/wire/tcp/first-bytes.ts';
import { rejectTcp } from '../../../lib/wire/tcp/tcp-streams.ts';
import { closingErrorResponse } from '../routes/http-errors.ts';

/** How long the caller has to read the rejection. */
const LINGER_MS = 5000;

const AUTHORIZATION_LINE = /^authorization:(.*)$/im;

export interface RejectionOptions {
  readonly clock: Clock;
  readonly protocol: Protocol;
  /** Returns advice for the caller if the header has exposed a secret. */
  readonly onAuthorization: (header: string) => string | undefined;
}

export function rejectPlaintext(socket: Socket, options: RejectionOptions): void {
  const { clock, protocol, onAuthorization } = options;
  const errorFor: ErrorFor = (authorization) => {
    const advice = authorization === undefined ? undefined : onAuthorization(authorization);
    const text = advice === undefined ? TLS_REQUIRED : `${TLS_REQUIRED}. ${advice}`;
    return new MatrixError('UNSUPPORTED', text);
  };
  const timer = clock.after(LINGER_MS, () => socket.destroy());
  socket.on('error', ignore).once('close', () => timer.cancel());
  socket.allowHalfOpen = false;
  if (protocol === 'frames') rejectTcp(socket, { clock, error: errorFor(undefined) });
  else if (protocol === 'http2') rejectGrpc(socket, errorFor);
  else rejectHttp(socket, errorFor);
}

type ErrorFor = (authorization: string | undefined) => MatrixError;

function rejectHttp(socket: Socket, errorFor: ErrorFor): void {
  socket.once('data', (head: Buffer) => {
    const error = errorFor(AUTHORIZATION_LINE.exec(head.toString('latin1'))?.[1]);
    socket.end(closingErrorResponse(error, '400 Bad Request'));
  });
  // Closing with unread input would reset the connection and discard the response.
  socket.resume();
}

function rejectGrpc(socket: Socket, errorFor: ErrorFor): void {
  const server = createServer({ settings: { maxConcurrentStreams: 16 } });
  server.on('stream', (stream: ServerHttp2Stream, { authorization }: IncomingHttpHeaders) => {
    const { code, details, trailer = [] } = toUnauthenticatedStatus(errorFor(authorization));
    const headers = {
      ':status': 200,
      'content-type': 'application/grpc',
      'grpc-status': code,
      'grpc-message': encodeURI(details),
      [ERROR_TRAILER]: Buffer.from(trailer).toString('base64'),
    };
    stream.on('error', ignore).resume();
    if (!stream.closed) stream.respond(headers, { endStream: true });
    // After GOAWAY, the next call uses a new connection, and not one that is about to time out.
    stream.session?.close();
  });
  server.emit('connection', socket);
}

/** The connection is being closed anyway. */
function ignore(): void {}
