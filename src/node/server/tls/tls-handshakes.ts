// Runs the server side of TLS handshakes on connections that a port has already accepted. Node's
// TLS server does the work, because only it reports whether a client certificate was verified.

import type { Socket } from 'node:net';
import { createServer, type Server, type TLSSocket } from 'node:tls';
import { afterSilence, type Clock } from '../../../lib/kernel/clock.ts';
import type { Credentials } from '../../../lib/tls/credentials.ts';
import type { TlsFailure, TlsFailures } from './tls-failures.ts';

export interface TlsHandshakesOptions {
  readonly clock: Clock;
  readonly failures: TlsFailures;
  readonly requestsCertificate: boolean;
}

const HANDSHAKE_TIMEOUT_MS = 10_000;
/** At the limit the oldest handshake is closed, so that stalled ones cannot lock out new ones. */
const HANDSHAKES_MAX = 1024;
/** In order of preference. HTTP/2 serves only gRPC, so a browser or curl must get HTTP/1.1. */
const ALPN_PROTOCOLS = ['http/1.1', 'h2'];

interface Pending {
  succeed(socket: TLSSocket): void;
  abort(failure: TlsFailure): void;
}

export class TlsHandshakes {
  readonly #options: TlsHandshakesOptions;
  readonly #server: Server;
  /** The handshakes in progress, keyed by `endpointsOf`, oldest first. */
  readonly #pending = new Map<string, Pending>();
  #credentials: Credentials | undefined;

  constructor(options: TlsHandshakesOptions) {
    this.#options = options;
    this.#server = createServer({
      ALPNProtocols: ALPN_PROTOCOLS,
      requestCert: options.requestsCertificate,
      // Clients need no certificate, and a rejected node is told the reason after the handshake.
      rejectUnauthorized: false,
    });
    this.#server.on('secureConnection', (socket) => {
      const pending = this.#pending.get(endpointsOf(socket));
      if (pending === undefined) socket.destroy();
      else pending.succeed(socket);
    });
    this.#server.on('tlsClientError', (error: Error & { readonly reason?: string }, socket) => {
      // Only OpenSSL's errors have a reason. The others mean that the connection was closed.
      if (error.reason !== undefined) {
        const text = `${error.reason}: the client must support TLS 1.3 and trust this node's authority`;
        options.failures.report(socket.remoteAddress, { reason: 'protocol', text });
      }
      socket.destroy();
    });
  }

  /**
   * Calls `done` once, without a socket if the connection has closed. Node passes the unread bytes
   * of `plain` to OpenSSL, and closes each of the two sockets when the other closes.
   */
  start(
    plain: Socket,
    { credentials, done }: { readonly credentials: Credentials; done(socket?: TLSSocket): void },
  ): void {
    const { clock, failures } = this.#options;
    if (credentials !== this.#credentials) this.#server.setSecureContext(credentials.options);
    this.#credentials = credentials;
    const key = endpointsOf(plain);
    const finish = (socket?: TLSSocket): void => {
      timer.cancel();
      plain.off('close', onClose);
      this.#pending.delete(key);
      done(socket);
    };
    const onClose = (): void => finish();
    const abort = (failure: TlsFailure): void => {
      failures.report(plain.remoteAddress, failure);
      plain.destroy();
      finish();
    };
    // Node's own timeout restarts with every byte.
    const timer = afterSilence(clock, HANDSHAKE_TIMEOUT_MS, () =>
      abort({ reason: 'timeout', text: 'The client did not complete the handshake in time' }),
    );
    plain.once('close', onClose);
    if (this.#pending.size >= HANDSHAKES_MAX) {
      const [oldest] = this.#pending.values();
      oldest?.abort({ reason: 'overloaded', text: 'Too many handshakes are in progress' });
    }
    this.#pending.set(key, { succeed: finish, abort });
    this.#server.emit('connection', plain);
  }
}

/** Identifies a connection of one port. Node has no public link from a TLS socket to its socket. */
function endpointsOf({ localAddress, remoteAddress, remotePort }: Socket): string {
  return `${localAddress} ${remoteAddress} ${remotePort}`;
}
