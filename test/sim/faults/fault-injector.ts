// Injects the faults of a plan at their times, resolves their targets, and restarts the processes
// that exit as a result, like a supervisor. It counts only faults that had an effect: crashing a
// machine that is already down does not count.

import { must, unreachable } from '../../../src/lib/kernel/assert.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import type { Engine } from '../../../src/node/core/storage/engine.ts';
import { identKey } from '../../../src/node/core/storage/keys.ts';
import type { MemoryNetwork } from '../../../src/node/core/transport/testing/memory-wire.ts';
import { programOn } from '../clients/program.ts';
import { tellsOfDisk } from '../world/disk-faults.ts';
import { type LongTurns, longTurns } from '../world/long-turns.ts';
import type { Machine } from '../world/machine.ts';
import type { Lookout } from '../world/network-monitor.ts';
import type { Scheduler } from '../world/scheduler.ts';
import type { SimulatedNetwork } from '../world/simulated-network.ts';
import {
  type Aim,
  describeFault,
  type Fault,
  type FaultKind,
  type PlannedFault,
} from './faults.ts';
import { OldDisks } from './old-disks.ts';
import { OlderCopies, type OlderCopiesOptions } from './older-copies.ts';

/** Decides from the contents of all disks whether the cluster can tolerate losing this one. */
export type MayLose = (loss: {
  readonly victim: string;
  /** Whether the machine returns with an empty disk. */
  readonly comesBack: boolean;
  readonly disks: ReadonlyMap<string, Engine>;
}) => Promise<boolean>;

/** Decides from the contents of all disks which records of this one may be corrupted. */
export type MayDamage = (harm: {
  readonly victim: string;
  readonly disks: ReadonlyMap<string, Engine>;
}) => Promise<(key: Uint8Array) => boolean>;

export interface FaultInjectorOptions {
  readonly scheduler: Scheduler;
  readonly machines: ReadonlyMap<string, Machine>;
  /** The members of Prophet. */
  readonly prophets: readonly string[];
  /** Whether a member that lost its disk keeps restarting until an administrator replaces it. */
  readonly areMembersReplaced: boolean;
  readonly network: SimulatedNetwork;
  readonly wires: MemoryNetwork;
  readonly lookout: Lookout;
  readonly mayLose: MayLose;
  readonly mayDamage: MayDamage;
  readonly onWiped: (machine: string) => void;
  /** Called when the most recently wiped disk and its replacement are swapped. */
  readonly onExchanged: (machine: string) => void;
  readonly onPutBack: OlderCopiesOptions['onPutBack'];
  readonly onRestored: OlderCopiesOptions['onRestored'];
}

export type DiskHarm = Extract<Fault, { type: 'lose' | 'wipe' | 'flip-bit' }>;

type Aimed = Extract<Fault, { readonly node: Aim }>;

/** The delay before the supervisor restarts a process that exited. */
const RESTART_MS = 1_000;
/** The polling interval of a rolling upgrade, and the maximum number of polls per node. */
const LOOK_MS = 100;
const LOOKS_MAX = 100;

export class FaultInjector {
  readonly #options: FaultInjectorOptions;
  readonly #counts = new Map<string, number>();
  /** Prophet members whose disk was replaced. They must not vote, and they exit. */
  readonly #forgetful = new Set<string>();
  readonly #oldDisks: OldDisks;
  readonly #olderCopies: OlderCopies;
  #isOver = false;

