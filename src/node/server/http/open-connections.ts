// Keeps connections from exhausting the file descriptors of the process. Storage needs descriptors
// too, and a write that cannot get one crashes the node. This file counts the incoming connections
// on all ports, and closes those that exceed the limit.

import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';
import type { Clock } from '../../../lib/kernel/clock.ts';
import type { Observer } from '../../../lib/kernel/observer.ts';

export interface OpenConnectionsOptions {
  /** The file descriptor limit of the process, or Infinity if it has none. */
  readonly openFilesMax: number;
  readonly clock: Clock;
  readonly observer: Observer;
}

/** Other ports count as peer ports. Neither kind can take the other's last descriptors. */
export interface ClientPort {
  /** The client port and those of `--etcd-listen`. */
  readonly ports: readonly number[];
  /** Closes one idle connection. Returns false if there is none. */
  evictIdle(): boolean;
}

/** Node publishes every connection that a server of this process accepts on this channel. */
const CHANNEL = 'net.server.socket';
/**
 * Reserved for storage, the runtime and outgoing connections. A busy node in a cluster of three has
 * 45 open files.
 */
const OWN_FILES = 96;
/** The minimum share of the remaining descriptors for clients, and for peers. */
const SHARE_FILES = 32;
const LOG_INTERVAL_MS = 60_000;

export class OpenConnections {
  readonly #options: OpenConnectionsOptions;
  readonly #max: number;
  #clientPort: ClientPort | undefined;
  #clientConnections = 0;
  #peerConnections = 0;
  #rejected = 0;
  #loggedAt = Number.NEGATIVE_INFINITY;

  constructor(options: OpenConnectionsOptions) {
    this.#options = options;
    const { openFilesMax } = options;
    this.#max = Math.max(openFilesMax - OWN_FILES, Math.floor(openFilesMax / 4));
    subscribe(CHANNEL, this.#take);
  }

  /** Applies to connections that are accepted after this call. */
  setClientPort(users: ClientPort): void {
    this.#clientPort = users;
  }

  close(): void {
    unsubscribe(CHANNEL, this.#take);
  }

  readonly #take = (message: unknown): void => {
    // Node documents this message type for the channel.
    const { socket } = message as { readonly socket: Socket };
    if (socket.destroyed) return;
    const isClient = this.#clientPort?.ports.includes(socket.localPort ?? 0) === true;
    this.#add(1, isClient);
    socket.once('close', () => this.#add(-1, isClient));
    const shareMax = this.#max - Math.min(SHARE_FILES, Math.floor(this.#max / 2));
    const isShareFull = (isClient ? this.#clientConnections : this.#peerConnections) > shareMax;
    const isFull = this.#clientConnections + this.#peerConnections > this.#max;
    if (!isShareFull && !isFull) return;
    // Evict an idle client for another client, or for a peer if peers are within their share.
    if ((isClient || !isShareFull) && this.#clientPort?.evictIdle() === true) return;
    socket.destroy();
    this.#report();
  };

  #add(connections: 1 | -1, isClient: boolean): void {
    if (isClient) this.#clientConnections += connections;
    else this.#peerConnections += connections;
  }

  #report(): void {
    const { clock, observer, openFilesMax } = this.#options;
    this.#rejected += 1;
    if (clock.now() - this.#loggedAt < LOG_INTERVAL_MS) return;
    this.#loggedAt = clock.now();
    observer.log.warn(
      {
        users: this.#clientConnections,
        nodes: this.#peerConnections,
        refused: this.#rejected,
        openFilesMax,
      },
      'Rejecting connections because the process is near its open file limit: raise it (ulimit -n)',
    );
  }
}
