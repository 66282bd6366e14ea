// Streams of gRPC, over HTTP/2: what nodes of older releases speak, and users (`tcp-wire.ts` has
// the faster way). Nodes are answered on connections from the port for nodes only. Users are
// answered there, and at the port for users: who reaches only that one cannot speak as a node.

import { createServer, type Socket } from 'node:net';
import type {
  ConnectionInjector,
  ServerDuplexStream,
  ServerReadableStream,
  sendUnaryData,
} from '@grpc/grpc-js';
import { Server, ServerCredentials } from '@grpc/grpc-js';
import { MatrixError } from '../../kernel/errors.ts';
import { type OperateResponseInit, Operations } from '../../wire/gen/matrixkv/v1/operations_pb.ts';
import {
  type ExchangeRequest,
  type ExchangeRequestInit,
  type ExchangeResponse,
  type ExchangeResponseInit,
  type InstallSnapshotRequest,
  type InstallSnapshotRequestInit,
  type InstallSnapshotResponse,
  type InstallSnapshotResponseInit,
  Peer,
} from '../../wire/gen/matrixkv/v1/transport_pb.ts';
import { toMethodDefinition, toServiceDefinition, toServiceOfBytes } from '../../wire/grpc.ts';
import {
  acceptDuplex,
  acceptUpload,
  dialDuplex,
  dialUpload,
  STREAM_OPTIONS,
} from '../../wire/grpc-streams.ts';
import type { Link, LinkEvents } from '../../wire/link.ts';
import { interceptCalls, type NewCall } from '../../wire/server-ports.ts';
import { widenWindows } from '../../wire/server-windows.ts';
import { closeServer, listenOn } from './listen.ts';
import { OpenLinks } from './open-links.ts';
import type { Acceptor, Wire } from './wire-port.ts';

const EXCHANGE = toMethodDefinition(Peer, Peer.methods.exchange);
const INSTALL = toMethodDefinition(Peer, Peer.methods.installSnapshot);

/** What services can be added to. */
interface ServiceHost extends Pick<Server, 'addService'> {
  /** Sees each call before grpc-js does. */
  interceptCalls(intercept: (call: NewCall) => void): void;
}

export interface GrpcWireOptions {
  /** Adds what else is served, to nodes and users alike: the public API. */
  readonly addServices?: (host: ServiceHost) => void;
}

export class GrpcWire implements Wire {
  readonly #options: GrpcWireOptions;
  readonly #port = createServer({ noDelay: true }, (connection) => this.acceptNode(connection));
  #servers: readonly Server[] = [];
  #forNodes: ConnectionInjector | undefined;
  #forUsers: ConnectionInjector | undefined;
  readonly #dialled = new OpenLinks();
  #isClosed = false;

  constructor(options: GrpcWireOptions = {}) {
    this.#options = options;
  }

  listen(address: string, acceptor: Acceptor): Promise<string> {
    this.serve(acceptor);
    return listenOn(this.#port, address);
  }

  /** Connections may be handed in from now on. */
  serve(acceptor: Acceptor): void {
    const forNodes = new Server(STREAM_OPTIONS);
    const forUsers = new Server(STREAM_OPTIONS);
    this.#servers = [forNodes, forUsers];
    this.#forNodes = forNodes.createConnectionInjector(ServerCredentials.createInsecure());
    this.#forUsers = forUsers.createConnectionInjector(ServerCredentials.createInsecure());
    this.#servers.forEach(widenWindows);
    addPeer(forNodes, acceptor);
    const everywhere: ServiceHost = {
      addService: (service, methods) => {
        for (const server of this.#servers) server.addService(service, methods);
      },
      interceptCalls: (intercept) => {
        for (const server of this.#servers) interceptCalls(server, intercept);
      },
    };
    addOperations(everywhere, acceptor);
    this.#options.addServices?.(everywhere);
  }

  /** Serves a connection that came in at the port for nodes. */
  acceptNode(connection: Socket): void {
    this.#inject(connection, this.#forNodes);
  }

  /** Serves a connection that came in at the port for users. */
  accept(connection: Socket): void {
    this.#inject(connection, this.#forUsers);
  }

  openExchange(
    { address }: { readonly address: string },
    events: LinkEvents<ExchangeResponse>,
  ): Link<ExchangeRequestInit> {
    return this.#dialled.dial(events, (own) => dialDuplex({ address, method: EXCHANGE }, own));
  }

  openSnapshot(
    { address }: { readonly address: string },
    events: LinkEvents<InstallSnapshotResponse>,
  ): Link<InstallSnapshotRequestInit> {
    return this.#dialled.dial(events, (own) => dialUpload({ address, method: INSTALL }, own));
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#dialled.breakAll(new MatrixError('UNAVAILABLE', 'This node is closing'));
    const closed = closeServer(this.#port);
    await Promise.all(this.#servers.map(shutDown));
    await closed;
  }

  #inject(connection: Socket, injector: ConnectionInjector | undefined): void {
    if (injector === undefined || this.#isClosed) connection.destroy();
    else injector.injectConnection(connection);
  }
}

function addPeer(host: Server, acceptor: Acceptor): void {
  host.addService(toServiceDefinition(Peer), {
    exchange: (call: ServerDuplexStream<ExchangeRequest, ExchangeResponseInit>) =>
      acceptDuplex(call, (link) => acceptor.onExchange(link)),
    installSnapshot: (
      call: ServerReadableStream<InstallSnapshotRequest, InstallSnapshotResponseInit>,
      answer: sendUnaryData<InstallSnapshotResponseInit>,
    ) => acceptUpload({ call, answer }, (link) => acceptor.onSnapshot(link)),
  });
}

function addOperations(host: ServiceHost, acceptor: Acceptor): void {
  host.addService(toServiceOfBytes(Operations), {
    operate: (call: ServerDuplexStream<Uint8Array, OperateResponseInit>) =>
      acceptDuplex(call, (link) => acceptor.onOperations(link)),
  });
}

function shutDown(server: Server): Promise<void> {
  return new Promise((resolve) => {
    server.tryShutdown(() => resolve());
    server.forceShutdown();
  });
}
