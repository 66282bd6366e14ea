// TLS for one node: it ends TLS on both ports, below the detection of the protocol, and dials other
// nodes. A peer needs a node certificate that a trusted authority has issued for this cluster. A
// node with `--tls off` has no instance of this class.

import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { ClientSocket, Denial, Proof } from '../../../lib/auth/caller.ts';
import { type Clock, formatTime, parseTime } from '../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { Observer } from '../../../lib/kernel/observer.ts';
import { Pacer } from '../../../lib/kernel/pacer.ts';
import { formatHostPort } from '../../../lib/kernel/quantity.ts';
import { TLS_REQUIRED } from '../../../lib/kernel/tls-required.ts';
import { peerProblem } from '../../../lib/tls/certificate-problems.ts';
import type { CredentialStore } from '../../../lib/tls/credential-store.ts';
import type { Credentials } from '../../../lib/tls/credentials.ts';
import { checkNodeIdentity } from '../../../lib/tls/identity.ts';
import {
  type Connector,
  connectPlain,
  connectTls,
  NotTlsError,
} from '../../../lib/wire/tcp/connector.ts';
import {
  type DetectOptions,
  detectProtocol,
  type ProtocolDetector,
  startsWithTls,
} from '../../../lib/wire/tcp/first-bytes.ts';
import type { PeerSecurity } from '../../core/transport/peer-security.ts';
import type { TlsHealth } from '../routes/probes.ts';
import { checkClientCertificate } from './client-certificate.ts';
import { PeerConnections } from './peer-connections.ts';
import { rejectPlaintext } from './plaintext-rejection.ts';
import { type TlsFailure, TlsFailures } from './tls-failures.ts';
import { TlsHandshakes } from './tls-handshakes.ts';

export interface NodeTlsOptions {
  readonly mode: 'prefer' | 'require';
  readonly clusterId: string;
  /** Set with `--auth`. Otherwise a browser would prompt its user for a certificate in vain. */
  readonly authenticatesClients?: boolean;
  /**
   * Receives the `authorization` header of a plain-text request that `require` rejects. Its result
   * is added to the response.
   */
  readonly onPlaintextCredentials?:
    | ((socket: ClientSocket, header: string) => string | undefined)
    | undefined;
  /** While this is true, peers need TLS in either mode, because a peer can read every key. */
  readonly isProtected?: (() => boolean) | undefined;
  readonly store: CredentialStore;
  readonly clock: Clock;
  /** The CPU time that this thread has used. */
  readonly threadMs: () => number;
  readonly observer: Observer;
}

type Port = 'client' | 'peer';

/** The health check warns in the last tenth of the certificate's life, and at most this early. */
const EXPIRY_WARNING_MS_MAX = 14 * 86_400_000;
/** TLS and HTTP together add more than 10 close listeners, at which Node warns of a leak. */
const SOCKET_LISTENERS_MAX = 20;
/** A client's hello takes about a millisecond, and so does the check of its certificate. */
const CLIENT_STEPS_MAX = 16;

export class NodeTls implements PeerSecurity {
  readonly #options: NodeTlsOptions;
  readonly #failures: TlsFailures;
  readonly #handshakes: Readonly<Record<Port, TlsHandshakes>>;
  readonly #peers: PeerConnections;
  readonly #pacer: Pacer;
  /** Open connections: accepted on either port, or dialed. */
  readonly #connections = { tls: 0, plaintext: 0 };

