// The world of a run: the machines, the network between them, and their faults until healing.

import type { Dial } from '../../../src/client/ports.ts';
import type { Entry } from '../../../src/lib/backup/api/entries.ts';
import type { Labels } from '../../../src/lib/kernel/observer.ts';
import { between, fork, type Random } from '../../../src/lib/kernel/random.ts';
import type { Engine, WriteOperation } from '../../../src/node/core/storage/engine.ts';
import { MemoryNetwork } from '../../../src/node/core/transport/testing/memory-wire.ts';
import type { Wire } from '../../../src/node/core/transport/wire-port.ts';
import { Program, programOn } from '../clients/program.ts';
import {
  type DiskHarm,
  FaultInjector,
  type MayDamage,
  type MayLose,
} from '../faults/fault-injector.ts';
import { CALM_NETWORK, NOTHING_LOST, type RunPlan } from '../faults/fault-plan.ts';
import type { Fault } from '../faults/faults.ts';
import { Invariants } from '../invariants/invariants.ts';
import type { Lossiness } from './lossy-transport.ts';
import { Machine, type MakeNode } from './machine.ts';
import { Lookout } from './network-monitor.ts';
import type { Scheduler } from './scheduler.ts';
import { SimulatedClock } from './simulated-clock.ts';
import { SimulatedNetwork } from './simulated-network.ts';
import type { Target } from './targets.ts';

export interface WorldOptions {
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly names: readonly string[];
  /** The nodes that are Prophet members. Defaults to none. */
  readonly prophets?: readonly string[];
  /** Whether an administrator replaces a Prophet member that has lost its disk. */
  readonly areMembersReplaced?: boolean;
  readonly plan: RunPlan;
  readonly makeNode: MakeNode;
  /** Decides at the time of a fault whether a disk may be lost. By default, never. */
  readonly mayLose?: MayLose | undefined;
  /** Decides at the time of a fault which records may be corrupted. By default, none. */
  readonly mayDamage?: MayDamage | undefined;
}

type CounterWatcher = (name: string, labels: Labels | undefined) => void;

export class World {
  /** Observes the messages between the machines. */
  readonly lookout: Lookout;
  readonly #scheduler: Scheduler;
  readonly #machines: ReadonlyMap<string, Machine>;
  readonly #network: SimulatedNetwork;
  readonly #wires: MemoryNetwork;
  readonly #faults: FaultInjector;
  readonly #invariants = new Invariants();
  readonly #plan: RunPlan;
  readonly #writeWatchers: ((operation: WriteOperation) => void)[] = [];
  readonly #counterWatchers: CounterWatcher[] = [];
  #lossiness: Lossiness;

