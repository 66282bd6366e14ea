// The harness for the transport suites: it starts nodes on any wire, records what they receive, and
// waits for conditions. No test asserts a duration. A wait times out only after far longer than a
// working transport needs.

import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { SystemClock } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { Observer } from '../../../../lib/kernel/observer.ts';
import { NOOP_OBSERVER } from '../../../../lib/kernel/observer.ts';
import { SeededRandom } from '../../../../lib/kernel/random.ts';
import type {
  PeerRequestInit,
  PeerResponse,
} from '../../../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import { NOOP_EVENTS } from '../../../../lib/wire/streams/link.ts';
import type { Entry } from '../../raft/messages.ts';
import type { TransportLimits } from '../limits.ts';
import { NodeTransport } from '../node-transport.ts';
import type { CallOptions, Envelope, TransportHandlers } from '../transport.ts';
import type { Lane, Wire } from '../wire-port.ts';

/** The interface that each kind of wire implements for the suites. */
export interface Ground {
  /** An address that is free. */
  address(): Promise<string>;
  /** The wire of a new process at this address. */
  wire(address: string): Wire;
  /** Kills the process at this address without a shutdown, like SIGKILL. */
  kill(address: string, wire: Wire): Promise<void>;
}

const PATIENCE_MS = 60_000;
export const CLOCK = new SystemClock();

/** Waits until the condition holds. */
export async function until(what: string, holds: () => boolean): Promise<void> {
  const end = CLOCK.now() + PATIENCE_MS;
  while (!holds()) {
    assert.ok(CLOCK.now() < end, `Waited in vain until ${what}`);
    await pause(1);
  }
}

export interface NodeOptions {
  readonly address?: string;
  readonly clusterId?: string;
  readonly storeId?: number;
  readonly incarnation?: number;
  /** The incarnations of earlier starts. */
  readonly earlier?: readonly number[];
  /** The names of Prophet's members. By default, the same on all nodes. */
  readonly prophetMembers?: readonly string[];
  readonly limits?: Partial<TransportLimits>;
  readonly handlers?: Partial<TransportHandlers>;
}

export interface Sender {
  readonly storeId: number;
  readonly address: string;
}

export interface TestNode {
  readonly address: string;
  readonly transport: NodeTransport;
  readonly received: { readonly envelope: Envelope; readonly from: Sender }[];
  readonly unreachable: string[];
  readonly warnings: string[];
  /** Frames written on streams that this node opened, hellos included. */
  readonly frames: { readonly lane: Lane; readonly envelopes: number; readonly calls: number }[];
  /** The lanes of the streams that this node closed gracefully. */
  readonly ended: Lane[];
  counted(name: string, label?: string): number;
  kill(): Promise<void>;
}

export type Start = (options?: NodeOptions) => Promise<TestNode>;

export async function startNode(ground: Ground, options: NodeOptions): Promise<TestNode> {
  const address = options.address ?? (await ground.address());
  const wire = ground.wire(address);
  const frames: TestNode['frames'] = [];
  const ended: Lane[] = [];
  const counts = new Map<string, number>();
  const warnings: string[] = [];
  const observer = recordingObserver(counts, warnings);
  const transport = new NodeTransport({
    wire: recordingWire(wire, { frames, ended }),
    clock: CLOCK,
    random: new SeededRandom(1),
    observer,
    clusterId: options.clusterId ?? 'test',
    listenAddress: address,
    address,
    prophetMembers: (options.prophetMembers ?? []).map((name) => ({ name, address: name })),
    ...(options.limits === undefined ? {} : { limits: options.limits }),
  });
  const node: TestNode = {
    address,
    transport,
    received: [],
    unreachable: [],
    warnings,
    frames,
    ended,
    counted: (name, label = '') => counts.get(`${name} ${label}`) ?? 0,
    kill: () => ground.kill(address, wire),
  };
  if (options.storeId !== undefined) {
    const { storeId, incarnation = 1, earlier = [] } = options;
    transport.identify({ storeId, incarnation, earlier });
  }
  await transport.start(handlersOf({ node, ...options.handlers }));
  return node;
}

