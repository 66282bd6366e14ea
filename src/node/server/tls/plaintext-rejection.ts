// Tells a caller without TLS, in the caller's own protocol, that the port requires TLS. No request
// is served, but a token in it is reported, because it is no longer secret.

import type { Socket } from 'node:net';
import type { Call } from '../../../lib/grpc-server/call.ts';
import { GrpcServer } from '../../../lib/grpc-server/server.ts';
import type { Clock } from '../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { TLS_REQUIRED } from '../../../lib/kernel/tls-required.ts';
import { toCallStatus } from '../../../lib/wire/grpc/call-messages.ts';
import { toUnauthenticatedStatus } from '../../../lib/wire/protobuf/status.ts';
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
  else if (protocol === 'http2') rejectGrpc(socket, clock, errorFor);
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

function rejectGrpc(socket: Socket, clock: Clock, errorFor: ErrorFor): void {
  const fallback = (call: Call): void => {
    call.end(toCallStatus(errorFor(call.headers['authorization']), toUnauthenticatedStatus));
    // After GOAWAY, the next call uses a new connection, and not one that is about to time out.
    call.connection.goAway();
  };
  new GrpcServer({ clock, fallback }).accept(socket);
}

/** The connection is being closed anyway. */
function ignore(): void {}
