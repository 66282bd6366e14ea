// Limits the gRPC and native connections on which no caller has shown permissions yet. At a limit
// it closes an existing connection, because rejecting new ones would lock out users and peers,
// whose connections also start as anonymous. The memory budget counts the messages (ADR 0037).

import type { Socket } from 'node:net';
import type { Readable } from 'node:stream';
import type { Clock, Timer } from '../../kernel/clock.ts';

export interface AnonymousLimits {
  /** Beyond this number, the oldest connection is closed. */
  readonly connectionsMax: number;
  /** For all HTTP/2 streams together. Beyond it, the connection that holds the most is closed. */
  readonly streamBytesMax: number;
}

/** The streams of one full connection fit, as they may all wait for a token to be verified. */
export const ANONYMOUS_LIMITS: AnonymousLimits = {
  connectionsMax: 1024,
  streamBytesMax: 32 * 1024 * 1024,
};

/** The approximate heap size of an open call without its headers. */
const STREAM_BYTES = 16 * 1024;
/** A paused stream buffers up to its flow-control window, and Node has no event for that. */
const SAMPLE_INTERVAL_MS = 100;

interface Connection {
  readonly socket: Socket;
  /** The unread bytes of each open stream at the last sample. */
  readonly streams: Map<Readable, number>;
  bytes: number;
}

export class AnonymousConnections {
  readonly #clock: Clock;
  readonly #limits: AnonymousLimits;
  /** Oldest first. */
  readonly #connections = new Map<Socket, Connection>();
  #bytes = 0;
  #sampler: Timer | undefined;

  constructor(clock: Clock, limits: AnonymousLimits) {
    this.#clock = clock;
    this.#limits = limits;
  }

  add(socket: Socket): void {
    if (socket.destroyed) return;
    this.#connections.set(socket, { socket, streams: new Map(), bytes: 0 });
    socket.once('close', () => this.remove(socket));
    if (this.#connections.size <= this.#limits.connectionsMax) return;
    const [oldest = socket] = this.#connections.keys();
    this.#evict(oldest);
  }

  /** Exempts the connection and all its streams from now on. Idempotent. */
  remove(socket: Socket): void {
    const connection = this.#connections.get(socket);
    if (connection === undefined) return;
    this.#connections.delete(socket);
    this.#bytes -= connection.bytes;
    if (this.#bytes > 0) return;
    this.#sampler?.cancel();
    this.#sampler = undefined;
  }

  /** Counts an HTTP/2 stream until it closes, unless its connection is exempt. */
  addStream(
    socket: Socket,
    { stream, rawHeaders }: { readonly stream: Readable; readonly rawHeaders: readonly string[] },
  ): void {
    const connection = this.#connections.get(socket);
    if (connection === undefined || stream.destroyed) return;
    const bytes = rawHeaders.reduce((sum, text) => sum + text.length, STREAM_BYTES);
    connection.streams.set(stream, 0);
    stream.once('close', () => {
      this.#charge(connection, -bytes - (connection.streams.get(stream) ?? 0));
      connection.streams.delete(stream);
    });
    this.#charge(connection, bytes);
    this.#enforce();
  }

  #charge(connection: Connection, bytes: number): void {
    if (!this.#connections.has(connection.socket)) return;
    connection.bytes += bytes;
    this.#bytes += bytes;
  }

  #enforce(): void {
    while (this.#bytes > this.#limits.streamBytesMax) {
      const connections = [...this.#connections.values()];
      this.#evict(
        connections.reduce((most, next) => (next.bytes > most.bytes ? next : most)).socket,
      );
    }
    if (this.#bytes === 0) return;
    this.#sampler ??= this.#clock.after(SAMPLE_INTERVAL_MS, () => this.#sample());
  }

  #sample(): void {
    this.#sampler = undefined;
    for (const connection of this.#connections.values()) {
      for (const [stream, unreadBytes] of connection.streams) {
        this.#charge(connection, stream.readableLength - unreadBytes);
        connection.streams.set(stream, stream.readableLength);
      }
    }
    this.#enforce();
  }

  /** Unlike a reset or GOAWAY, this frees the memory even if the client does not read. */
  #evict(socket: Socket): void {
    this.remove(socket);
    socket.destroy();
  }
}
