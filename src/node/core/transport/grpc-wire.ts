// Streams over gRPC, for nodes behind proxies and for gRPC clients (`tcp-wire.ts` has the faster
// native protocol). The peer service is available only on the peer port. The client services are
// available on both ports. A caller that can reach only the client port cannot act as a peer.

import { createServer, type Socket } from 'node:net';
import type { Call } from '../../../lib/grpc-server/call.ts';
import { GrpcServer, rejectUnknown } from '../../../lib/grpc-server/server.ts';
import type { Clock } from '../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { Operations } from '../../../lib/wire/gen/matrixkv/v1/operations_pb.ts';
import {
  type ExchangeRequestInit,
  type ExchangeResponse,
  type InstallSnapshotRequestInit,
  type InstallSnapshotResponse,
  Peer,
} from '../../../lib/wire/gen/matrixkv/v1/transport_pb.ts';
import { type AcceptOptions, acceptCall } from '../../../lib/wire/grpc/accepted-call.ts';
import { toCallStatus } from '../../../lib/wire/grpc/call-messages.ts';
import { ENCODED_OPERATE_REQUEST } from '../../../lib/wire/protobuf/operation-slices.ts';
import { toUnauthenticatedStatus } from '../../../lib/wire/protobuf/status.ts';
import { MESSAGE_BYTES_MAX } from '../../../lib/wire/streams/frame-reader.ts';
import { LateLink } from '../../../lib/wire/streams/late-link.ts';
import type { Link, LinkEvents } from '../../../lib/wire/streams/link.ts';
import type { AnonymousConnections } from '../../../lib/wire/tcp/anonymous-connections.ts';
import type { PEER_DIALER } from './grpc-dial.ts';
import { closeServer, listenOn } from './listen.ts';
import { OpenLinks } from './open-links.ts';
import type { PeerSecurity } from './peer-security.ts';
import type { Acceptor, Wire } from './wire-port.ts';

const OPERATE = { ...Operations.methods.operate, request: ENCODED_OPERATE_REQUEST };

/** Fits a request with the largest value that can be configured. */
const USER_MESSAGE_BYTES_MAX = 9 * 1024 * 1024;

export interface GrpcWireOptions {
  readonly clock: Clock;
  /** Registers further services on both ports: the public API. */
  readonly addServices?: (server: GrpcServer) => void;
  readonly security?: PeerSecurity | undefined;
  /** Tracks connections that have not authenticated yet. Set only with `--auth`. */
  readonly anonymous?: AnonymousConnections | undefined;
}

export class GrpcWire implements Wire {
  readonly #options: GrpcWireOptions;
  readonly #port = createServer({ noDelay: true }, (connection) => this.acceptNode(connection));
  #server: GrpcServer | undefined;
  readonly #onPeerPort = new WeakSet<Socket>();
  readonly #dialled = new OpenLinks();
  #isClosed = false;

  constructor(options: GrpcWireOptions) {
    this.#options = options;
  }

  listen(address: string, acceptor: Acceptor): Promise<string> {
    this.serve(acceptor);
    return listenOn(this.#port, address);
  }

  /** Starts the server, after which connections can be passed in. */
  serve(acceptor: Acceptor): void {
    const { clock, anonymous, addServices } = this.#options;
    const { exchange, installSnapshot } = Peer.methods;
    const server = new GrpcServer({ clock, anonymous });
    server.addMethod(Peer.typeName, exchange.name, (call) =>
      this.#servePeer(call, { method: exchange, accept: (link) => acceptor.onExchange(link) }),
    );
    server.addMethod(Peer.typeName, installSnapshot.name, (call) =>
      this.#servePeer(call, {
        method: installSnapshot,
        accept: (link) => acceptor.onSnapshot(link),
      }),
    );
    server.addMethod(Operations.typeName, OPERATE.name, (call) => this.#operate(call, acceptor));
    addServices?.(server);
    this.#server = server;
  }

  /** Serves a connection from the peer port. */
  acceptNode(connection: Socket): void {
    this.#onPeerPort.add(connection);
    this.accept(connection);
  }

  /** Serves a connection from the client port. */
  accept(connection: Socket, services?: ReadonlySet<string>): void {
    if (this.#server === undefined) connection.destroy();
    else this.#server.accept(connection, services);
  }

  openExchange(
    { address }: { readonly address: string },
    events: LinkEvents<ExchangeResponse>,
  ): Link<ExchangeRequestInit> {
    return this.#dial(events, (dialer, own) => dialer.exchange(address, own));
  }

  openSnapshot(
    { address }: { readonly address: string },
    events: LinkEvents<InstallSnapshotResponse>,
  ): Link<InstallSnapshotRequestInit> {
    return this.#dial(events, (dialer, own) => dialer.snapshot(address, own));
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#dialled.breakAll(new MatrixError('UNAVAILABLE', 'This node is closing'));
    const closed = closeServer(this.#port);
    await this.#server?.close();
    await closed;
  }

  #dial<Sent, Received>(
    events: LinkEvents<Received>,
    open: (dialer: typeof PEER_DIALER, events: LinkEvents<Received>) => Link<Sent>,
  ): Link<Sent> {
    return this.#dialled.dial(events, (own) => {
      const link = new LateLink<Sent>({ events: own, giveUp: () => {} });
      void import('./grpc-dial.ts').then(({ PEER_DIALER }) =>
        link.carryBy(() => open(PEER_DIALER, own)),
      );
      return link;
    });
  }

  #servePeer<Received, Sent>(
    call: Call,
    options: Omit<AcceptOptions<Received, Sent>, 'messageBytesMax'>,
  ): void {
    const { socket } = call.connection;
    if (!this.#onPeerPort.has(socket)) {
      rejectUnknown(call);
      return;
    }
    const rejection = this.#options.security?.peerRejection(socket);
    if (rejection !== undefined) call.end(toCallStatus(rejection, toUnauthenticatedStatus));
    // No budget would count the decompressed bytes, and nodes never compress.
    else if (call.encoding !== undefined)
      reject(call, 'A stream between nodes cannot be compressed');
    else {
      call.markAuthorized();
      acceptCall(call, { ...options, messageBytesMax: MESSAGE_BYTES_MAX });
    }
  }

  #operate(call: Call, acceptor: Acceptor): void {
    const { socket } = call.connection;
    // The node would decompress megabytes before it can read the token in a message.
    if (this.#options.anonymous !== undefined && call.encoding !== undefined) {
      reject(call, 'A stream of operations cannot be compressed with --auth: turn compression off');
      return;
    }
    acceptCall(call, {
      method: OPERATE,
      messageBytesMax: this.#onPeerPort.has(socket) ? MESSAGE_BYTES_MAX : USER_MESSAGE_BYTES_MAX,
      accept: (link) =>
        acceptor.onOperations({
          ...link,
          isGrpc: true,
          socket,
          authorization: call.headers['authorization'],
          markAuthorized: () => call.markAuthorized(),
        }),
    });
  }
}

function reject(call: Call, text: string): void {
  call.end(toCallStatus(new MatrixError('UNSUPPORTED', text)));
}
