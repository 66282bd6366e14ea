// One machine: a persistent disk and a succession of processes. A crash kills the process at any
// point, and a start builds a new node from the contents of the disk.

import type { PolicyService } from '../../../src/lib/auth/policy-service.ts';
import type { Metrics } from '../../../src/lib/kernel/observer.ts';
import { between, fork, type Random } from '../../../src/lib/kernel/random.ts';
import type { Engine, WriteOperation } from '../../../src/node/core/storage/engine.ts';
import type { MemoryNetwork } from '../../../src/node/core/transport/testing/memory-wire.ts';
import type { Envelope } from '../../../src/node/core/transport/transport.ts';
import type { Wire } from '../../../src/node/core/transport/wire-port.ts';
import type { AdminService } from '../../../src/node/features/admin/admin-service.ts';
import type { KvService } from '../../../src/node/features/kv/kv-service.ts';
import { type DiskSpace, tellsOfDisk } from './disk-faults.ts';
import type { Lossiness } from './lossy-transport.ts';
import { processWire } from './process-wire.ts';
import type { Scheduler } from './scheduler.ts';
import { SimulatedClock } from './simulated-clock.ts';
import { type DiskSpeed, SimulatedDisk } from './simulated-disk.ts';
import type { BackupServices, Endpoint, EnterEtcd, KeyService } from './targets.ts';

/** The dependencies of a node. Only the contents of the disk outlive the process. */
export interface NodePorts {
  /** Also its address in the network. */
  readonly name: string;
  readonly names: readonly string[];
  /** The release that is installed. */
  readonly version: string;
  readonly clock: SimulatedClock;
  readonly random: Random;
  readonly openEngine: (onFailure: (error: unknown) => void) => Promise<Engine>;
  readonly diskSpace: () => DiskSpace;
  readonly wire: Wire;
  readonly lossiness: () => Lossiness;
  /** Called with every outgoing Raft message, before any network fault. */
  readonly onSend: (envelope: Envelope) => void;
  /** Called when the node asks another store to confirm reads. */
  readonly onStoreRound: () => void;
  /** Called with the destination of every outgoing snapshot. */
  readonly onSnapshot: (address: string) => void;
  /** Called when the node adds to a counter by its name. */
  readonly onCount?: Metrics['count'];
  /** Adds a line to the trace, unless the process is dead. */
  readonly record: (line: string) => void;
  /** Reports a bug and fails the run, unless the process is already dead. */
  readonly fail: (error: unknown) => void;
  /** Reports that the process exits with a fatal error. */
  readonly ended: (error: unknown) => void;
  /** Reports that the node was decommissioned. Its process exits and is not restarted. */
  readonly retire: (error: unknown) => void;
}

/** One process. */
export interface SimulatedNode {
  readonly kv: KeyService;
  readonly fullKv?: KvService;
  readonly etcd?: EnterEtcd;
  /** Undefined until the node listens. */
  readonly admin?: AdminService | undefined;
  readonly policy?: PolicyService | undefined;
  readonly backup?: BackupServices | undefined;
  start(): Promise<void>;
  /** Shuts down gracefully and resolves on exit. Without this method, a stop is a crash. */
  stop?(): Promise<void>;
}

export type MakeNode = (ports: NodePorts) => SimulatedNode;

export interface MachineOptions {
  readonly name: string;
  /** The names of all machines. */
  readonly names: readonly string[];
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly wires: MemoryNetwork;
  readonly diskSpeed: DiskSpeed;
  readonly driftPpm: number;
  readonly wallErrorMsMax: number;
  readonly makeNode: MakeNode;
  readonly lossiness: () => Lossiness;
  readonly onSend: (envelope: Envelope) => void;
  readonly onStoreRound: () => void;
  readonly onSnapshot: (address: string) => void;
  readonly onCount: Metrics['count'];
  readonly onWrite: (operations: readonly WriteOperation[]) => void;
  readonly onDurable: (operations: readonly WriteOperation[]) => void;
  /** Called when the process reports a fatal error. It is still running at that point. */
  readonly onEnded: (error: unknown) => void;
  /** Called when the store has been decommissioned. */
  readonly onRetired: (error: unknown) => void;
}

/** A process must exit within this time, on its own clock, after a failed write. */
const END_MS_MAX = 1_000;

export class Machine {
  readonly disk: SimulatedDisk;
  readonly #options: MachineOptions;
  #process: { readonly node: SimulatedNode; readonly clock: SimulatedClock } | undefined;
  #version = 1;
  #isLost = false;

