// The nodes that a client can use: the configured endpoints, and the nodes discovered from
// responses. Any node accepts any operation, but the key's leader saves a hop. No call waits for a
// particular dial, because that node may be down or unresponsive, or only other nodes can reach its
// address. While no node is connected, the client dials one after another and uses the first that
// completes the handshake.
//
// A connection that ignores a ping is replaced, but only after a new one to the same node works:
// then the fault is in the connection, for example because a NAT dropped it, and not in the node.

import type { Clock } from '../lib/kernel/clock.ts';
import { MatrixError } from '../lib/kernel/errors.ts';
import type { Place } from '../lib/kernel/place.ts';
import type { CredentialCache } from './credentials.ts';
import type { ClientLimits } from './limits.ts';
import { NodeStream } from './node-stream.ts';
import { Places } from './places.ts';
import type { Dial } from './ports.ts';

export interface NodesOptions {
  readonly endpoints: readonly string[];
  readonly clock: Clock;
  readonly dial: Dial;
  readonly limits: ClientLimits;
  readonly credentials?: CredentialCache | undefined;
}

interface Absence {
  readonly until: number;
  readonly failures: number;
  readonly reason: string;
}

/** The maximum number of unreachable nodes that an error message lists. */
const NAMED_MAX = 4;

export class Nodes {
  readonly #options: NodesOptions;
  readonly #places: Places;
  readonly #streams = new Map<string, NodeStream>();
  /** At most one per address: a replacement that is being dialed, or the stream it replaced. */
  readonly #spares = new Map<string, NodeStream>();
  readonly #absences = new Map<string, Absence>();
  /** The order in which nodes are tried when the leader is unknown. A working node stays first. */
  #addresses: string[];
  #dialledAt = Number.NEGATIVE_INFINITY;
  #lastLoss: MatrixError | undefined;
  readonly #waiting = new Set<() => void>();
  #clusterId = '';
  #isClosed = false;

  constructor(options: NodesOptions) {
    this.#options = options;
    this.#places = new Places({ placesMax: options.limits.places });
    this.#addresses = [...new Set(options.endpoints)];
  }

  /**
   * Chooses the node for this key: its leader, or else any node that can forward the call. Skips
   * the nodes in `tried`. Returns undefined if no candidate is connected; `change` signals when to
   * try again.
   */
  choose(key: Uint8Array, tried: ReadonlySet<string>): NodeStream | undefined {
    const leader = this.#places.addressAt(key);
    if (leader !== undefined && !tried.has(leader)) {
      const stream = this.#streams.get(leader);
      if (stream?.isConnected === true) return stream;
      this.#prepare(leader);
    }
    // A node that timed out is last in the order, but may be the only connected one.
    this.#prepare(this.#addresses[0]);
    for (const address of this.#addresses) {
      const stream = this.#streams.get(address);
      if (stream?.isConnected === true && !tried.has(address)) return stream;
    }
    this.#dialNext();
    return undefined;
  }

  /**
   * Resolves with true when a node connects or disconnects, or with false after the timeout or an
   * abort.
   */
  change(timeoutMs: number, signal?: AbortSignal): Promise<boolean> {
    return new Promise((resolve) => {
      const end = (hasNews: boolean): void => {
        timer.cancel();
        this.#waiting.delete(wake);
        signal?.removeEventListener('abort', giveUp);
        resolve(hasNews);
      };
      const wake = (): void => end(true);
      const giveUp = (): void => end(false);
      const timer = this.#options.clock.after(timeoutMs, giveUp);
      this.#waiting.add(wake);
      signal?.addEventListener('abort', giveUp);
    });
  }

  /** Whether every address has failed and none has responded since. */
  get areAllUnreachable(): boolean {
    return this.#addresses.every((address) => this.#absences.has(address));
  }

