// Tells a caller without TLS, in the caller's own protocol, that the port requires TLS. No request
// is served, but a token in it is reported, because it is no longer secret.

import { createServer, type IncomingHttpHeaders, type ServerHttp2Stream } from 'node:http2';
import type { Socket } from 'node:net';
import type { Clock } from '../../kernel/clock.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { ERROR_TRAILER, toUnauthenticatedStatus } from '../../wire/protobuf/status.ts';
import type { Protocol } from '../../wire/tcp/first-bytes.ts';
import { rejectTcp } from '../../wire/tcp/tcp-streams.ts';
import { closingErrorResponse } from '../server/routes/http-errors.ts';

export const TLS_REQUIRED =
  'This port accepts only TLS: use https://, or the tls option of the client library';

/** How long the caller has to read the rejection. */
const LINGER_MS = 5000;

const AUTHORIZATION_LINE = /^authorization:(.*)$/im;

export interface RejectionOptions {
  readonly clock: Clock;
  readonly protocol: Protocol;
  readonly onAuthorization: (header: string) => void;
}

export function rejectPlaintext(socket: Socket, options: RejectionOptions): void {
  const { clock, protocol, onAuthorization } = options;
  const error = new MatrixError('UNSUPPORTED', TLS_REQUIRED);
  const timer = clock.after(LINGER_MS, () => socket.destroy());
  socket.on('error', ignore).once('close', () => timer.cancel());
  socket.allowHalfOpen = false;
  if (protocol === 'frames') rejectTcp(socket, { clock, error });
  else if (protocol === 'http2') rejectGrpc(socket, { error, onAuthorization });
  else rejectHttp(socket, { error, onAuthorization });
}

interface Rejection extends Pick<RejectionOptions, 'onAuthorization'> {
  readonly error: MatrixError;
}

function rejectHttp(socket: Socket, { error, onAuthorization }: Rejection): void {
  socket.once('data', (head: Buffer) => {
    const header = AUTHORIZATION_LINE.exec(head.toString('latin1'))?.[1];
    if (header !== undefined) onAuthorization(header);
  });
  // Closing with unread input would reset the connection and discard the response.
  socket.end(closingErrorResponse(error, '400 Bad Request')).resume();
}

function rejectGrpc(socket: Socket, { error, onAuthorization }: Rejection): void {
  const { code, details, trailer = [] } = toUnauthenticatedStatus(error);
  const headers = {
    ':status': 200,
    'content-type': 'application/grpc',
    'grpc-status': code,
    'grpc-message': encodeURI(details),
    [ERROR_TRAILER]: Buffer.from(trailer).toString('base64'),
  };
  const server = createServer({ settings: { maxConcurrentStreams: 16 } });
  server.on('stream', (stream: ServerHttp2Stream, { authorization }: IncomingHttpHeaders) => {
    if (authorization !== undefined) onAuthorization(authorization);
    stream.on('error', ignore).resume();
    if (!stream.closed) stream.respond(headers, { endStream: true });
    // After GOAWAY, the next call uses a new connection, and not one that is about to time out.
    stream.session?.close();
  });
  server.emit('connection', socket);
}

/** The connection is being closed anyway. */
function ignore(): void {}