  constructor(options: MachineOptions) {
    const { random, diskSpeed: speed, scheduler, onWrite, onDurable } = options;
    this.#options = options;
    this.disk = new SimulatedDisk({
      random: fork(random),
      speed,
      now: () => scheduler.now(),
      onWrite,
      onDurable,
      onWriteFailed: () => this.#expectEnd(),
    });
  }

  get name(): string {
    return this.#options.name;
  }

  get isRunning(): boolean {
    return this.#process !== undefined;
  }

  /** Whether the node is listening. */
  get hasStarted(): boolean {
    return this.#process?.node.admin !== undefined;
  }

  /** Whether the machine is permanently lost. */
  get isLost(): boolean {
    return this.#isLost;
  }

  /** Undefined while no process runs. */
  get clock(): SimulatedClock | undefined {
    return this.#process?.clock;
  }

  endpoint(): Endpoint | undefined {
    if (this.#process === undefined) return undefined;
    const { node, clock } = this.#process;
    const { kv, fullKv, etcd, admin, policy, backup } = node;
    return { kv, fullKv, etcd, admin, policy, backup, clock };
  }

  start(): void {
    if (this.#process !== undefined || this.#isLost) return;
    const { name, scheduler, random, driftPpm, wallErrorMsMax, makeNode } = this.#options;
    scheduler.record(`${name} starts`);
    const wallOffsetMs = between(random, -wallErrorMsMax, wallErrorMsMax);
    const clock = new SimulatedClock({ scheduler, driftPpm, wallOffsetMs });
    const ports = this.#portsOf(clock);
    const node = makeNode(ports);
    this.#process = { node, clock };
    node.start().catch(ports.ended);
  }

  /** Returns false if no process was running. */
  crash(): boolean {
    const process = this.#process;
    if (process === undefined) return false;
    const { name, scheduler, wires } = this.#options;
    this.#process = undefined;
    process.clock.kill();
    scheduler.record(`${name} died, its write: ${this.disk.crash()}`);
    wires.kill(name);
    return true;
  }

  /** Shuts the process down gracefully, then kills any activity that remains. */
  stop(whenGone: () => void): boolean {
    const process = this.#process;
    if (process === undefined) return false;
    const end = (): void => {
      if (this.#process !== process) return;
      this.crash();
      whenGone();
    };
    if (process.node.stop === undefined) end();
    else {
      process.node.stop().then(end, (error: unknown) => {
        if (!process.clock.isDead()) this.#options.scheduler.fail(error);
      });
    }
    return true;
  }

  /** Permanently removes the machine and its disk. */
  lose(): void {
    this.crash();
    this.#isLost = true;
  }

  /** The next process will run the next release. */
  upgrade(): void {
    this.#version += 1;
  }

  #portsOf(clock: SimulatedClock): NodePorts {
    const {
      name,
      names,
      scheduler,
      random,
      wires,
      lossiness,
      onSend,
      onSnapshot,
      onEnded,
      onRetired,
    } = this.#options;
    const alive =
      <Argument>(action: (argument: Argument) => void) =>
      (argument: Argument): void => {
        if (!clock.isDead()) action(argument);
      };
    return {
      name,
      names,
      version: `${this.#version}.0.0`,
      clock,
      random: fork(random),
      openEngine: (onFailure) => this.disk.open(clock, onFailure),
      diskSpace: () => this.disk.space(),
      wire: processWire(wires.wire(name), clock),
      lossiness,
      onSend,
      onStoreRound: this.#options.onStoreRound,
      onSnapshot,
      onCount: this.#options.onCount,
      record: alive((line: string) => scheduler.record(`${name}: ${line}`)),
      fail: alive((error: unknown) => this.#takeComplaint(error)),
      ended: alive(onEnded),
      retire: alive(onRetired),
    };
  }

  /** A node may report errors only if its own disk is faulty. */
  #takeComplaint(error: unknown): void {
    if (!this.disk.isDamaged && !tellsOfDisk(error)) this.#options.scheduler.fail(error);
  }

  /** A failed write leaves the disk in an unknown state, so the process must exit. */
  #expectEnd(): void {
    const { name, scheduler } = this.#options;
    this.#process?.clock.after(END_MS_MAX, () => {
      scheduler.fail(new Error(`${name} goes on ${END_MS_MAX} ms after a failed write`));
    });
  }
}