  constructor(options: WorldOptions) {
    const { scheduler, random, names, prophets = [], plan, mayLose, mayDamage } = options;
    this.#scheduler = scheduler;
    this.#plan = plan;
    this.#lossiness = plan.lossiness;
    this.lookout = new Lookout(fork(random));
    this.#network = new SimulatedNetwork({
      random: fork(random),
      now: () => scheduler.now(),
      quality: plan.network,
    });
    // An application shares the network of its machine.
    const machines = new Map(names.map((name) => [programOn(name), name]));
    const wires = new MemoryNetwork({
      clock: new SimulatedClock({ scheduler }),
      policy: ({ from, to }) =>
        this.#network.deliveryOf({ from: machines.get(from) ?? from, to: machines.get(to) ?? to }),
    });
    this.#wires = wires;
    this.#machines = new Map(
      names.map((name, index) => [name, this.#buildMachine(options, { name, index, wires })]),
    );
    this.#faults = new FaultInjector({
      scheduler,
      machines: this.#machines,
      prophets,
      areMembersReplaced: options.areMembersReplaced ?? false,
      network: this.#network,
      wires,
      lookout: this.lookout,
      mayLose: mayLose ?? (async () => false),
      mayDamage: mayDamage ?? (async () => () => false),
      onWiped: (name) => this.#invariants.wiped(name),
      onExchanged: (name) => this.#invariants.exchanged(name),
      onPutBack: (name, state) => this.#invariants.putBack(name, state),
      onRestored: (name) => this.#invariants.restored(name),
    });
    this.#faults.plan(plan.faults);
  }

  /** The number of faults injected so far, by kind. */
  faultsInjected(): Readonly<Record<string, number>> {
    return this.#faults.counts();
  }

  /** Adds a fault to the plan, for this moment. */
  inject(fault: Fault): void {
    this.#faults.plan([{ atMs: this.#scheduler.now(), fault }]);
  }

  /** Injects a fault outside the plan. Returns false if the cluster cannot tolerate it. */
  harm(fault: DiskHarm & { readonly node: string }): Promise<boolean> {
    return this.#faults.harm(fault);
  }

  restart(name: string, downMs: number): void {
    this.#faults.restart(name, downMs);
  }

  /**
   * Restarts the machine on the disk that was wiped last, or on the one that replaced it. False if
   * the wiped disk was corrupt, because such a disk is not kept.
   */
  exchangeDisk(name: string): boolean {
    return this.#faults.exchangeDisk(name);
  }

  /** Counts an event of this kind among the faults. */
  count(kind: string): void {
    this.#faults.count(kind);
  }

  /** Reports everything that a node passes to its engine, durable or not. */
  watchWrites(watcher: (operation: WriteOperation) => void): void {
    this.#writeWatchers.push(watcher);
  }

  /** Reports each call of `metrics.count` on any node. */
  watchCounters(watcher: CounterWatcher): void {
    this.#counterWatchers.push(watcher);
  }

  /** Permits the nodes to store this value under several versions. */
  allowRepeats(entry: Entry): void {
    this.#invariants.allowRepeats(entry);
  }

  start(): void {
    for (const machine of this.#machines.values()) machine.start();
  }

  targets(): readonly Target[] {
    return [...this.#machines.values()].map((machine) => ({
      name: machine.name,
      isLost: () => machine.isLost,
      endpoint: () => machine.endpoint(),
    }));
  }

  /** Starts an application with the client library on each machine, as targets for the workload. */
  startPrograms(random: Random): readonly Target[] {
    const { driftsPpm, wallErrorMsMax } = this.#plan;
    const scheduler = this.#scheduler;
    const nodes = [...this.#machines.keys()];
    return nodes.map((machine, index) => {
      const wallOffsetMs = between(random, -wallErrorMsMax, wallErrorMsMax);
      return new Program({
        machine,
        nodes,
        clock: new SimulatedClock({ scheduler, driftPpm: driftsPpm[index] ?? 0, wallOffsetMs }),
        random: fork(random),
        dial: this.dialFrom(machine),
        onBug: (error) => scheduler.fail(error),
      });
    });
  }

  /** The dial function of an application on this machine. */
  dialFrom(machine: string): Dial {
    return this.#wires.clientAt(programOn(machine));
  }

  /** A wire for a peer that is not one of the machines. */
  wireAt(address: string): Wire {
    return this.#wires.wire(address);
  }

  /** Returns copies of the current durable state of each disk. */
  disks(): ReadonlyMap<string, Engine> {
    const machines = [...this.#machines.values()].filter(({ isLost }) => !isLost);
    return new Map(machines.map(({ name, disk }) => [name, disk.copy()]));
  }

  /** Like `disks`, but includes the writes that are not yet durable. */
  writtenDisks(): ReadonlyMap<string, Engine> {
    const machines = [...this.#machines.values()].filter(({ isLost }) => !isLost);
    return new Map(machines.map(({ name, disk }) => [name, disk.copyWithWritten()]));
  }

  /** Takes the quorum from the selected shards, although all their nodes are up. */
  cutShard(isShardCut: Lossiness['isShardCut']): void {
    this.#lossiness = { ...this.#lossiness, isShardCut };
  }

  /** Replaces the rule by which calls to shards are delayed. Those that wait keep waiting. */
  delayCalls(delayOf: Lossiness['delayOf']): void {
    this.#lossiness = { ...this.#lossiness, delayOf };
  }

  /** Ends all faults: every machine runs, and the network delivers every message. */
  heal(): void {
    this.#scheduler.record('heal');
    this.#faults.end();
    this.#network.heal();
    this.#network.setQuality(CALM_NETWORK);
    // A script may still be waiting for a call, and ends its own delays.
    this.#lossiness = { ...NOTHING_LOST, delayOf: this.#lossiness.delayOf };
    for (const machine of this.#machines.values()) {
      machine.disk.troubles.end();
      machine.clock?.resume();
      machine.clock?.setTurns(undefined);
      // Many records are read only at startup, so restart to expose any remaining corruption.
      if (machine.disk.isDamaged) machine.crash();
      machine.start();
    }
  }

  /** Runs a check, and fails the run if it throws. */
  #watch(look: () => void): void {
    try {
      look();
    } catch (error) {
      this.#scheduler.fail(error);
    }
  }

  #buildMachine(
    { scheduler, random, names, plan, makeNode }: WorldOptions,
    machine: { readonly name: string; readonly index: number; readonly wires: MemoryNetwork },
  ): Machine {
    const { name, index, wires } = machine;
    return new Machine({
      name,
      names,
      scheduler,
      random: fork(random),
      wires,
      diskSpeed: plan.disk,
      driftPpm: plan.driftsPpm[index] ?? 0,
      wallErrorMsMax: plan.wallErrorMsMax,
      makeNode,
      lossiness: () => this.#lossiness,
      onSend: (envelope) => {
        this.lookout.hear(name, envelope);
        this.#watch(() => this.#invariants.sent(name, envelope));
      },
      onStoreRound: () => this.lookout.hearStoreRound(name),
      onSnapshot: (address) => this.lookout.hearSnapshot(name, address),
      onCount: (counter, _by, labels) => {
        for (const watcher of this.#counterWatchers) this.#watch(() => watcher(counter, labels));
      },
      onWrite: (operations) => {
        for (const watcher of this.#writeWatchers) this.#watch(() => operations.forEach(watcher));
      },
      onDurable: (operations) => this.#watch(() => this.#invariants.written(name, operations)),
      onEnded: (error) => this.#faults.takeEnd(name, error),
      onRetired: (error) => this.#faults.takeRetirement(name, error),
    });
  }
}
