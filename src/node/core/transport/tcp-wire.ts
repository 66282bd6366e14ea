// A node's production wire. It speaks the native protocol, with one connection per stream, and
// falls back to gRPC for proxies and for gRPC clients. The peer port detects the protocol from
// the first bytes of a connection. Clients may connect there too, or to the client port, which
// passes its connections to this wire. A caller that can reach only the client port cannot act as a
// peer.

import { createServer, type Server, type Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { Clock } from '../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { Operations } from '../../../lib/wire/gen/matrixkv/v1/operations_pb.ts';
import {
  type ExchangeRequest,
  type ExchangeRequestInit,
  type ExchangeResponse,
  type InstallSnapshotRequest,
  type InstallSnapshotRequestInit,
  type InstallSnapshotResponse,
  Peer,
} from '../../../lib/wire/gen/matrixkv/v1/transport_pb.ts';
import { ENCODED_OPERATE_REQUEST } from '../../../lib/wire/protobuf/operation-slices.ts';
import type { Link, LinkEvents } from '../../../lib/wire/streams/link.ts';
import { failedLink } from '../../../lib/wire/streams/one-close.ts';
import type { AnonymousConnections } from '../../../lib/wire/tcp/anonymous-connections.ts';
import type { Connector } from '../../../lib/wire/tcp/connector.ts';
import { detectProtocol, type Protocol } from '../../../lib/wire/tcp/first-bytes.ts';
import type { FrameSocket } from '../../../lib/wire/tcp/frame-socket.ts';
import { enableTcpKeepalive } from '../../../lib/wire/tcp/tcp-keepalive.ts';
import {
  acceptTcp,
  dialTcp,
  rejectStream,
  type ServedStreams,
  served,
  type TcpTarget,
  toStreamMethod,
} from '../../../lib/wire/tcp/tcp-streams.ts';
import { GrpcWire, type GrpcWireOptions } from './grpc-wire.ts';
import { closeServer, listenOn } from './listen.ts';
import { OpenLinks } from './open-links.ts';
import type { PeerSecurity } from './peer-security.ts';
import type { Acceptor, Wire } from './wire-port.ts';

const EXCHANGE = toStreamMethod<ExchangeRequest, ExchangeResponse>(Peer, Peer.methods.exchange);
const INSTALL = toStreamMethod<InstallSnapshotRequest, InstallSnapshotResponse>(
  Peer,
  Peer.methods.installSnapshot,
);
const OPERATE = {
  ...toStreamMethod(Operations, Operations.methods.operate),
  request: ENCODED_OPERATE_REQUEST,
};

/** Clients of both protocols send first. A connection that sends nothing is passed to gRPC. */
const FIRST_BYTES_TIMEOUT_MS = 5000;
/**
 * Longer than any stream waits for its first response. A node that does not respond is busy, and a
 * timeout would downgrade the connection to gRPC. Between nodes there is no proxy that silently
 * discards an unknown protocol.
 */
const PREFACE_TIMEOUT_MS = 60_000;

export class TcpWire implements Wire {
  readonly #clock: Clock;
  readonly #security: PeerSecurity | undefined;
  readonly #anonymous: AnonymousConnections | undefined;
  readonly #grpc: GrpcWire;
  readonly #server: Server;
  readonly #dialled = new OpenLinks();
  /** Connections whose protocol is not detected yet. */
  readonly #undecided = new Set<Socket>();
  /** Connections that use the native protocol. */
  readonly #accepted = new Set<Socket>();
  /** The peer service. */
  #forNodes: ServedStreams = new Map();
  #forUsers: ServedStreams = new Map();
  #isClosed = false;

  constructor(options: GrpcWireOptions) {
    this.#clock = options.clock;
    this.#security = options.security;
    this.#anonymous = options.anonymous;
    this.#grpc = new GrpcWire(options);
    this.#server = createServer({ noDelay: true }, (connection) => this.#take(connection));
  }

  async listen(address: string, acceptor: Acceptor): Promise<string> {
    const onAuthorized = (socket: Socket): void => this.#anonymous?.remove(socket);
    const operate = served({ ...OPERATE, onAuthorized }, (link) => acceptor.onOperations(link));
    this.#forUsers = new Map([operate]);
    this.#forNodes = new Map([
      served(EXCHANGE, (link) => acceptor.onExchange(link)),
      served(INSTALL, (link) => acceptor.onSnapshot(link)),
    ]);
    this.#grpc.serve(acceptor);
    return await listenOn(this.#server, address);
  }

  /** Serves a connection from the client port that does not use HTTP/1. */
  accept(connection: Socket, protocol: Protocol): void {
    if (protocol !== 'frames') this.#grpc.accept(connection);
    else if (this.#isClosed) connection.destroy();
    else this.#serve(connection, this.#forUsers);
  }

  /** Like `accept`, for a port that serves only these gRPC services, and no native stream. */
  acceptOnly(
    connection: Socket,
    protocol: Protocol,
    { services, reason }: { readonly services: ReadonlySet<string>; readonly reason: string },
  ): void {
    const error = new MatrixError('UNSUPPORTED', `Cannot open the stream: ${reason}`);
    const reject = (frames: FrameSocket): void => rejectStream(frames, error);
    if (protocol !== 'frames') this.#grpc.accept(connection, services);
    else if (this.#isClosed) connection.destroy();
    else this.#serve(connection, new Map([...this.#forUsers.keys()].map((path) => [path, reject])));
  }

  openExchange(
    target: { readonly address: string },
    events: LinkEvents<ExchangeResponse>,
  ): Link<ExchangeRequestInit> {
    const dialGrpc = (own: typeof events) => this.#grpc.openExchange(target, own);
    return this.#dial({ ...target, stream: EXCHANGE, dialGrpc }, events);
  }

  openSnapshot(
    target: { readonly address: string },
    events: LinkEvents<InstallSnapshotResponse>,
  ): Link<InstallSnapshotRequestInit> {
    const dialGrpc = (own: typeof events) => this.#grpc.openSnapshot(target, own);
    return this.#dial({ ...target, stream: INSTALL, dialGrpc }, events);
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#dialled.breakAll(new MatrixError('UNAVAILABLE', 'This node is closing'));
    const closed = closeServer(this.#server);
    for (const connection of [...this.#undecided, ...this.#accepted]) connection.destroy();
    await this.#grpc.close();
    await closed;
  }

  #dial<Sent, Received>(
    target: Omit<TcpTarget<Sent, Received>, 'clock' | 'prefaceTimeoutMs'>,
    events: LinkEvents<Received>,
  ): Link<Sent> {
    const options = { ...target, clock: this.#clock, prefaceTimeoutMs: PREFACE_TIMEOUT_MS };
    const secured = this.#security && dialSecurely(target, this.#security);
    return this.#dialled.dial(events, (own) => dialTcp({ ...options, ...secured }, own));
  }

  #take(socket: Socket): void {
    enableTcpKeepalive(socket);
    this.#undecided.add(socket);
    const detect = this.#security?.detectOnPeerPort ?? detectProtocol;
    detect(socket, {
      clock: this.#clock,
      idleTimeoutMs: FIRST_BYTES_TIMEOUT_MS,
      decide: (protocol, connection) => {
        this.#undecided.delete(socket);
        if (protocol === 'frames') this.#serve(connection, this.#peerPortStreams(connection));
        else if (protocol !== 'none') this.#grpc.acceptNode(connection);
      },
    });
  }

  #peerPortStreams(connection: Socket): ServedStreams {
    const streams = new Map(this.#forUsers);
    for (const [path, serve] of this.#forNodes) {
      streams.set(path, (frames: FrameSocket) => {
        const error = this.#security?.peerRejection(connection);
        if (error !== undefined) {
          rejectStream(frames, error);
          return;
        }
        this.#anonymous?.remove(connection);
        serve(frames);
      });
    }
    return streams;
  }

  #serve(connection: Socket, streams: ServedStreams): void {
    this.#accepted.add(connection);
    connection.once('close', () => this.#accepted.delete(connection));
    this.#anonymous?.add(connection);
    acceptTcp(connection, { clock: this.#clock, streams });
  }
}

/**
 * The gRPC fallback uses plain text, so it is allowed only after `connect` has chosen plain text.
 * Every node that supports TLS also supports the native protocol.
 */
function dialSecurely<Sent, Received>(
  { address, dialGrpc }: Pick<TcpTarget<Sent, Received>, 'address' | 'dialGrpc'>,
  security: PeerSecurity,
): Pick<TcpTarget<Sent, Received>, 'connect' | 'dialGrpc'> {
  let isPlaintext = false;
  const connect: Connector = async (place, signal) => {
    const socket = await security.connect(place, signal);
    isPlaintext = !(socket instanceof TLSSocket);
    return socket;
  };
  const text = `${JSON.stringify(address)} did not respond as a node over TLS`;
  return {
    connect,
    dialGrpc: (events) =>
      isPlaintext ? dialGrpc(events) : failedLink(new MatrixError('UNAVAILABLE', text), events),
  };
}
