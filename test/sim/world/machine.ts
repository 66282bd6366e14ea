// One machine: a disk that survives, and processes that come and go. A crash kills the process in
// the middle of whatever it does; a start builds the node anew on what the disk kept.

import { between, fork, type Random } from '../../../src/kernel/random.ts';
import type { AdminService, KvService } from '../../../src/node/routing/services.ts';
import type { Engine, WriteOperation } from '../../../src/node/storage/engine.ts';
import type { MemoryNetwork } from '../../../src/node/transport/testing/memory-wire.ts';
import type { Envelope } from '../../../src/node/transport/transport.ts';
import type { Wire } from '../../../src/node/transport/wire-port.ts';
import { type DiskSpace, tellsOfDisk } from './disk-faults.ts';
import type { Lossiness } from './lossy-transport.ts';
import { processWire } from './process-wire.ts';
import type { Scheduler } from './scheduler.ts';
import { SimulatedClock } from './simulated-clock.ts';
import { type DiskSpeed, SimulatedDisk } from './simulated-disk.ts';
import type { Endpoint } from './targets.ts';

/** What a node is built from; everything in it dies with the process, but the disk's content. */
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
  /** Told of every Raft message before anything can happen to it. */
  readonly onSend: (envelope: Envelope) => void;
  /** Told of every snapshot that sets out, and to which address. */
  readonly onSnapshot: (address: string) => void;
  /** A line of the trace. A dead process says nothing more. */
  readonly record: (line: string) => void;
  /**
   * Something happened that must never happen: fails the run, unless the process is dead already.
   */
  readonly fail: (error: unknown) => void;
  /** The process ends by itself, as it cannot go on. */
  readonly ended: (error: unknown) => void;
  /**
   * The node was taken out of the cluster for good: its process ends, and nobody starts it again.
   */
  readonly retire: (error: unknown) => void;
}

/** One process. */
export interface SimulatedNode {
  readonly kv: KvService;
  /** Undefined as long as nobody listens. */
  readonly admin?: AdminService | undefined;
  start(): Promise<void>;
  /** Ends in good order; the process is gone when this resolves. A crash when left out. */
  stop?(): Promise<void>;
}

export type MakeNode = (ports: NodePorts) => SimulatedNode;

export interface MachineOptions {
  readonly name: string;
  /** Of all machines. */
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
  readonly onSnapshot: (address: string) => void;
  readonly onDurable: (operations: readonly WriteOperation[]) => void;
  /** The process says that it cannot go on; it still runs. */
  readonly onEnded: (error: unknown) => void;
  /** Its store was drained and removed. */
  readonly onRetired: (error: unknown) => void;
}

/** A process whose write failed is gone after so much of its time. */
const END_MS_MAX = 1_000;

export class Machine {
  readonly disk: SimulatedDisk;
  readonly #options: MachineOptions;
  #process: { readonly node: SimulatedNode; readonly clock: SimulatedClock } | undefined;
  #version = 1;
  #isLost = false;

  constructor(options: MachineOptions) {
    const { random, diskSpeed: speed, scheduler, onDurable } = options;
    this.#options = options;
    this.disk = new SimulatedDisk({
      random: fork(random),
      speed,
      now: () => scheduler.now(),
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

  /** It listens. */
  get hasStarted(): boolean {
    return this.#process?.node.admin !== undefined;
  }

  /** Gone for good. */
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
    return { kv: node.kv, admin: node.admin, clock };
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

  /** False when there was nothing to kill. */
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

  /** Asks the process to end in good order. Whatever of it goes on afterwards is killed. */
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

  /** With everything on it, and nobody starts it again. */
  lose(): void {
    this.crash();
    this.#isLost = true;
  }

  /** The next process is of the next release. */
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
      onSnapshot,
      record: alive((line: string) => scheduler.record(`${name}: ${line}`)),
      fail: alive((error: unknown) => this.#takeComplaint(error)),
      ended: alive(onEnded),
      retire: alive(onRetired),
    };
  }

  /** Of its own disk a node may complain. */
  #takeComplaint(error: unknown): void {
    if (!this.disk.isDamaged && !tellsOfDisk(error)) this.#options.scheduler.fail(error);
  }

  /** What a failed write has left on the disk nobody knows: the process must not go on. */
  #expectEnd(): void {
    const { name, scheduler } = this.#options;
    this.#process?.clock.after(END_MS_MAX, () => {
      scheduler.fail(new Error(`${name} goes on ${END_MS_MAX} ms after a failed write`));
    });
  }
}