function handlersOf(
  options: { readonly node?: TestNode } & Partial<TransportHandlers>,
): TransportHandlers {
  const { node, ...handlers } = options;
  return {
    onEnvelope: (envelope, from) => node?.received.push({ envelope, from }),
    onCall: () => Promise.resolve(ok(1)),
    onSnapshot: () => Promise.resolve(),
    onClient: () => NOOP_EVENTS,
    onUnreachable: (address) => node?.unreachable.push(address),
    onLeftBehind: () => {},
    ...handlers,
  };
}

function recordingObserver(counts: Map<string, number>, warnings: string[]): Observer {
  return {
    log: { ...NOOP_OBSERVER.log, warn: (_fields, message) => warnings.push(message) },
    metrics: {
      ...NOOP_OBSERVER.metrics,
      count: (name, by = 1, labels = {}) => {
        const key = `${name} ${Object.values(labels).join(',')}`;
        counts.set(key, (counts.get(key) ?? 0) + by);
      },
    },
  };
}

function recordingWire(wire: Wire, { frames, ended }: Pick<TestNode, 'frames' | 'ended'>): Wire {
  return {
    listen: (address, acceptor) => wire.listen(address, acceptor),
    openSnapshot: (target, events) => wire.openSnapshot(target, events),
    openExchange: (target, events) => {
      const link = wire.openExchange(target, events);
      return {
        write: (frame) => {
          const { envelopes = [], calls = [] } = frame;
          frames.push({ lane: target.lane, envelopes: envelopes.length, calls: calls.length });
          return link.write(frame);
        },
        end: () => {
          ended.push(target.lane);
          link.end();
        },
        destroy: (error) => link.destroy(error),
        pause: () => link.pause(),
        resume: () => link.resume(),
      };
    },
    close: () => wire.close(),
  };
}

export function heartbeat(shardId: number): Envelope {
  const message = { type: 'heartbeat', from: 10, to: 20, term: 3, commit: 5, readSequence: 0 };
  return { ...addressed(shardId), message: { ...message, type: 'heartbeat' } };
}

export function append(shardId: number, bytes: number): Envelope {
  const data = new Uint8Array(bytes).fill(7);
  const entries: Entry[] = [{ term: 3, index: 6, kind: 'normal', data }];
  const previous = { term: 2, index: 5 };
  return {
    ...addressed(shardId),
    message: { type: 'append', from: 10, to: 20, term: 3, previous, entries, commit: 5 },
  };
}

function addressed(shardId: number): Omit<Envelope, 'message'> {
  return {
    shardId,
    toStoreId: 0,
    from: { replicaId: 10, storeId: 1, role: 'voter' },
    to: { replicaId: 20, storeId: 2, role: 'voter' },
    shard: {
      start: Uint8Array.of(1),
      end: new Uint8Array(0),
      epoch: { generation: 1, confVersion: 2 },
    },
  };
}

export function soon(ms = PATIENCE_MS): CallOptions {
  return { toStoreId: 0, deadline: CLOCK.now() + ms };
}

export function ok(first: number): PeerResponse {
  return { response: { case: 'allocateIds', value: { first } } };
}

export function clusterRequest(): PeerRequestInit {
  return { request: { case: 'cluster', value: {} } };
}

export function shardRequest(): PeerRequestInit {
  return { request: { case: 'shard', value: { shardId: 1 } } };
}

export function routesRequest(): PeerRequestInit {
  return { request: { case: 'routes', value: {} } };
}

export function hasCode(code: string, outcome: string): (error: unknown) => true {
  return (error) => {
    assert.ok(error instanceof MatrixError, String(error));
    assert.deepEqual({ code: error.code, outcome: error.outcome }, { code, outcome }, error.text);
    return true;
  };
}

export function isUnavailable(error: unknown): boolean {
  return error instanceof MatrixError && error.code === 'UNAVAILABLE';
}
