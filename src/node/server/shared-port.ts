// One port for users, whatever they speak (ADR 0023): who begins as HTTP/2 or as our own frames do
// goes to the wire of the node, everybody else is a matter of HTTP/1.

import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import type { Clock } from '../../kernel/clock.ts';
import { detectProtocol, type Protocol } from '../../wire/tcp/first-bytes.ts';

export interface SharedPortOptions {
  readonly server: Server;
  readonly clock: Clock;
  /**
   * Takes a connection that speaks HTTP/2 or frames, as it is told, and whose first bytes are still
   * to be read. Its end is the taker's affair.
   */
  readonly acceptHttp2: (connection: Socket, protocol: Protocol) => void;
}

/** Clients of both send at once. Who has not by then is left to HTTP/1, whose time-outs end it. */
const PREFACE_TIMEOUT_MS = 5_000;

export class SharedPort {
  readonly #options: SharedPortOptions;
  /** What the server does with a connection by itself. */
  readonly #http1: ReturnType<Server['listeners']>;
  readonly #undecided = new Set<Socket>();
  #http1Connections = 0;
  #isClosed = false;
  readonly #closed = Promise.withResolvers<void>();

  /** Stands between the server and its connections from now on. */
  constructor(options: SharedPortOptions) {
    const { server } = options;
    this.#options = options;
    this.#http1 = server.listeners('connection');
    server.removeAllListeners('connection');
    server.on('connection', (socket) => this.#take(socket));
  }

  /** Takes no connection any more. Resolves when those of HTTP/1 have ended, whoever ends them. */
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
    this.#undecided.add(socket);
    detectProtocol(socket, {
      ...{ clock: this.#options.clock, idleTimeoutMs: PREFACE_TIMEOUT_MS },
      decide: (protocol) => {
        this.#undecided.delete(socket);
        if (protocol === 'http1') this.#giveToHttp1(socket);
        else if (protocol !== 'none') this.#giveToWire(socket, protocol);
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
    // Of a client that has ended its side HTTP/1 answers the requests; the others would wait for it
    // in vain.
    socket.allowHalfOpen = false;
    this.#options.acceptHttp2(socket, protocol);
  }

  #checkClosed(): void {
    if (this.#isClosed && this.#http1Connections === 0) this.#closed.resolve();
  }
}