  /** The error message for the case that all nodes are unreachable. */
  get unreachableMessage(): string {
    const reasons = new Set([...this.#absences.values()].map(({ reason }) => reason));
    const named = this.#options.endpoints.slice(0, NAMED_MAX).join(', ');
    return `No node is reachable at ${named} (${[...reasons].slice(0, NAMED_MAX).join(', ')})`;
  }

  /** Why no node is connected. */
  get failureReason(): string {
    const last = this.#lastLoss?.text;
    if (last === undefined) return `No handshake from ${[...this.#streams.keys()][0]}`;
    // A node that is merely down must not hide that another one's certificate was rejected.
    const reasons = new Set([...this.#absences.values()].map(({ reason }) => reason));
    const others = [...reasons].filter((reason) => !last.endsWith(reason)).slice(0, NAMED_MAX);
    return others.length === 0 ? last : `${last} (other nodes: ${others.join(', ')})`;
  }

  /** Moves a failed node to the end of the order. If it only timed out, it may still respond. */
  suspect(address: string): void {
    this.#places.forget(address);
    if (!this.#addresses.includes(address)) return;
    this.#addresses = [...this.#addresses.filter((known) => known !== address), address];
  }

  /** Checks all connections, because a NAT that dropped one has probably dropped the others. */
  checkConnections(): void {
    for (const [address, stream] of this.#streams) {
      stream.ping(() => {
        if (!this.#isClosed && !this.#spares.has(address))
          this.#spares.set(address, this.#open(address));
      });
    }
  }

  /** Dials the node again, because only a new connection can present a certificate again. */
  reconnect(stream: NodeStream): void {
    if (this.#isClosed || this.#streams.get(stream.address) !== stream) return;
    this.#dial(stream.address);
    stream.drain();
  }

  close(): void {
    this.#isClosed = true;
    for (const spare of this.#spares.values()) spare.destroy();
    for (const stream of this.#streams.values()) stream.close();
  }

  /** Dials in the background, while the current call goes to another node. */
  #prepare(address: string | undefined): void {
    if (address === undefined || this.#streams.has(address) || this.#isInBackoff(address)) return;
    this.#dial(address);
  }

  /**
   * Dials one node at a time, because a client needs only a few of them. The next is dialed
   * immediately if the previous dial failed, and after a short delay if it hangs. A node in backoff
   * is dialed only when no other is left.
   */
  #dialNext(): void {
    const { clock, limits } = this.#options;
    const unused = this.#addresses.filter((address) => !this.#streams.has(address));
    const present = unused.find((address) => !this.#isInBackoff(address));
    const next = present ?? unused[0];
    const isDialling = [...this.#streams.values()].some((stream) => !stream.isConnected);
    const isSlow = clock.now() - this.#dialledAt >= limits.dialDelayMs;
    const isTime = present === undefined ? isSlow && !isDialling : isSlow || !isDialling;
    if (next !== undefined && isTime) this.#dial(next);
  }

  #dial(address: string): void {
    this.#dialledAt = this.#options.clock.now();
    this.#streams.set(address, this.#open(address));
  }

  #open(address: string): NodeStream {
    const stream: NodeStream = new NodeStream({
      ...this.#options,
      address,
      clusterId: this.#clusterId,
      onHandshake: (clusterId) => this.#onHandshake(stream, clusterId),
      onPlaces: (places) => this.#learn(places),
      onClose: (error) => this.#lost(stream, error),
    });
    return stream;
  }

  #isInBackoff(address: string): boolean {
    const absence = this.#absences.get(address);
    return absence !== undefined && absence.until > this.#options.clock.now();
  }

  #onHandshake(stream: NodeStream, clusterId: string): void {
    const { address } = stream;
    this.#clusterId = clusterId;
    this.#absences.delete(address);
    if (this.#spares.get(address) === stream) this.#replaceWith(stream);
    this.#notifyChange();
  }

  #replaceWith(spare: NodeStream): void {
    const { address } = spare;
    const old = this.#streams.get(address);
    if (old?.isConnected === true && !old.isUnresponsive) {
      spare.destroy();
      return;
    }
    this.#streams.set(address, spare);
    if (old === undefined) this.#spares.delete(address);
    else this.#spares.set(address, old);
    // Drain the old stream, because it may only be slow: gRPC reports no progress.
    old?.drain();
  }

  #learn(places: readonly Place[]): void {
    const { nodes } = this.#options.limits;
    for (const place of places) {
      this.#places.learn(place);
      const { address } = place;
      const isNew = address !== '' && !this.#addresses.includes(address);
      if (isNew && this.#addresses.length < nodes) this.#addresses.push(address);
    }
  }

  #lost(stream: NodeStream, error: MatrixError): void {
    const { address } = stream;
    if (this.#spares.get(address) === stream) {
      this.#spares.delete(address);
      return;
    }
    // Ignore a stream that `reconnect` has already replaced.
    if (this.#streams.get(address) !== stream) return;
    this.#streams.delete(address);
    this.#lastLoss = error;
    if (this.#isClosed) return;
    this.suspect(address);
    const { clock, limits } = this.#options;
    const failures = (this.#absences.get(address)?.failures ?? 0) + 1;
    const { redialBackoffMs, redialBackoffMsMax } = limits;
    const delayMs = Math.min(redialBackoffMsMax, redialBackoffMs * 2 ** Math.min(failures - 1, 20));
    const reason = error.cause instanceof MatrixError ? error.cause.text : error.text;
    this.#absences.set(address, { until: clock.now() + delayMs, failures, reason });
    this.#notifyChange();
  }

  #notifyChange(): void {
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const wake of waiting) wake();
  }
}