  constructor(options: FaultInjectorOptions) {
    this.#options = options;
    this.#oldDisks = new OldDisks({
      ...options,
      onReturned: (name) => this.#count('old-disk', `The old disk is in again (${name})`),
    });
    this.#olderCopies = new OlderCopies({
      ...options,
      onPutBack: (name, state) => {
        this.#count('put-back', `An older copy of its disk is in (${name})`);
        options.onPutBack(name, state);
      },
    });
  }

  /** Such a disk holds stale data that the loss checks would count as replicas. */
  get #isStaleDiskIn(): boolean {
    return this.#oldDisks.isAnyIn || this.#olderCopies.isAnyIn;
  }

  plan(faults: readonly PlannedFault[]): void {
    const { scheduler } = this.#options;
    for (const { atMs, fault } of faults) {
      scheduler.after(atMs - scheduler.now(), () => {
        if (!this.#isOver) this.#inject(fault);
      });
    }
  }

  counts(): Readonly<Record<string, number>> {
    return Object.fromEntries([...this.#counts].sort(([a], [b]) => (a < b ? -1 : 1)));
  }

  /** Stops injecting faults and cancels their pending follow-up actions. */
  end(): void {
    this.#isOver = true;
    this.#oldDisks.end();
    this.#olderCopies.end();
  }

  /** Handles a fatal error of a process, and fails the run unless a fault explains it. */
  takeEnd(name: string, error: unknown): void {
    const { scheduler } = this.#options;
    const machine = this.#machine(name);
    if (this.#takeDiskOut(machine, error)) return;
    const isForgotten = error instanceof MatrixError && error.code === 'PRECONDITION_FAILED';
    const waitsForReplacement =
      isForgotten && this.#options.areMembersReplaced && this.#counts.has('wipe');
    if (tellsOfDisk(error) || waitsForReplacement) {
      machine.crash();
      // Restart even after healing, because nothing else would start the process.
      scheduler.after(RESTART_MS, () => machine.start());
    } else if (isForgotten && this.#forgetful.has(name)) {
      machine.lose();
    } else {
      scheduler.fail(error);
    }
  }

  /**
   * Handles the exit of a decommissioned store. The machine restarts only if it has another disk.
   */
  takeRetirement(name: string, error: unknown): void {
    const machine = this.#machine(name);
    if (!this.#takeDiskOut(machine, error)) machine.lose();
  }

  /** Injects a fault outside the plan. Returns false if the cluster cannot tolerate it. */
  async harm(fault: DiskHarm & { readonly node: string }): Promise<boolean> {
    const before = this.#counts.get(fault.type);
    if (!this.#isOver) await this.#harmDisk(fault, this.#machine(fault.node));
    return this.#counts.get(fault.type) !== before;
  }

  restart(name: string, downMs: number): void {
    const machine = this.#machine(name);
    machine.crash();
    this.#options.scheduler.after(downMs, () => machine.start());
  }

  exchangeDisk(name: string): boolean {
    const machine = this.#machine(name);
    if (machine.disk.formerRecord(identKey()) === undefined) return false;
    machine.crash();
    machine.disk.exchange();
    this.#options.onExchanged(name);
    machine.start();
    return true;
  }

  count(kind: string): void {
    this.#counts.set(kind, (this.#counts.get(kind) ?? 0) + 1);
  }

  #takeDiskOut(machine: Machine, error: unknown): boolean {
    return this.#oldDisks.takeEnd(machine, error) || this.#olderCopies.takeEnd(machine, error);
  }

  #inject(fault: Fault): void {
    switch (fault.type) {
      case 'blackout':
        this.#blackout(fault, [...this.#options.machines.keys()]);
        break;
      case 'prophet-blackout':
        this.#blackout(fault, this.#options.prophets);
        break;
      case 'upgrade':
        this.#happened(fault);
        this.#upgrade([...this.#options.machines.values()], fault.downMs);
        break;
      case 'long-turns-everywhere':
        this.#happened(fault);
        for (const machine of this.#options.machines.values()) this.#slowDown(machine, fault);
        break;
      case 'partition':
        this.#happened(fault);
        this.#partition(fault.nodes, fault.forMs);
        break;
      case 'one-way':
        this.#happened(fault);
        this.#cut(fault, fault.forMs);
        break;
      case 'clog':
        this.#happened(fault);
        this.#options.network.clog(fault, this.#in(fault.forMs));
        break;
      default:
        this.#aim(fault);
    }
  }

  /** Injects the fault into its target, either immediately or when its trigger fires. */
  #aim(fault: Aimed): void {
    const { lookout, scheduler } = this.#options;
    const { node } = fault;
    if (typeof node === 'string') this.#strike(fault, node);
    else if ('role' in node) {
      const name = lookout.find(node.role);
      if (name !== undefined) this.#strike(fault, name);
    } else {
      scheduler.record(`In wait: ${describeFault(fault)}`);
      // Inject just after the process's current event, not in the middle of it.
      lookout.onNext(node.next, (name) => this.#later(0, () => this.#strike(fault, name)));
    }
  }

  #strike(fault: Aimed, name: string): void {
    const { wires, machines } = this.#options;
    const machine = this.#machine(name);
    const others = [...machines.keys()].filter((other) => other !== name);
    if (machine.isLost) return;
    const isAboutDisk = fault.type === 'lose' || fault.type === 'wipe' || fault.type === 'flip-bit';
    if (isAboutDisk && this.#isStaleDiskIn) return;
    switch (fault.type) {
      case 'lose':
      case 'wipe':
      case 'flip-bit':
        this.#harmDisk(fault, machine).catch((error: unknown) => {
          this.#options.scheduler.fail(error);
        });
        return;
      case 'isolate':
      case 'mute':
      case 'deafen':
        this.#happened(fault, name);
        for (const other of others) {
          if (fault.type !== 'deafen') this.#cut({ from: name, to: other }, fault.forMs);
          if (fault.type !== 'mute') this.#cut({ from: other, to: name }, fault.forMs);
        }
        return;
      case 'disconnect':
        this.#happened(fault, name);
        for (const other of others) {
          wires.disconnect(name, other);
          wires.disconnect(name, programOn(other));
        }
        return;
      case 'put-back':
        if (!this.#isStaleDiskIn) this.#olderCopies.putBackLater(machine);
        return;
      case 'stall-disk':
      case 'slow-disk':
      case 'fill-disk':
      case 'fail-write':
      case 'fail-reads':
        this.#happened(fault, name);
        this.#troubleDisk(fault, machine);
        return;
      default:
        if (machine.isRunning) this.#disturbProcess(fault, machine);
    }
  }

  #troubleDisk(
    fault: Extract<Aimed, { type: `${string}-disk` | `fail-${string}` }>,
    { disk }: Machine,
  ): void {
    switch (fault.type) {
      case 'stall-disk':
        disk.troubles.stall(this.#in(fault.forMs));
        break;
      case 'slow-disk':
        disk.troubles.slowDown(fault.factor, this.#in(fault.forMs));
        break;
      case 'fill-disk':
        disk.troubles.fill(fault.percent, this.#in(fault.forMs));
        break;
      case 'fail-write':
        disk.troubles.failNextWrite();
        break;
      case 'fail-reads':
        disk.troubles.failReads(this.#in(fault.forMs));
        break;
      default:
        unreachable(fault);
    }
  }

  #disturbProcess(
    fault: Extract<
      Aimed,
      { type: 'crash' | 'crash-in-write' | 'stop' | 'pause' | 'long-turns' | 'set-clock' }
    >,
    machine: Machine,
  ): void {
    this.#happened(fault, machine.name);
    switch (fault.type) {
      case 'crash':
        this.#crash(machine, fault.downMs);
        break;
      case 'crash-in-write':
        this.#crashInWrite(machine, fault.downMs);
        break;
      case 'stop':
        this.#stop(machine, fault.downMs);
        break;
      case 'pause': {
        const { clock } = machine;
        clock?.pause();
        this.#later(fault.forMs, () => clock?.resume());
        break;
      }
      case 'long-turns':
        this.#slowDown(machine, fault);
        break;
      case 'set-clock':
        machine.clock?.setWall(fault.byMs);
        break;
      default:
        unreachable(fault);
    }
  }

  #slowDown({ clock, name }: Machine, fault: LongTurns & { readonly forMs: number }): void {
    const random = new SeededRandom(
      fault.forMs + Buffer.from(name).reduce((sum, one) => sum + one),
    );
    clock?.setTurns(longTurns(random, fault));
    this.#later(fault.forMs, () => clock?.setTurns(undefined));
  }

  #crash(machine: Machine, downMs: number): void {
    machine.crash();
    this.#later(downMs, () => machine.start());
  }

  #crashInWrite(machine: Machine, downMs: number): void {
    machine.disk.duringNextWrite(() => {
      if (!this.#isOver) this.#crash(machine, downMs);
    });
  }

  #blackout(fault: Extract<Fault, { downMs: number }>, names: readonly string[]): void {
    this.#happened(fault);
    for (const name of names) this.#crashInWrite(this.#machine(name), fault.downMs);
  }

  /** Restarts the machine even if healing happens before the process has exited. */
  #stop(machine: Machine, downMs: number): void {
    machine.stop(() => {
      this.#options.scheduler.after(this.#isOver ? 0 : downMs, () => machine.start());
    });
  }

  /** Injects the fault only if the cluster can tolerate the loss. */
  async #harmDisk(fault: DiskHarm, machine: Machine): Promise<void> {
    const { machines, mayLose, mayDamage } = this.#options;
    const { name: victim } = machine;
    // A Prophet member that lost its disk will exit soon, so it does not count.
    const present = [...machines.values()].filter(
      ({ name, isLost }) => !isLost && !this.#forgetful.has(name),
    );
    const disks = new Map(present.map((other) => [other.name, other.disk.copy()]));
    if (fault.type === 'flip-bit') {
      this.#flipBit(fault, machine, await mayDamage({ victim, disks }));
      return;
    }
    const comesBack = fault.type !== 'lose';
    if (!(await mayLose({ victim, comesBack, disks }))) return;
    this.#happened(fault, victim);
    if (fault.type === 'lose') machine.lose();
    else this.#wipe(machine, fault);
  }

  #flipBit(
    fault: Extract<Fault, { type: 'flip-bit' }>,
    { name, disk }: Machine,
    mayHarm: (key: Uint8Array) => boolean,
  ): void {
    const flipped = disk.flipBit({ kinds: fault.records, mayHarm });
    if (flipped === undefined) return;
    this.#happened(fault, name);
    this.#options.scheduler.record(`${name}: flipped ${flipped}`);
  }

  #wipe(machine: Machine, { downMs, returnsMs }: Extract<Fault, { type: 'wipe' }>): void {
    const { onWiped, prophets, scheduler } = this.#options;
    machine.crash();
    machine.disk.wipe();
    this.#oldDisks.wiped(machine);
    onWiped(machine.name);
    scheduler.after(this.#isOver ? 0 : downMs, () => machine.start());
    if (this.#options.areMembersReplaced) return;
    if (prophets.includes(machine.name)) this.#forgetful.add(machine.name);
    else if (returnsMs !== undefined) {
      this.#later(downMs + returnsMs, () => this.#oldDisks.bringBack(machine));
    }
  }

  /** Upgrades the machines one by one, each after the previous one is ready again. */
  #upgrade(machines: readonly Machine[], downMs: number): void {
    const [machine, ...others] = machines;
    if (machine === undefined || this.#isOver) return;
    machine.upgrade();
    const goOn = (): void => this.#upgrade(others, downMs);
    const wait = (looksLeft: number): void => {
      const isReady = machine.endpoint()?.admin?.health().isReady === true;
      if (isReady || looksLeft === 0) goOn();
      else this.#later(LOOK_MS, () => wait(looksLeft - 1));
    };
    const isStopping = machine.stop(() => {
      this.#options.scheduler.after(this.#isOver ? 0 : downMs, () => {
        machine.start();
        wait(LOOKS_MAX);
      });
    });
    if (!isStopping) goOn();
  }

  #partition(side: readonly string[], forMs: number): void {
    for (const one of side) {
      for (const other of this.#options.machines.keys()) {
        if (side.includes(other)) continue;
        this.#cut({ from: one, to: other }, forMs);
        this.#cut({ from: other, to: one }, forMs);
      }
    }
  }

  #cut(path: { readonly from: string; readonly to: string }, forMs: number): void {
    this.#options.network.cut(path, this.#in(forMs));
  }

  #happened(fault: Fault, name?: string): void {
    const whom = name === undefined ? '' : ` (${name})`;
    this.#count(fault.type, `${describeFault(fault)}${whom}`);
  }

  #count(kind: FaultKind | 'old-disk', text: string): void {
    this.#options.scheduler.record(text);
    this.count(kind);
  }

  #later(delayMs: number, action: () => void): void {
    this.#options.scheduler.after(delayMs, () => {
      if (!this.#isOver) action();
    });
  }

  #in(delayMs: number): number {
    return this.#options.scheduler.now() + delayMs;
  }

  #machine(name: string): Machine {
    return must(this.#options.machines.get(name), `There is no machine ${name}`);
  }
}