  constructor(options: NodeTlsOptions) {
    const { clock, threadMs, observer, store, authenticatesClients = false } = options;
    const failures = new TlsFailures(options);
    this.#options = options;
    this.#failures = failures;
    // On a starved node, every postponement would be overdue in wall time.
    this.#pacer = new Pacer({ now: threadMs, soon: (step) => clock.soon(step) }, CLIENT_STEPS_MAX);
    this.#handshakes = {
      client: new TlsHandshakes({ clock, failures, requestsCertificate: authenticatesClients }),
      peer: new TlsHandshakes({ clock, failures, requestsCertificate: true }),
    };
    const authorities = (): readonly string[] => store.current.authorities;
    this.#peers = new PeerConnections({ clock, log: observer.log, authorities });
  }

  readonly detectOnClientPort: ProtocolDetector = (socket, options) =>
    this.#accept(socket, { ...options, port: 'client' });

  readonly detectOnPeerPort: ProtocolDetector = (socket, options) =>
    this.#accept(socket, { ...options, port: 'peer' });

  readonly connect: Connector = async (place, signal) => {
    const credentials = this.#options.store.current;
    const report = (failure: TlsFailure): void =>
      this.#failures.report(formatHostPort(place), failure);
    const verify = (socket: TLSSocket): string | undefined => {
      const failure = this.#verifyAndTrack(socket, credentials);
      if (failure !== undefined) report(failure);
      return failure?.text;
    };
    // The URI identifies a node. Its host name and address may change.
    const options = { secureContext: credentials.context, checkServerIdentity: () => undefined };
    try {
      return this.#counted(await connectTls(place, { options, verify, signal }));
    } catch (error) {
      if (!(error instanceof NotTlsError)) throw error;
      if (this.#allowsPlainPeers) return this.#counted(await connectPlain(place, signal));
      const text = 'The node does not accept TLS: start it with --tls-dir';
      report({ reason: 'plaintext', text });
      throw new MatrixError('UNAVAILABLE', text);
    }
  };

  /** Undefined if the client has presented no certificate. */
  readonly checkClient = (socket: ClientSocket): Proof | Denial | undefined =>
    socket instanceof TLSSocket ? checkClientCertificate(socket, this.#options) : undefined;

  peerRejection(socket: Socket): MatrixError | undefined {
    if (!(socket instanceof TLSSocket)) {
      if (this.#allowsPlainPeers) return undefined;
      return new MatrixError('UNSUPPORTED', TLS_REQUIRED);
    }
    const failure = this.#verify(socket);
    if (failure === undefined) return undefined;
    this.#failures.report(socket.remoteAddress, failure);
    const text = `Only nodes of the cluster may call the peer service. ${failure.text}`;
    return new MatrixError('STORE_MISMATCH', text);
  }

  health(): TlsHealth {
    const { mode, store, clock } = this.#options;
    const { notBefore, notAfter, authorityNotAfter, fingerprint, authorities } = store.current;
    const { plaintext } = this.#connections;
    // A certificate is invalid as soon as its authority is.
    const endsAt = Math.min(notAfter, authorityNotAfter);
    const leftMs = endsAt - clock.wallNow();
    const warnings: string[] = [];
    if (leftMs < Math.min(EXPIRY_WARNING_MS_MAX, (notAfter - notBefore) / 10)) {
      const verb = leftMs < 0 ? 'expired' : 'expires';
      const [subject, remedy] =
        endsAt === notAfter ? ['certificate', 'renew tls.crt'] : ['authority', 'replace it'];
      warnings.push(`the ${subject} ${verb} at ${formatTime(endsAt)}: ${remedy}`);
    }
    if (store.problem !== undefined) {
      warnings.push(`the TLS files cannot be reloaded: ${store.problem}`);
    }
    if (plaintext > 0) {
      const subject = plaintext === 1 ? '1 connection is' : `${plaintext} connections are`;
      warnings.push(`${subject} not encrypted: move all nodes and clients to TLS`);
    }
    const warning = warnings.length > 0 && { warning: warnings.join('; ') };
    return { mode, notAfter, fingerprint, authorities, ...warning };
  }

  publishGauges(): void {
    const { observer, store } = this.#options;
    const { metrics } = observer;
    const { notBefore, notAfter } = store.current;
    const own = { certificate: 'node' };
    metrics.gauge('matrixkv_tls_certificate_expiry_timestamp_seconds', notAfter / 1000, own);
    metrics.gauge('matrixkv_tls_certificate_lifetime_seconds', (notAfter - notBefore) / 1000, own);
    metrics.gauge(
      'matrixkv_tls_authority_expiry_timestamp_seconds',
      store.current.authorityNotAfter / 1000,
      { certificate: 'authority' },
    );
    for (const [transport, open] of Object.entries(this.#connections)) {
      metrics.gauge('matrixkv_tls_connections', open, { transport });
    }
  }

  /** Does not close the connections: the ports and the wire do that. */
  close(): void {
    this.#peers.close();
    this.#options.store.close();
  }

  get #allowsPlainPeers(): boolean {
    return this.#options.mode === 'prefer' && this.#options.isProtected?.() !== true;
  }

  #accept(socket: Socket, options: DetectOptions & { readonly port: Port }): void {
    const { clock, decide } = options;
    // Node accepts one connection per iteration of the event loop. With a handshake in each, a
    // readiness probe would wait for seconds in the kernel's backlog, where it cannot overtake.
    if (options.port === 'client') this.#pacer.postpone();
    detectProtocol(socket, {
      ...options,
      decide: (protocol) => {
        if (protocol === 'none') decide(protocol, socket);
        else if (startsWithTls(socket))
          this.#pace(socket, options, () => this.#acceptTls(socket, options));
        else if (this.#options.mode === 'prefer') decide(protocol, this.#counted(socket));
        else {
          this.#failures.report(socket.remoteAddress, { reason: 'plaintext', text: TLS_REQUIRED });
          // Until the socket closes, the port tracks it as undecided, so a shutdown closes it.
          socket.once('close', () => decide('none', socket));
          const onAuthorization = (header: string): string | undefined =>
            this.#options.onPlaintextCredentials?.(socket, header);
          rejectPlaintext(socket, { clock, protocol, onAuthorization });
        }
      },
    });
  }

  /** The clients of a lost node all reconnect while elections run. Peers never wait for them. */
  #pace(plain: Socket, options: DetectOptions & { readonly port: Port }, step: () => void): void {
    if (options.port === 'peer') {
      step();
      return;
    }
    plain.on('error', ignore);
    const job = (): void => (plain.destroyed ? options.decide('none', plain) : step());
    this.#pacer.run(job, plain.remoteAddress);
  }

  #acceptTls(plain: Socket, options: DetectOptions & { readonly port: Port }): void {
    const credentials = this.#options.store.current;
    const done = (socket?: TLSSocket): void => {
      if (socket === undefined) {
        options.decide('none', plain);
        return;
      }
      socket.setMaxListeners(SOCKET_LISTENERS_MAX).on('error', ignore);
      // A failure matters only if the connection calls the peer service (`peerRejection`).
      if (options.port === 'peer') this.#verifyAndTrack(socket, credentials);
      detectProtocol(this.#counted(socket), {
        ...options,
        decide: (protocol) => {
          // A client that has negotiated h2 must not get an HTTP/1 response to an invalid preface.
          const isHttp2 = protocol === 'http1' && socket.alpnProtocol === 'h2';
          this.#pace(plain, options, () => {
            if (socket.destroyed) options.decide('none', socket);
            else options.decide(isHttp2 ? 'http2' : protocol, socket);
          });
        },
      });
    };
    this.#handshakes[options.port].start(plain, { credentials, done });
  }

  #verifyAndTrack(socket: TLSSocket, { authorities }: Credentials): TlsFailure | undefined {
    const failure = this.#verify(socket);
    if (failure !== undefined) return failure;
    const notAfter = parseTime(socket.getPeerCertificate().valid_to) ?? 0;
    this.#peers.add(socket, { notAfter, authorities });
    return undefined;
  }

  #verify(socket: TLSSocket): TlsFailure | undefined {
    const { clock, clusterId, store } = this.#options;
    const problem = peerProblem(socket, {
      anchors: store.current.anchors,
      wallMs: clock.wallNow(),
    });
    if (problem !== undefined) return { reason: 'certificate', text: problem };
    const subjectAltName = socket.getPeerCertificate().subjectaltname;
    const check = checkNodeIdentity({ subjectAltName }, clusterId);
    return check.type === 'node' ? undefined : { reason: 'identity', text: check.reason };
  }

  #counted(socket: Socket): Socket {
    if (socket.destroyed) return socket;
    const transport = socket instanceof TLSSocket ? 'tls' : 'plaintext';
    this.#connections[transport] += 1;
    return socket.once('close', () => {
      this.#connections[transport] -= 1;
    });
  }
}

/** The close event that follows an error is sufficient. */
function ignore(): void {}
