// The wire of a node: its own frames, on a connection for each stream, and gRPC for whoever speaks
// nothing else: nodes of older releases, and users. One port serves nodes, and tells by the first
// bytes who comes. Users may come there too, or at a port of their own, which hands its connections
// in: who reaches only that one cannot speak as a node.

import { createServer, type Server, type Socket } from 'node:net';
import type { Clock } from '../../kernel/clock.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { Operations } from '../../wire/gen/matrixkv/v1/operations_pb.ts';
import {
  type ExchangeRequest,
  type ExchangeRequestInit,
  type ExchangeResponse,
  type InstallSnapshotRequest,
  type InstallSnapshotRequestInit,
  type InstallSnapshotResponse,
  Peer,
} from '../../wire/gen/matrixkv/v1/transport_pb.ts';
import { ENCODED_OPERATE_REQUEST } from '../../wire/protobuf/operation-slices.ts';
import type { Link, LinkEvents } from '../../wire/streams/link.ts';
import { detectProtocol, type Protocol } from '../../wire/tcp/first-bytes.ts';
import {
  acceptTcp,
  dialTcp,
  type ServedStreams,
  served,
  type TcpTarget,
  toStreamMethod,
} from '../../wire/tcp/tcp-streams.ts';
import { GrpcWire, type GrpcWireOptions } from './grpc-wire.ts';
import { closeServer, listenOn } from './listen.ts';
import { OpenLinks } from './open-links.ts';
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

/** Both protocols want the first bytes at once. Who is silent is left to gRPC, which asks. */
const SILENCE_MS = 5000;
/**
 * Longer than any stream waits for its first answer: a node that is silent is busy, and would be
 * asked by gRPC from then on. Nothing stands between nodes that swallows what it does not know.
 */
const DIAL_SILENCE_MS = 60_000;

export interface TcpWireOptions extends GrpcWireOptions {
  readonly clock: Clock;
}

export class TcpWire implements Wire {
  readonly #clock: Clock;
  readonly #grpc: GrpcWire;
  readonly #server: Server;
  readonly #dialled = new OpenLinks();
  /** Connections whose first bytes have not come. */
  readonly #undecided = new Set<Socket>();
  /** Those that speak frames. */
  readonly #accepted = new Set<Socket>();
  #forNodes: ServedStreams = new Map();
  #forUsers: ServedStreams = new Map();
  #isClosed = false;

  constructor(options: TcpWireOptions) {
    this.#clock = options.clock;
    this.#grpc = new GrpcWire(options);
    this.#server = createServer({ noDelay: true }, (connection) => this.#take(connection));
  }

  async listen(address: string, acceptor: Acceptor): Promise<string> {
    const operate = served(OPERATE, (link) => acceptor.onOperations(link));
    this.#forUsers = new Map([operate]);
    this.#forNodes = new Map([
      operate,
      served(EXCHANGE, (link) => acceptor.onExchange(link)),
      served(INSTALL, (link) => acceptor.onSnapshot(link)),
    ]);
    this.#grpc.serve(acceptor);
    return await listenOn(this.#server, address);
  }

  /** Serves a connection that came in at the port for users, and does not speak HTTP/1. */
  accept(connection: Socket, protocol: Protocol): void {
    if (protocol !== 'frames') this.#grpc.accept(connection);
    else if (this.#isClosed) connection.destroy();
    else this.#serve(connection, this.#forUsers);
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
    const patient = { ...target, clock: this.#clock, prefaceTimeoutMs: DIAL_SILENCE_MS };
    return this.#dialled.dial(events, (own) => dialTcp(patient, own));
  }

  #take(connection: Socket): void {
    this.#undecided.add(connection);
    detectProtocol(connection, {
      ...{ clock: this.#clock, idleTimeoutMs: SILENCE_MS },
      decide: (protocol) => {
        this.#undecided.delete(connection);
        if (protocol === 'frames') this.#serve(connection, this.#forNodes);
        else if (protocol !== 'none') this.#grpc.acceptNode(connection);
      },
    });
  }

  #serve(connection: Socket, streams: ServedStreams): void {
    this.#accepted.add(connection);
    connection.once('close', () => this.#accepted.delete(connection));
    acceptTcp(connection, { clock: this.#clock, streams });
  }
}
