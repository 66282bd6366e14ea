// A connection is an open file to the system, and so is all that the storage works with: where
// connections take the last of them, the next write fails and ends the node. So this counts the
// connections that come in at any port of the process, and closes what is one too many.

import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';
import type { Clock } from '../../../kernel/clock.ts';
import type { Observer } from '../../../kernel/observer.ts';

export interface OpenConnectionsOptions {
  /** How many files the system lets this process open; Infinity where it knows no limit. */
  readonly openFilesMax: number;
  readonly clock: Clock;
  readonly observer: Observer;
}

/**
 * The port for users. All others are for nodes, and neither kind can take the last places of the
 * other.
 */
export interface ClientPort {
  readonly port: number;
  /** Closes a connection that has been idle for long. False: there is none. */
  evictIdle(): boolean;
}

/** Tells of each connection as soon as a server of this process has taken it. */
const CHANNEL = 'net.server.socket';
/**
 * For the storage, the runtime, and connections to other nodes: a node of three has 45 open files
 * when it is busy.
 */
const OWN_FILES = 96;
/** Of the rest, for users at least, and for nodes at least. */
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

  /** From now on. */
  setClientPort(users: ClientPort): void {
    this.#clientPort = users;
  }

  close(): void {
    unsubscribe(CHANNEL, this.#take);
  }

  readonly #take = (message: unknown): void => {
    // What the channel promises to send.
    const { socket } = message as { readonly socket: Socket };
    if (socket.destroyed) return;
    const isClient = socket.localPort === this.#clientPort?.port;
    this.#add(1, isClient);
    socket.once('close', () => this.#add(-1, isClient));
    const shareMax = this.#max - Math.min(SHARE_FILES, Math.floor(this.#max / 2));
    const isShareFull = (isClient ? this.#clientConnections : this.#peerConnections) > shareMax;
    const isFull = this.#clientConnections + this.#peerConnections > this.#max;
    if (!isShareFull && !isFull) return;
    // A user who is gone makes room for another one, and for a node if users have taken it.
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
      'Connections are refused, as this process may open no more files: raise its limit (ulimit -n)',
    );
  }
}
