// A cluster of complete nodes from `build`, running in simulated time on in-memory engines and an
// in-memory network. It is the fixture for integration tests of Prophet, stores and APIs.

import { Client, type ClientOptions } from '../../../src/client/client.ts';
import type { ClientLimits } from '../../../src/client/limits.ts';
import type { Dial } from '../../../src/client/ports.ts';
import type { Store } from '../../../src/lib/api/admin/cluster.ts';
import type { DiskLevel } from '../../../src/lib/kernel/cluster/disk-level.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { NOOP_OBSERVER, type Observer } from '../../../src/lib/kernel/observer.ts';
import { fork, SeededRandom } from '../../../src/lib/kernel/random.ts';
import { MemoryState } from '../../../src/node/core/storage/testing/memory-engine.ts';
import { NodeTransport } from '../../../src/node/core/transport/node-transport.ts';
import { MemoryNetwork } from '../../../src/node/core/transport/testing/memory-wire.ts';
import type { Wire } from '../../../src/node/core/transport/wire-port.ts';
import type { ClusterView } from '../../../src/node/features/admin/admin-service.ts';
import type { CpuTimes } from '../../../src/node/features/load/cpu-state.ts';
import type { Ballast } from '../../../src/node/integrity/disk/disk-watch.ts';
import { build, type Node } from '../../../src/node/wiring/node.ts';
import type { NodeConfig } from '../../../src/node/wiring/node-config.ts';
import { processWire } from '../../sim/world/process-wire.ts';
import { Scheduler } from '../../sim/world/scheduler.ts';
import { SimulatedClock } from '../../sim/world/simulated-clock.ts';
import { FaultyDisk, type WriteFate } from '../replication/faulty-disk.ts';

const CAPACITY_BYTES = 400 * 2 ** 20;
/** The number of Prophet members and of replicas per shard, if there are enough nodes. */
const REPLICAS = 3;
const NETWORK_MS = 0.2;
const CUT_RETRY_MS = 20;

export interface TestMember {
  readonly name: string;
  readonly node: Node;
  readonly clock: SimulatedClock;
  readonly transport: NodeTransport;
  readonly disk: FaultyDisk;
  /** The contents of the disk. */
  readonly state: MemoryState;
  /** The disk usage in percent, excluding the ballast. */
  usedPercent: number;
  ballastPercent: number;
}

const NO_CPU: CpuTimes = { activeMs: 0, threadMs: 0, processMs: 0, hostIdleMs: 0, cores: 1 };

export interface NodeClusterOptions {
  /** A node's CPU times after this many milliseconds. They default to 0, on one core. */
  readonly cpuOf?: (name: string, nowMs: number) => Partial<CpuTimes>;
  /** The size of the ballast, as a percentage of each disk. */
  readonly ballastPercent?: number;
  readonly storeDownAfterMs?: number;
  readonly shardCapacityBytes?: number;
  /** The initial usage of each disk. */
  readonly usedPercent?: number;
  readonly observer?: Observer;
  /** Wraps the wire between each node and the network. */
  readonly wireOf?: (wire: Wire, name: string) => Wire;
  /** Frames pass through the node's clock, so that a pause or a long turn delays them too. */
  readonly isPausable?: boolean;
  /** Clusters with the same seed have the same instance id. */
  readonly seed?: number;
  /** Overrides the usual settings at each start of a node. */
  readonly configOf?: (name: string) => Partial<NodeConfig>;
}

export class NodeCluster {
  readonly scheduler = new Scheduler();
  readonly members = new Map<string, TestMember>();
  readonly failures: unknown[] = [];
  /** Decides the outcome of a node's n-th write since it started. */
  fate: (write: { readonly name: string; readonly number: number }) => WriteFate = () => 'done';
  /** Returns the error with which a read of a node's disk fails, if any. */
  readFailure: (name: string) => Error | undefined = () => undefined;
  /** Selects the paths on which traffic silently stalls. */
  isCut: (path: { readonly from: string; readonly to: string }) => boolean = () => false;
  /** The shards whose Raft messages are lost, so that they have no quorum. */
  readonly cutShards = new Set<number>();
  readonly #names: readonly string[];
  readonly #options: NodeClusterOptions;
  readonly #random: SeededRandom;
  readonly #network: MemoryNetwork;

