// Streams over gRPC, for nodes of older releases and for gRPC clients (`tcp-wire.ts` has the faster
// native protocol). The peer service is available only on the peer port. The client services are
// available on both ports. A caller that can reach only the client port cannot act as a peer.

import { createServer, type Socket } from 'node:net';
import type {
  Metadata,
  ServerDuplexStream,
  ServerReadableStream,
  sendUnaryData,
} from '@grpc/grpc-js';
import { must } from '../../../lib/kernel/assert.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import {
  type OperateResponseInit,
  Operations,
} from '../../../lib/wire/gen/matrixkv/v1/operations_pb.ts';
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
} from '../../../lib/wire/gen/matrixkv/v1/transport_pb.ts';
import { CompressionFlags } from '../../../lib/wire/grpc/compression-flags.ts';
import { compressionOf } from '../../../lib/wire/grpc/decompress.ts';
import { DecompressingLink } from '../../../lib/wire/grpc/decompressing-link.ts';
import {
  toMethodDefinition,
  toServiceDefinition,
  toServiceError,
  toServiceOfBytes,
} from '../../../lib/wire/grpc/grpc.ts';
import {
  type CallGuard,
  GrpcHost,
  type NewCall,
  type ServiceHost,
} from '../../../lib/wire/grpc/grpc-host.ts';
import { limitMessages, resetStream } from '../../../lib/wire/grpc/grpc-intake.ts';
import {
  acceptDuplex,
  acceptUpload,
  dialDuplex,
  dialUpload,
  STREAM_OPTIONS,
} from '../../../lib/wire/grpc/grpc-streams.ts';
import { toUnauthenticatedStatus } from '../../../lib/wire/protobuf/status.ts';
import { MESSAGE_BYTES_MAX } from '../../../lib/wire/streams/frame-reader.ts';
import type { Intake, Link, LinkEvents } from '../../../lib/wire/streams/link.ts';
import type { AnonymousConnections } from '../../../lib/wire/tcp/anonymous-connections.ts';
import { closeServer, listenOn } from './listen.ts';
import { OpenLinks } from './open-links.ts';
import type { PeerSecurity } from './peer-security.ts';
import type { Acceptor, Wire } from './wire-port.ts';

const EXCHANGE = toMethodDefinition(Peer, Peer.methods.exchange);
const INSTALL = toMethodDefinition(Peer, Peer.methods.installSnapshot);

/** Clients queue further calls until a stream of the connection is free. */
const SERVER_OPTIONS = { ...STREAM_OPTIONS, 'grpc.max_concurrent_streams': 1024 };
/** The largest value that can be configured, and its request. */
const USER_MESSAGE_BYTES_MAX = 9 * 1024 * 1024;
const USER_OPTIONS = {
  ...SERVER_OPTIONS,
  // It fits the largest request of any service, whose guard applies its own limit.
  'grpc.max_receive_message_length': 11 * 1024 * 1024,
};

export interface GrpcWireOptions {
  /** Registers further services on both ports: the public API. */
  readonly addServices?: (host: ServiceHost) => void;
  readonly security?: PeerSecurity | undefined;
  /** Set with `--auth`. */
  readonly anonymous?: AnonymousConnections | undefined;
}

export class GrpcWire implements Wire {
  readonly #options: GrpcWireOptions;
  readonly #port = createServer({ noDelay: true }, (connection) => this.acceptNode(connection));
  #servers: readonly GrpcHost[] = [];
  #forNodes: GrpcHost | undefined;
  #forUsers: GrpcHost | undefined;
  readonly #dialled = new OpenLinks();
  #isClosed = false;

  constructor(options: GrpcWireOptions = {}) {
    this.#options = options;
  }

