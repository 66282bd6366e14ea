// Serves all client protocols on one port (ADR 0023). A connection that starts with the preface of
// HTTP/2 or of the native protocol goes to the node's wire, and any other goes to the HTTP/1
// server.

import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import type { Clock } from '../../lib/kernel/clock.ts';
import {
  detectProtocol,
  type Protocol,
  type ProtocolDetector,
} from '../../lib/wire/tcp/first-bytes.ts';
import { enableTcpKeepalive } from '../../lib/wire/tcp/tcp-keepalive.ts';

export interface SharedPortOptions {
  readonly server: Server;
  readonly clock: Clock;
  /** Defaults to plain text only. */
  readonly detect?: ProtocolDetector | undefined;
  /** Takes ownership of an HTTP/2 or native-protocol connection, with its first bytes unread. */
  readonly acceptHttp2: (connection: Socket, protocol: Protocol) => void;
}

/** Clients send either preface at once. After this time, HTTP/1 and its timeouts take over. */
const PREFACE_TIMEOUT_MS = 5_000;

export class SharedPort {
  readonly #options: SharedPortOptions;
  /** The original `connection` listeners of the server. */
  readonly #http1: ReturnType<Server['listeners']>;
  readonly #undecided = new Set<Socket>();
  #http1Connections = 0;
  #isClosed = false;
  readonly #closed = Promise.withResolvers<void>();

  /** Takes over the server's new connections. */
  constructor(options: SharedPortOptions) {
    const { server } = options;
    this.#options = options;
    this.#http1 = server.listeners('connection');
    server.removeAllListeners('connection');
    server.on('connection', (socket) => this.#take(socket));
  }

  /**
   * Stops accepting connections. Resolves when all HTTP/1 connections have closed, but does not
   * close them.
   */
  close(): Promise<void> {
    this.#isClosed = true;
    for (const socket of this.#undecided) socket.destroy();
    this.#checkClosed();
    return this.#closed.promise;
  }

  #take(socket: Socket): void {
    if (this.#isClosed) {
      socket.destroy();
      return;
    }
    enableTcpKeepalive(socket);
    this.#undecided.add(socket);
    const { clock, detect = detectProtocol } = this.#options;
    detect(socket, {
      clock,
      idleTimeoutMs: PREFACE_TIMEOUT_MS,
      decide: (protocol, connection) => {
        this.#undecided.delete(socket);
        if (protocol === 'http1') this.#giveToHttp1(connection);
        else if (protocol !== 'none') this.#giveToWire(connection, protocol);
      },
    });
  }

  #giveToHttp1(socket: Socket): void {
    this.#http1Connections += 1;
    socket.once('close', () => {
      this.#http1Connections -= 1;
      this.#checkClosed();
    });
    for (const listener of this.#http1) listener.call(this.#options.server, socket);
  }

  #giveToWire(socket: Socket, protocol: Protocol): void {
    // Only HTTP/1 serves a client that has half-closed. The other protocols would wait
    // indefinitely.
    socket.allowHalfOpen = false;
    this.#options.acceptHttp2(socket, protocol);
  }

  #checkClosed(): void {
    if (this.#isClosed && this.#http1Connections === 0) this.#closed.resolve();
  }
}
