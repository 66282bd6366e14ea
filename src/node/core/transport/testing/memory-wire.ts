// An in-memory network with an injected clock, for the simulator and for tests. It encodes and
// decodes every frame, so it accepts only what a real wire would.
//
// Streams behave like TCP: data arrives in order or not at all. A policy decides what happens to
// each piece: a delay, a stall (a partition that drops packets, which TCP retransmits until it
// times out) or a break (a partition that resets connections).

import { assert } from '../../../../lib/kernel/assert.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import {
  type OperateRequestInit,
  OperateResponse,
} from '../../../../lib/wire/gen/matrixkv/v1/operations_pb.ts';
import {
  ExchangeRequest,
  type ExchangeRequestInit,
  ExchangeResponse,
  InstallSnapshotRequest,
  type InstallSnapshotRequestInit,
  InstallSnapshotResponse,
} from '../../../../lib/wire/gen/matrixkv/v1/transport_pb.ts';
import { ENCODED_OPERATE_REQUEST } from '../../../../lib/wire/protobuf/operation-slices.ts';
import type { Link, LinkEvents } from '../../../../lib/wire/streams/link.ts';
import type { Acceptor, Wire } from '../wire-port.ts';
import type { DeliveryPolicy } from './memory-pipe.ts';
import type { MemoryStream, MemoryStreamOptions } from './memory-stream.ts';
import { openMemoryStream } from './memory-stream.ts';

export interface MemoryNetworkOptions {
  readonly clock: Clock;
  /** Default: everything arrives at once. */
  readonly policy?: DeliveryPolicy;
}

/** The maximum number of open streams. A simulation that needs more has a leak. */
const STREAMS_MAX = 100_000;

type StreamParts<Request, RequestFrame, Response, ResponseFrame> = Omit<
  MemoryStreamOptions<Request, RequestFrame, Response, ResponseFrame>,
  'clock' | 'policy' | 'onDone'
>;

export class MemoryNetwork {
  readonly #clock: Clock;
  readonly #policy: DeliveryPolicy;
  readonly #listening = new Map<string, MemoryWire>();
  readonly #streams = new Set<MemoryStream>();

  constructor(options: MemoryNetworkOptions) {
    this.#clock = options.clock;
    this.#policy = options.policy ?? (() => ({ type: 'deliver', delayMs: 0 }));
  }

  /** The wire of a process at this address. It becomes reachable once it listens. */
  wire(address: string): Wire {
    const wire: MemoryWire = new MemoryWire({
      address,
      listen: () => {
        if (this.#listening.has(address)) return false;
        this.#listening.set(address, wire);
        return true;
      },
      acceptorAt: (target) => this.#listening.get(target)?.acceptor,
      open: (parts) => this.#open(parts),
      onClose: () => {
        if (this.#listening.get(address) !== wire) return;
        this.#listening.delete(address);
        this.#breakStreams((stream) => stream.touches(address));
      },
    });
    return wire;
  }

  /** Returns a dialler for a client at this address. It accepts no streams, and `kill` ends it. */
  clientAt(
    from: string,
  ): (address: string, events: LinkEvents<OperateResponse>) => Link<OperateRequestInit> {
    return (address, events) =>
      this.#open({
        from,
        to: address,
        requests: ENCODED_OPERATE_REQUEST,
        responses: OperateResponse,
        events,
        accept: (link) => {
          // Nobody can read a message in memory, so the connection counts as encrypted.
          const socket = { remoteAddress: from, encrypted: true };
          return this.#listening
            .get(address)
            ?.acceptor?.onOperations(Object.assign(link, { socket }));
        },
      });
  }

  /** Kills the process at this address. It receives nothing more, and its peers' streams break. */
  kill(address: string): void {
    this.#listening.get(address)?.die();
    this.#listening.delete(address);
    for (const stream of this.#streams) if (stream.touches(address)) stream.kill(address);
  }

  /** Resets the connections between two addresses. */
  disconnect(a: string, b: string): void {
    this.#breakStreams((stream) => stream.touches(a) && stream.touches(b));
  }

  #breakStreams(isMeant: (stream: MemoryStream) => boolean): void {
    for (const stream of [...this.#streams].filter(isMeant)) stream.break('Connection was reset');
  }

  #open<Request, RequestFrame, Response, ResponseFrame>(
    parts: StreamParts<Request, RequestFrame, Response, ResponseFrame>,
  ): Link<Request> {
    assert(this.#streams.size < STREAMS_MAX, () => `${this.#streams.size} streams are open`);
    const { link, stream } = openMemoryStream({
      ...parts,
      clock: this.#clock,
      policy: this.#policy,
      onDone: () => this.#streams.delete(stream),
    });
    this.#streams.add(stream);
    return link;
  }
}

interface MemoryWireOptions {
  readonly address: string;
  /** False when another process listens here. */
  readonly listen: () => boolean;
  readonly acceptorAt: (address: string) => Acceptor | undefined;
  readonly open: <Request, RequestFrame, Response, ResponseFrame>(
    parts: StreamParts<Request, RequestFrame, Response, ResponseFrame>,
  ) => Link<Request>;
  readonly onClose: () => void;
}

class MemoryWire implements Wire {
  readonly #options: MemoryWireOptions;
  #acceptor: Acceptor | undefined;
  #isGone = false;

  constructor(options: MemoryWireOptions) {
    this.#options = options;
  }

  get acceptor(): Acceptor | undefined {
    return this.#acceptor;
  }

  async listen(address: string, acceptor: Acceptor): Promise<string> {
    if (this.#isGone) return address;
    if (address !== this.#options.address || !this.#options.listen()) {
      throw new MatrixError('UNAVAILABLE', `Cannot listen on ${address}: the address is in use`);
    }
    this.#acceptor = acceptor;
    return address;
  }

  openExchange(
    target: { readonly address: string },
    events: LinkEvents<ExchangeResponse>,
  ): Link<ExchangeRequestInit> {
    const { address: from, acceptorAt, open } = this.#options;
    if (this.#isGone) return deadLink;
    return open({
      from,
      to: target.address,
      requests: ExchangeRequest,
      responses: ExchangeResponse,
      events,
      accept: (link) => acceptorAt(target.address)?.onExchange(link),
    });
  }

  openSnapshot(
    target: { readonly address: string },
    events: LinkEvents<InstallSnapshotResponse>,
  ): Link<InstallSnapshotRequestInit> {
    const { address: from, acceptorAt, open } = this.#options;
    if (this.#isGone) return deadLink;
    return open({
      from,
      to: target.address,
      requests: InstallSnapshotRequest,
      responses: InstallSnapshotResponse,
      events,
      accept: (link) => acceptorAt(target.address)?.onSnapshot(link),
    });
  }

  async close(): Promise<void> {
    if (this.#isGone) return;
    this.die();
    this.#options.onClose();
  }

  /** Marks the process as dead, so that its further calls have no effect. */
  die(): void {
    this.#isGone = true;
    this.#acceptor = undefined;
  }
}

/** The no-op link that a dead process gets. */
const deadLink: Link<unknown> = {
  write: () => true,
  end: () => {},
  destroy: () => {},
  pause: () => {},
  resume: () => {},
};
