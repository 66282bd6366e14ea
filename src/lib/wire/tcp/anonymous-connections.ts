// Limits the gRPC and native connections on which no caller has shown permissions yet. At a limit
// it closes an existing connection, because rejecting new ones would lock out users and peers,
// whose connections also start as anonymous. The memory budget counts the messages (ADR 0037).

import type { Socket } from 'node:net';

export interface AnonymousLimits {
  /** Beyond this number, the oldest connection is closed. */
  readonly connectionsMax: number;
  /** For all HTTP/2 streams together. Beyond it, the connection that holds the most is closed. */
  readonly streamBytesMax: number;
}

/** The limits admit one connection's maximum of streams, as all may await token verification. */
export const ANONYMOUS_LIMITS: AnonymousLimits = {
  connectionsMax: 1024,
  streamBytesMax: 32 * 1024 * 1024,
};

export class AnonymousConnections {
  readonly #limits: AnonymousLimits;
  /** The memory of each connection's streams, oldest first. */
  readonly #connections = new Map<Socket, number>();
  #bytes = 0;

  constructor(limits: AnonymousLimits) {
    this.#limits = limits;
  }

  add(socket: Socket): void {
    if (socket.destroyed) return;
    this.#connections.set(socket, 0);
    socket.once('close', () => this.remove(socket));
    if (this.#connections.size <= this.#limits.connectionsMax) return;
    const [oldest = socket] = this.#connections.keys();
    this.#evict(oldest);
  }

  /** Exempts the connection and all its streams from now on. Idempotent. */
  remove(socket: Socket): void {
    this.#bytes -= this.#connections.get(socket) ?? 0;
    this.#connections.delete(socket);
  }

  /** Counts a change of the memory of a connection's streams, unless it is exempt. */
  charge(socket: Socket, bytes: number): void {
    const held = this.#connections.get(socket);
    if (held === undefined) return;
    this.#connections.set(socket, held + bytes);
    this.#bytes += bytes;
    while (this.#bytes > this.#limits.streamBytesMax) {
      const [largest] = [...this.#connections].reduce((a, b) => (b[1] > a[1] ? b : a));
      this.#evict(largest);
    }
  }

  /** Destroys the socket. Unlike a reset or GOAWAY, that frees memory even if nobody reads. */
  #evict(socket: Socket): void {
    this.remove(socket);
    socket.destroy();
  }
}
