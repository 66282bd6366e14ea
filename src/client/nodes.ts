// The nodes that a client can ask: those it was told of at the start, and those that answers named
// since. Any of them takes any operation; the one that leads the key spares a hop. No call waits
// for a certain node to answer the dial: it may be down, silent, or have an address that only other
// nodes can reach. While nobody is connected, one after the other is dialled, and whoever greets
// first is asked.
//
// A connection that ignores a ping is replaced, but only after a new one to the same node works:
// then the fault is in the connection, as when a NAT has dropped it, and not in the node.

import { RangeList } from '../collections/range-list.ts';
import { compareBytes, isBehind, isEmptyRange, type KeyRange } from '../kernel/bytes.ts';
import type { Clock } from '../kernel/clock.ts';
import { MatrixError } from '../kernel/errors.ts';
import type { Place } from '../kernel/kv-types.ts';
import type { ClientLimits } from './limits.ts';
import { NodeStream } from './node-stream.ts';
import type { Dial } from './ports.ts';

export interface NodesOptions {
  readonly endpoints: readonly string[];
  readonly clock: Clock;
  readonly dial: Dial;
  readonly limits: ClientLimits;
}

interface Absence {
  readonly until: number;
  readonly failures: number;
  /** In the words of the connection. */
  readonly reason: string;
}

/** Of many nodes that are away so many are named. */
const NAMED_MAX = 4;

export class Nodes {
  readonly #options: NodesOptions;
  readonly #places: Places;
  readonly #streams = new Map<string, NodeStream>();
  /** At most one per address: a replacement that is being dialled, or the stream it replaced. */
  readonly #spares = new Map<string, NodeStream>();
  readonly #absences = new Map<string, Absence>();
  /**
   * In the order in which they are asked when nobody is known to lead: the first one that works
   * stays.
   */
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
   * Who should be asked about this key: its leader, or anybody who passes it on. Nobody twice in a
   * round. Undefined when none of those is connected: `change` tells when it is worth asking again.
   */
  choose(key: Uint8Array, tried: ReadonlySet<string>): NodeStream | undefined {
    const leader = this.#places.addressAt(key);
    if (leader !== undefined && !tried.has(leader)) {
      const stream = this.#streams.get(leader);
      if (stream?.isConnected === true) return stream;
      this.#prepare(leader);
    }
    // Whoever fell silent stands last, but may be the only one that is connected.
    this.#prepare(this.#addresses[0]);
    for (const address of this.#addresses) {
      const stream = this.#streams.get(address);
      if (stream?.isConnected === true && !tried.has(address)) return stream;
    }
    this.#dialNext();
    return undefined;
  }

  /** Resolves when a node has come or gone, or after this time: true when there is news. */
  change(timeoutMs: number): Promise<boolean> {
    return new Promise((resolve) => {
      const hear = (): void => {
        timer.cancel();
        resolve(true);
      };
      const timer = this.#options.clock.after(timeoutMs, () => {
        this.#waiting.delete(hear);
        resolve(false);
      });
      this.#waiting.add(hear);
    });
  }

  /** Each address was tried, and nobody has answered there since. */
  get areAllAway(): boolean {
    return this.#addresses.every((address) => this.#absences.has(address));
  }

  /** What is to be said then. */
  get absence(): string {
    const reasons = new Set([...this.#absences.values()].map(({ reason }) => reason));
    const named = this.#options.endpoints.slice(0, NAMED_MAX).join(', ');
    return `No node answers at ${named} (${[...reasons].slice(0, NAMED_MAX).join(', ')})`;
  }

  /** Why nobody is connected, in words. */
  get trouble(): string {
    return this.#lastLoss?.text ?? `No greeting from ${[...this.#streams.keys()][0]}`;
  }

  /** The node did not answer in time: others first, though its stream may still bring answers. */
  suspect(address: string): void {
    this.#places.forget(address);
    this.#putLast(address);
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

  close(): void {
    this.#isClosed = true;
    for (const spare of this.#spares.values()) spare.destroy();
    for (const stream of this.#streams.values()) stream.close();
  }

  /** Dials behind the scenes: the call at hand goes elsewhere. */
  #prepare(address: string | undefined): void {
    if (address === undefined || this.#streams.has(address) || this.#isAway(address)) return;
    this.#dial(address);
  }

  /**
   * One after the other, as a client needs few of many nodes; the next one at once when the last
   * one has refused, and soon when it is silent. Who is away has its turn when nobody else is left.
   */
  #dialNext(): void {
    const { clock, limits } = this.#options;
    const unused = this.#addresses.filter((address) => !this.#streams.has(address));
    const present = unused.find((address) => !this.#isAway(address));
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
    const { clock, dial, limits } = this.#options;
    const stream: NodeStream = new NodeStream({
      address,
      clock,
      dial,
      limits,
      clusterId: this.#clusterId,
      onGreeting: (clusterId) => this.#greeted(stream, clusterId),
      onPlaces: (places) => this.#learn(places),
      onClose: (error) => this.#lost(stream, error),
    });
    return stream;
  }

  #isAway(address: string): boolean {
    const absence = this.#absences.get(address);
    return absence !== undefined && absence.until > this.#options.clock.now();
  }

  #greeted(stream: NodeStream, clusterId: string): void {
    const { address } = stream;
    this.#clusterId = clusterId;
    this.#absences.delete(address);
    if (this.#spares.get(address) === stream) this.#replaceWith(stream);
    this.#tellChange();
  }

  #replaceWith(spare: NodeStream): void {
    const { address } = spare;
    const old = this.#streams.get(address);
    if (old?.isConnected === true && !old.isSilent) {
      spare.destroy();
      return;
    }
    this.#streams.set(address, spare);
    if (old === undefined) this.#spares.delete(address);
    else this.#spares.set(address, old);
    // It may only be slow: gRPC and older nodes report no progress.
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
    this.#tellChange();
  }

  #tellChange(): void {
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const hear of waiting) hear();
  }

  #putLast(address: string): void {
    if (!this.#addresses.includes(address)) return;
    this.#addresses = [...this.#addresses.filter((known) => known !== address), address];
  }
}

/**
 * Which node leads which keys, as far as nodes have said. Only advice: a wrong one costs a hop, and
 * the answer brings the right one. So the last word counts, whatever it replaces.
 */
class Places {
  readonly #placesMax: number;
  readonly #places = new RangeList<Place>();

  constructor(options: { readonly placesMax: number }) {
    this.#placesMax = options.placesMax;
  }

  addressAt(key: Uint8Array): string | undefined {
    return this.#places.at(key)?.address;
  }

  learn({ start, end, address }: Place): void {
    // Bounds are views of the message that they came in, and are kept for long.
    const place = { start: start.slice(), end: end.slice(), address };
    if (isEmptyRange(place) || address === '' || this.#places.size >= this.#placesMax) return;
    const known = this.#places.overlapping(place);
    this.#places.replace(place, [
      ...leftOf(known[0], place),
      place,
      ...rightOf(known.at(-1), place),
    ]);
  }

  /** Nobody answers there: whoever is asked instead will tell the new place. */
  forget(address: string): void {
    this.#places.removeAll((place) => place.address === address);
  }
}

function leftOf(place: Place | undefined, { start }: KeyRange): Place[] {
  if (place === undefined || compareBytes(place.start, start) >= 0) return [];
  return [{ ...place, end: start }];
}

function rightOf(place: Place | undefined, { end }: KeyRange): Place[] {
  if (place === undefined || end.length === 0 || !isBehind(place.end, end)) return [];
  return [{ ...place, start: end }];
}
