// The HTTP fast path. Every HTTP/1 connection starts here, and most never reach Node's HTTP server.
// That server creates two streams, a timer and about thirty events per request, which takes twice
// as long as the rest of a read (ADR 0011).

import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import { afterSilence, type Clock, formatHttpDate, type Timer } from '../../../lib/kernel/clock.ts';
import type { Account } from '../admission.ts';
import type { Route } from '../routes/route.ts';
import type { RouteMatcher } from '../routes/route-matcher.ts';
import type { RouteRunner } from '../routes/route-runner.ts';
import { FastPathConnection, type FastPathHost } from './fast-path-connection.ts';
import type { FastPathRequest } from './fast-path-request.ts';
import { type ClosesIdle, IDLE_MS } from './idle-connections.ts';

export interface FastPathOptions {
  readonly server: Server;
  readonly clock: Clock;
  readonly matcherOf: (socket: Socket) => RouteMatcher;
  readonly runner: RouteRunner;
  readonly accountOf: (socket: Socket) => Account;
}

/** How often connections are checked. A request that spans two checks goes to Node's server. */
const WATCH_INTERVAL_MS = 5_000;

export class FastPath implements FastPathHost, ClosesIdle {
  readonly clock: Clock;
  readonly runner: RouteRunner;
  readonly accountOf: (socket: Socket) => Account;
  readonly #server: Server;
  /** The `connection` listeners of Node's server. */
  readonly #listeners: ReturnType<Server['listeners']>;
  readonly #matcherOf: FastPathOptions['matcherOf'];
  readonly #connections = new Set<FastPathConnection>();
  /** Includes the sockets that were handed to Node's server. */
  readonly #sockets = new Set<Socket>();
  #watch: Timer;
  #isClosing = false;
  #second = 0;
  #date = '';

  /** Takes over the server's new connections. */
  constructor({ server, clock, matcherOf, runner, accountOf }: FastPathOptions) {
    this.clock = clock;
    this.runner = runner;
    this.accountOf = accountOf;
    this.#server = server;
    this.#matcherOf = matcherOf;
    this.#listeners = server.listeners('connection');
    server.removeAllListeners('connection').on('connection', (socket) => this.#take(socket));
    this.#watch = this.#checkLater();
  }

  get isClosing(): boolean {
    return this.#isClosing;
  }

  closeIdle(now: number): boolean {
    for (const connection of this.#connections) {
      if (connection.idleMs(now) < IDLE_MS) continue;
      this.#connections.delete(connection);
      connection.destroy();
      return true;
    }
    return false;
  }

  /**
   * Makes each response the last of its connection. Resolves when the open connections have closed.
   */
  async drain(): Promise<void> {
    this.#isClosing = true;
    const closeOf = (socket: Socket) => new Promise((resolve) => socket.once('close', resolve));
    await Promise.all([...this.#sockets].map(closeOf));
  }

  /** Closes idle connections. A connection with a request in progress closes after its response. */
  close(): void {
    this.#isClosing = true;
    this.#watch.cancel();
    for (const connection of this.#connections) {
      if (!connection.isServing && !connection.isReceiving) connection.destroy();
    }
  }

  destroyAll(): void {
    for (const connection of this.#connections) connection.destroy();
  }

  routeOf({ method, url }: FastPathRequest, socket: Socket): Route | undefined {
    const route = this.#matcherOf(socket).findExact(method, url);
    // Only Node's server admits watchers.
    return route?.kind === 'watch' ? undefined : route;
  }

  connectionLines(isLast: boolean): string {
    const second = Math.floor(this.clock.wallNow() / 1_000);
    if (second !== this.#second) {
      this.#second = second;
      this.#date = formatHttpDate(second * 1_000);
    }
    if (isLast) return `Date: ${this.#date}\r\nConnection: close\r\n`;
    const seconds = Math.floor(this.#server.keepAliveTimeout / 1_000);
    return `Date: ${this.#date}\r\nConnection: keep-alive\r\nKeep-Alive: timeout=${seconds}\r\n`;
  }

  handToNodeServer(connection: FastPathConnection, socket: Socket): void {
    this.#connections.delete(connection);
    for (const listener of this.#listeners) listener.call(this.#server, socket);
  }

  #take(socket: Socket): void {
    const connection = new FastPathConnection(socket, this);
    this.#connections.add(connection);
    this.#sockets.add(socket);
    socket.once('close', () => {
      this.#connections.delete(connection);
      this.#sockets.delete(socket);
    });
  }

  #checkLater(): Timer {
    return afterSilence(this.clock, WATCH_INTERVAL_MS, () => {
      this.#watch = this.#checkLater();
      this.#checkIdle();
    });
  }

  /**
   * Closes idle keep-alive connections after the timeout, as Node does. Other idle connections go
   * to Node's server, whose timeouts apply. So does a slow request, because each of its bytes would
   * reset the idle time here.
   */
  #checkIdle(): void {
    const now = this.clock.now();
    for (const connection of this.#connections) {
      if (connection.isStillReceiving()) {
        connection.handOver();
        continue;
      }
      const idleMs = connection.idleMs(now);
      if (idleMs < WATCH_INTERVAL_MS) continue;
      if (!connection.isBetweenRequests) connection.handOver();
      else if (idleMs >= this.#server.keepAliveTimeout) connection.destroy();
    }
  }
}