  private constructor(nodes: number, options: NodeClusterOptions) {
    this.#names = Array.from({ length: nodes }, (_, index) => `n${index + 1}`);
    this.#options = options;
    this.#random = new SeededRandom(options.seed ?? 1);
    this.#network = new MemoryNetwork({
      clock: new SimulatedClock({ scheduler: this.scheduler }),
      policy: (path) =>
        this.isCut(path)
          ? { type: 'stall', retryMs: CUT_RETRY_MS }
          : { type: 'deliver', delayMs: NETWORK_MS },
    });
  }

  /** Starts nodes without waiting for readiness. The first ones are Prophet's members. */
  static async open(nodes: number, options: NodeClusterOptions = {}): Promise<NodeCluster> {
    const cluster = new NodeCluster(nodes, options);
    await cluster.settle(Promise.all(cluster.#names.map((name) => cluster.#add(name))));
    return cluster;
  }

  static async start(nodes: number, options: NodeClusterOptions = {}): Promise<NodeCluster> {
    const cluster = await NodeCluster.open(nodes, options);
    await cluster.untilReady();
    return cluster;
  }

  /** Returns a wire for a peer that is not one of the nodes. */
  strangerAt(address: string): Wire {
    return this.#network.wire(address);
  }

  /** Creates a client with its own address and these endpoints. */
  client(
    address: string,
    endpoints: readonly string[],
    limits: Partial<ClientLimits> = {},
    options: Omit<ClientOptions, 'endpoints'> = {},
  ): Client {
    const clock = new SimulatedClock({ scheduler: this.scheduler });
    const random = fork(this.#random);
    const dial = this.#network.clientAt(address);
    return new Client({ clock, random, dial }, { endpoints, ...options }, limits);
  }

  /** Returns the dial function for a client at this address. */
  dialFrom(address: string): Dial {
    return this.#network.clientAt(address);
  }

  /** Resets the connections between two addresses. */
  disconnect(a: string, b: string): void {
    this.#network.disconnect(a, b);
  }

  untilReady(): Promise<void> {
    const isReady = ({ node }: TestMember): boolean => node.admin.health().isReady;
    return this.until(() => [...this.members.values()].every(isReady), 'all nodes are ready');
  }

  member(name: string): TestMember {
    const member = this.members.get(name);
    if (member === undefined) throw new Error(`There is no node ${name}`);
    return member;
  }

  /** Puts or deletes a key through this node. Returns `done` or the error code. */
  async write(name: string, key: string, value?: string): Promise<string> {
    const { node, clock } = this.member(name);
    const context = { deadline: clock.now() + 5000 };
    const request = { key: Buffer.from(key) };
    const written =
      value === undefined
        ? node.kv.delete(request, context)
        : node.kv.put({ ...request, value: Buffer.from(value) }, context);
    return this.settle(endOf(written));
  }

  async read(name: string, key: string): Promise<string | undefined> {
    const { node, clock } = this.member(name);
    const result = node.kv.get(Buffer.from(key), { deadline: clock.now() + 5000 });
    const found = await this.settle(result);
    return found.found ? Buffer.from(found.value).toString() : undefined;
  }

  /** Flips a bit in the record under `key` on this node's disk. */
  flip(name: string, key: Uint8Array): void {
    const { state, disk } = this.member(name);
    const record = disk.engine.get(key);
    if (record === undefined) throw new Error(`There is no such record on ${name}`);
    state.decay(key, record.with(-1, (record.at(-1) ?? 0) ^ 1));
  }

  /** Reads Prophet's view of the cluster through this node. */
  view(name: string): Promise<ClusterView> {
    const { node, clock } = this.member(name);
    return this.settle(node.admin.cluster({ deadline: clock.now() + 5000 }));
  }

  /** Reads Prophet's view of all stores through this node. */
  stores(name: string): Promise<readonly Store[]> {
    const { node, clock } = this.member(name);
    return this.settle(node.admin.stores({ deadline: clock.now() + 5000 }));
  }

  async diskLevels(name: string): Promise<readonly DiskLevel[]> {
    return (await this.stores(name)).map(({ diskLevel }) => diskLevel);
  }

  /** Returns the node that reports itself as the leader of the only shard. */
  async leader(): Promise<TestMember> {
    for (let round = 0; round < 1000; round += 1) {
      for (const member of this.members.values()) {
        const { node, clock } = member;
        const shards = node.admin.shards({ isLocal: true }, { deadline: clock.now() + 1000 });
        const [shard] = await this.settle(shards);
        if (shard?.leaderStoreId === node.admin.storeId) return member;
      }
      await this.run(50);
    }
    throw new Error('Nobody leads the shard');
  }

  async until(condition: () => boolean, what: string): Promise<void> {
    const untilMs = this.scheduler.now() + 60_000;
    const isReached = await this.scheduler.run({ untilMs, until: condition });
    if (this.failures.length > 0) throw this.failures[0];
    if (!isReached) throw new Error(`Not within a minute: ${what}`);
  }

  run(ms: number): Promise<boolean> {
    return this.scheduler.run({ untilMs: this.scheduler.now() + ms });
  }

  async settle<Value>(promise: Promise<Value>): Promise<Value> {
    let isSettled = false;
    const end = (): void => {
      isSettled = true;
    };
    promise.then(end, end);
    await this.until(() => isSettled, 'a promise is settled');
    return promise;
  }

  /** Shuts a node down gracefully and restarts it on the same disk, with empty caches. */
  async restart(name: string): Promise<TestMember> {
    const { node, state } = this.member(name);
    await this.settle(node.stop());
    await this.settle(this.#add(name, state));
    await this.untilReady();
    return this.member(name);
  }

  /**
   * Kills a node and restarts it on `state`, by default its own disk. Rejects if the start fails.
   */
  async killAndRestart(name: string, state = this.member(name).state): Promise<void> {
    this.#network.kill(name);
    await this.settle(this.#add(name, state));
  }

  /** Closes the connections of a node without a graceful shutdown, like SIGKILL. */
  kill(name: string): void {
    this.#network.kill(name);
    this.members.delete(name);
  }

  async #add(name: string, state = new MemoryState()): Promise<void> {
    const clock = new SimulatedClock({ scheduler: this.scheduler });
    const random = fork(this.#random);
    const observer = this.#options.observer ?? NOOP_OBSERVER;
    const disk = new FaultyDisk({
      state,
      clock,
      fate: (number) => this.fate({ name, number }),
      readFailure: () => this.readFailure(name),
      onCrash: () => {},
    });
    const space = { usedPercent: this.#options.usedPercent ?? 10, ballastPercent: 0 };
    const prophets = this.#names.slice(0, REPLICAS);
    const direct = this.#network.wire(name);
    const network = this.#options.isPausable === true ? processWire(direct, clock) : direct;
    const wire = this.#options.wireOf?.(network, name) ?? network;
    const overrides = this.#options.configOf?.(name);
    const transport = new NodeTransport({
      supportedVersion: overrides?.supportedVersion,
      wire,
      clock,
      random,
      observer,
      clusterId: 'test',
      listenAddress: name,
      address: name,
    });
    const send = transport.send.bind(transport);
    transport.send = (address, envelope) => {
      if (!this.cutShards.has(envelope.shardId)) send(address, envelope);
    };
    const node = await build(
      {
        clock,
        random,
        observer,
        engine: disk.engine,
        transport,
        diskSpace: async () => {
          const used = Math.min(100, space.usedPercent + space.ballastPercent);
          return {
            capacityBytes: CAPACITY_BYTES,
            freeBytes: ((100 - used) * CAPACITY_BYTES) / 100,
          };
        },
        ballast: ballastOn(space),
        cpuTimes: () => ({ ...NO_CPU, ...this.#options.cpuOf?.(name, clock.now()) }),
        onFatal: (error) => this.failures.push(error),
      },
      {
        name,
        clusterId: 'test',
        advertise: name,
        httpAdvertise: name,
        roles: { isProphet: prophets.includes(name), isData: true },
        prophetMembers: prophets.map((member) => ({ name: member, address: member })),
        maxReplicas: prophets.length,
        bootstrapExpect: prophets.length,
        shardCapacityBytes: this.#options.shardCapacityBytes ?? 2 ** 20,
        ballastBytes: ((this.#options.ballastPercent ?? 0) * CAPACITY_BYTES) / 100,
        storeDownAfterMs: this.#options.storeDownAfterMs ?? 300_000,
        hashCheckIntervalMs: 0,
        prepareAfterMs: 10_000,
        labels: {},
        requestsMax: 1000,
        valueBytesMax: 2 ** 20,
        version: 'test',
        ...overrides,
      },
    );
    this.members.set(name, Object.assign(space, { name, node, clock, transport, disk, state }));
    await node.start();
  }
}

function endOf(promise: Promise<unknown>): Promise<string> {
  return promise.then(
    () => 'done',
    (error: unknown) => (error instanceof MatrixError ? error.code : String(error)),
  );
}

function ballastOn(space: { ballastPercent: number }): Ballast {
  return {
    size: async () => (space.ballastPercent * CAPACITY_BYTES) / 100,
    grow: async (bytes) => {
      space.ballastPercent += (bytes * 100) / CAPACITY_BYTES;
    },
    release: async () => {
      space.ballastPercent = 0;
    },
  };
}
