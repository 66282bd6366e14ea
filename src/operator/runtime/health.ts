// The operator's liveness and readiness checks, and the HTTP server for probes and metrics. An
// operator whose watches have died looks healthy but does nothing, so liveness depends on recent
// activity in each informer cache.

import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type Clock, every, type Timer } from '../../lib/kernel/clock.ts';
import type { Observer } from '../../lib/kernel/observer.ts';
import type { Kind } from '../kube/kube-client.ts';

export interface HealthOptions {
  readonly clock: Clock;
  readonly observer: Observer;
  readonly caches: readonly {
    readonly kind: Kind;
    readonly isSynced: boolean;
    readonly isForbidden: boolean;
    readonly lastActivityAt: number;
  }[];
  readonly lease: { readonly isLost: boolean };
}

const STALE_MS = 120_000;
const TICK_MS = 1_000;
const DELAY_MS_MAX = 5_000;

export class Health {
  readonly #options: HealthOptions;
  readonly #ticks: Timer;
  #tickedAt: number;
  /** The event loop delay at the last tick. */
  #delayMs = 0;

  constructor(options: HealthOptions) {
    const { clock } = options;
    this.#options = options;
    this.#tickedAt = clock.now();
    this.#ticks = every(clock, TICK_MS, () => {
      this.#delayMs = clock.now() - this.#tickedAt - TICK_MS;
      this.#tickedAt = clock.now();
    });
  }

  /** Returns false if the process should be restarted. */
  isLive(): boolean {
    const { caches, clock, lease } = this.#options;
    const stale = caches.filter(({ lastActivityAt }) => clock.now() - lastActivityAt >= STALE_MS);
    const failures = stale.map(({ kind }) => `the informer cache for ${kind.plural} is stale`);
    if (this.#delayMs > DELAY_MS_MAX) failures.push(`the event loop delay is ${this.#delayMs} ms`);
    // Losing the Lease exits the process. This check covers an exit that hangs.
    if (lease.isLost) failures.push('the leader Lease was lost');
    return this.#check('live', failures);
  }

  /** Ready once the informer caches have synced. This includes the standby. */
  isReady(): boolean {
    const unseen = this.#options.caches.filter(
      ({ isSynced, isForbidden }) => !isSynced && !isForbidden,
    );
    return this.#check(
      'ready',
      unseen.map(({ kind }) => `the informer cache for ${kind.plural} has not synced`),
    );
  }

  close(): void {
    this.#ticks.cancel();
  }

  #check(what: string, failures: readonly string[]): boolean {
    if (failures.length === 0) return true;
    this.#options.observer.log.warn({ troubles: failures }, `The operator is not ${what}`);
    return false;
  }
}

export interface HealthServerOptions {
  readonly host: string;
  /** 0 selects a free port. */
  readonly port: number;
  readonly isLive: () => boolean;
  readonly isReady: () => boolean;
  readonly metricsText: () => Promise<string>;
}

export interface HealthServer {
  readonly port: number;
  close(): Promise<void>;
}

const CONNECTIONS_MAX = 100;
const REQUEST_TIMEOUT_MS = 5_000;

export async function startHealthServer(options: HealthServerOptions): Promise<HealthServer> {
  const server = createServer({ requestTimeout: REQUEST_TIMEOUT_MS }, (request, response) => {
    const path = request.url?.replace(/\?.*/, '');
    if (request.method !== 'GET') {
      send(response, 405, 'Method not allowed: use GET');
    } else if (path === '/livez' || path === '/readyz') {
      const isOk = path === '/livez' ? options.isLive() : options.isReady();
      send(response, isOk ? 200 : 503, isOk ? 'ok' : 'Check failed: see the operator log');
    } else if (path === '/metrics') {
      options.metricsText().then(
        (text) => send(response, 200, text),
        () => send(response, 500, 'Cannot collect the metrics'),
      );
    } else {
      send(response, 404, 'Not found: use /livez, /readyz or /metrics');
    }
  });
  server.maxConnections = CONNECTIONS_MAX;
  await new Promise<void>((resolve, reject) => {
    server.on('error', reject);
    // Without a host, Node.js listens on `::`, or on `0.0.0.0` if the kernel has no IPv6.
    server.listen(options.port, options.host === '::' ? undefined : options.host, resolve);
  });
  return {
    // A TCP server's address is always an AddressInfo.
    port: (server.address() as AddressInfo).port,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

function send(response: ServerResponse, status: number, text: string): void {
  response.writeHead(status, {
    'content-type': 'text/plain; version=0.0.4; charset=utf-8',
    'cache-control': 'no-store',
  });
  response.end(text.endsWith('\n') ? text : `${text}\n`);
}
