// Opens the connection below a stream of the native protocol: plain TCP, or TLS.

import { connect, isIP, type Socket } from 'node:net';
import { type ConnectionOptions, connect as connectSecurely, type TLSSocket } from 'node:tls';
import { reasonOf } from '../../kernel/error-text.ts';
import { MatrixError } from '../../kernel/errors.ts';
import type { HostPort } from '../../kernel/quantity.ts';

/** Rejects with UNAVAILABLE. Aborting the signal destroys the socket, even a connected one. */
export type Connector = (place: HostPort, signal: AbortSignal) => Promise<Socket>;

export const connectPlain: Connector = (place, signal) =>
  whenOpen(connect({ ...place, noDelay: true }), { event: 'connect', signal });

/** The other end answered the TLS handshake in plain text. */
export class NotTlsError extends MatrixError {
  constructor() {
    const text =
      'the address does not accept TLS: start that node with --tls, or connect without TLS ' +
      '(wrong version number)';
    super('UNAVAILABLE', text);
  }
}

export interface TlsDial {
  /** The trusted authorities, this end's certificate, and the check of the host name. */
  readonly options: Pick<ConnectionOptions, 'secureContext' | 'checkServerIdentity'>;
  /** Returns why the other end must not be trusted. It must check `socket.authorized`. */
  readonly verify: (socket: TLSSocket) => string | undefined;
}

/** Nothing is sent before `verify` has accepted the other end. */
export async function connectTls(
  place: HostPort,
  { options, verify, signal }: TlsDial & { readonly signal: AbortSignal },
): Promise<TLSSocket> {
  const socket = connectSecurely({
    ...place,
    ...options,
    minVersion: 'TLSv1.3',
    ...(isIP(place.host) === 0 && { servername: place.host }),
    // Node's own rejection would discard the certificate, which the error message describes.
    rejectUnauthorized: false,
  });
  socket.setNoDelay(true);
  await whenOpen(socket, { event: 'secureConnect', signal });
  const problem = verify(socket);
  if (problem === undefined) return socket;
  socket.destroy();
  throw new MatrixError('UNAVAILABLE', problem);
}

function whenOpen(
  socket: Socket,
  { event, signal }: { readonly event: string; readonly signal: AbortSignal },
): Promise<Socket> {
  return new Promise((resolve, reject) => {
    let failure: Error | undefined;
    // The listener stays attached, because the caller adds its own only after the promise resolves.
    socket.on('error', (error) => {
      failure = error;
    });
    socket.once('close', () => reject(toDialError(failure)));
    socket.once(event, () => resolve(socket));
    if (signal.aborted) socket.destroy();
    else signal.addEventListener('abort', () => socket.destroy(), { once: true });
  });
}

function toDialError(error: (Error & { readonly code?: string }) | undefined): MatrixError {
  if (error?.code === 'ERR_SSL_WRONG_VERSION_NUMBER') return new NotTlsError();
  if (error?.code === 'ECONNREFUSED') return new MatrixError('UNAVAILABLE', 'connection refused');
  const text = error === undefined ? 'Connection was lost' : reasonOf(error);
  return new MatrixError('UNAVAILABLE', text, { cause: error });
}