  listen(address: string, acceptor: Acceptor): Promise<string> {
    this.serve(acceptor);
    return listenOn(this.#port, address);
  }

  /** Starts the servers, after which connections can be passed in. */
  serve(acceptor: Acceptor): void {
    const forNodes = new GrpcHost(SERVER_OPTIONS, this.#options.anonymous);
    const forUsers = new GrpcHost(USER_OPTIONS, this.#options.anonymous);
    this.#servers = [forNodes, forUsers];
    this.#forNodes = forNodes;
    this.#forUsers = forUsers;
    addPeer(forNodes, { acceptor, security: this.#options.security });
    const everywhere: ServiceHost = {
      addService: (service, handlers, guard) => {
        for (const server of this.#servers) server.addService(service, handlers, guard);
      },
      onSession: (listener) => {
        for (const server of this.#servers) server.onSession(listener);
      },
      drain: (graceMs) => {
        for (const server of this.#servers) server.drain(graceMs);
      },
    };
    const operations = { acceptor, allowsCompression: this.#options.anonymous === undefined };
    addOperations(forNodes, { ...operations, messageBytesMax: MESSAGE_BYTES_MAX });
    addOperations(forUsers, { ...operations, messageBytesMax: USER_MESSAGE_BYTES_MAX });
    this.#options.addServices?.(everywhere);
  }

  /** Serves a connection from the peer port. */
  acceptNode(connection: Socket): void {
    this.#inject(connection, this.#forNodes);
  }

  /** Serves a connection from the client port. */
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
    await Promise.all(this.#servers.map((server) => server.close()));
    await closed;
  }

  #inject(connection: Socket, server: GrpcHost | undefined): void {
    if (server === undefined || this.#isClosed) connection.destroy();
    else server.accept(connection);
  }
}

function addPeer(
  host: ServiceHost,
  { acceptor, security }: Pick<GrpcWireOptions, 'security'> & { readonly acceptor: Acceptor },
): void {
  const handlers = {
    exchange: (call: ServerDuplexStream<ExchangeRequest, ExchangeResponseInit>) =>
      acceptDuplex(call, (link) => acceptor.onExchange(link)),
    installSnapshot: (
      call: ServerReadableStream<InstallSnapshotRequest, InstallSnapshotResponseInit>,
      respond: sendUnaryData<InstallSnapshotResponseInit>,
    ) => acceptUpload({ call, respond }, (link) => acceptor.onSnapshot(link)),
  };
  // Only the message limit of the server applies to peers.
  const guard: CallGuard = ({ call, stream, headers, markAuthorized }) => {
    // grpc-js would decompress without counting, and no node compresses.
    if (compressionOf(headers['grpc-encoding']) !== undefined) {
      const error = new MatrixError('UNSUPPORTED', 'A stream between nodes cannot be compressed');
      return { onReceiveMetadata: () => call.sendStatus(toServiceError(error)) };
    }
    if (security === undefined) return undefined;
    // A destroyed stream has no session.
    const socket = stream.session?.socket;
    const error =
      socket === undefined
        ? new MatrixError('UNAVAILABLE', 'The stream was reset')
        : security.peerRejection(socket);
    if (error === undefined) {
      markAuthorized();
      return undefined;
    }
    // The handler starts, and messages are read, only if the metadata is passed on.
    const status = { ...toServiceError(error), ...toUnauthenticatedStatus(error) };
    return { onReceiveMetadata: () => call.sendStatus(status) };
  };
  host.addService(toServiceDefinition(Peer), handlers, guard);
}

interface OperationsOptions {
  readonly acceptor: Acceptor;
  readonly allowsCompression: boolean;
  /** After decompression. */
  readonly messageBytesMax: number;
}

function addOperations(
  host: ServiceHost,
  { acceptor, allowsCompression, messageBytesMax }: OperationsOptions,
): void {
  // A handler cannot reach the stream of its call, but it shares the metadata with the guard.
  const calls = new WeakMap<Metadata, NewCall>();
  const guard: CallGuard = (opened) => ({
    onReceiveMetadata: (metadata, next) => {
      const { 'grpc-encoding': encoding = 'identity' } = opened.headers;
      // The node would decompress megabytes before it can read the token in a message.
      if (!allowsCompression && encoding !== 'identity') {
        const text =
          'A stream of operations cannot be compressed with --auth: turn compression off';
        opened.call.sendStatus(toServiceError(new MatrixError('UNSUPPORTED', text)));
        return;
      }
      calls.set(metadata, opened);
      next(metadata);
    },
  });
  const operate = (call: ServerDuplexStream<Uint8Array, OperateResponseInit>): void => {
    const opened = must(calls.get(call.metadata), 'A call bypassed its guard');
    const { stream, headers, markAuthorized } = opened;
    let intake: Intake | undefined;
    const accept = (link: Link<OperateResponseInit>): LinkEvents<Uint8Array> => {
      const events = acceptor.onOperations({
        ...link,
        isGrpc: true,
        // A destroyed stream has no session.
        socket: stream.session?.socket ?? {},
        authorization: headers.authorization,
        markAuthorized,
        abort: () => resetStream(stream),
      });
      intake = events.intake;
      return events;
    };
    const compression = compressionOf(headers['grpc-encoding']);
    const compressed = compression && { compression, flags: new CompressionFlags() };
    acceptDuplex(call, (source) =>
      compressed === undefined
        ? accept(source)
        : new DecompressingLink({
            ...compressed,
            source,
            messageBytesMax,
            accept: (flow) => accept({ ...source, ...flow }),
          }),
    );
    if (intake !== undefined) limitMessages(stream, { intake, flags: compressed?.flags });
  };
  host.addService(toServiceOfBytes(Operations), { operate }, guard);
}
