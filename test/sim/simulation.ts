// One complete run of a seed: nodes and clients under faults, then healing, after which every node
// must serve within a time limit, and finally the check of the history.

import { fork, type Random, SeededRandom } from '../../src/lib/kernel/random.ts';
import { History, type Operation } from '../../src/lib/verify/history.ts';
import { checkLinearizable } from '../../src/lib/verify/linearizable.ts';
import type { Engine } from '../../src/node/core/storage/engine.ts';
import { type Load, STEADY } from './clients/load.ts';
import { Workload } from './clients/workload.ts';
import { Administrator, type Errands } from './faults/administrator.ts';
import type { MayDamage, MayLose } from './faults/fault-injector.ts';
import { describePlan, drawPlan, type RunPlan } from './faults/fault-plan.ts';
import { MemberAdministrator } from './faults/member-administrator.ts';
import { checkSerializable } from './invariants/serializability.ts';
import { InvariantViolation } from './invariants/violation.ts';
import type { Deployment } from './world/deployment.ts';
import type { MakeNode } from './world/machine.ts';
import { Scheduler } from './world/scheduler.ts';
import { SimulatedClock } from './world/simulated-clock.ts';
import { World } from './world/world.ts';

export interface SimulationOptions {
  readonly seed: number;
  readonly nodes: readonly string[];
  /** The nodes that are Prophet members. */
  readonly prophets?: readonly string[];
  /** Nodes that the plan includes but the run omits. */
  readonly absent?: readonly string[];
  readonly makeNode: MakeNode;
  /** Simulated time with clients and faults. */
  readonly faultsMs: number;
  /** Ends the fault phase earlier than planned. */
  readonly faultsEndMs?: number | undefined;
  /** The simulated time after healing within which every node must serve. */
  readonly calmMsMax: number;
  readonly clients: number;
  /** The longest pause of a client between two calls. Short by default. */
  readonly pauseMsMax?: number | undefined;
  /** Whether clients also call through the client library. Off by default. */
  readonly programs?: boolean;
  /** The nodes that clients call. Defaults to all. */
  readonly called?: readonly string[] | undefined;
  readonly keys: number;
  /** See WorkloadOptions. */
  readonly valuePrefix?: string;
  /** The percentage of calls that are scans, 0 by default. */
  readonly scanPercent?: number;
  /** See ClientOptions. */
  readonly hasLaterKeys?: boolean;
  /** Defaults to a steady load. */
  readonly load?: Load;
  /** Decides when a machine may be lost permanently. By default, never. */
  readonly mayLose?: MayLose | undefined;
  /** Decides which records of a disk may be corrupted. By default, none. */
  readonly mayDamage?: MayDamage | undefined;
  readonly errands?: Errands;
  /** The deployment that `makeNode` uses. If set, an administrator changes Prophet's members. */
  readonly deployment?: Deployment | undefined;
  /** Further participants, which have their own random generator. */
  readonly actors?: readonly CreateActor[] | undefined;
  /** Reduces or replaces the plan that the seed generated. */
  readonly plan?: (drawn: RunPlan) => RunPlan;
  /** The other random settings of this run, printed with the plan. */
  readonly settings?: string;
  /** Checks the disks after the clients have stopped. */
  readonly inspect?: Inspect;
  /** The simulated time within which the disks must pass that check. */
  readonly settleMsMax?: number;
  /** Called at the start of the run, to attach an observer. */
  readonly onBegin?: (run: RunSeen) => void;
}

/** A view of a run for observers, which must not modify it. */
export interface RunSeen {
  readonly scheduler: Scheduler;
  readonly world: World;
  readonly history: History;
}

/** Acts on the cluster during the faults. The run ends only when every actor is done. */
export interface Actor {
  start(): void;
  /** Called when the faults end. */
  leave(): void;
  isDone(): boolean;
  /** Called once the history is complete and linearizable. Throws InvariantViolation. */
  check?(): void;
  /** Called last, on an idle cluster. Must end in bounded time. Rejects with InvariantViolation. */
  settle?(): Promise<void>;
}

export type CreateActor = (context: ActorContext) => Actor;

export interface ActorContext extends RunSeen {
  readonly clock: SimulatedClock;
  readonly random: Random;
}

/** The result of a disk check. `wrong` fails the run immediately, `unfinished` after a timeout. */
export type Inspection =
  { readonly type: 'good' } | { readonly type: 'unfinished' | 'wrong'; readonly reason: string };

export type Inspect = (disks: ReadonlyMap<string, Engine>) => Promise<Inspection>;

/** The statistics of a run, whether it passed or failed. */
export interface RunFigures {
  readonly events: number;
  readonly operations: number;
  readonly succeeded: number;
  /** Calls that were rejected or abandoned, and definitely not applied. */
  readonly failed: number;
  readonly unknown: number;
  /** How many nodes took part, and how many faults the plan has. */
  readonly nodes: number;
  readonly planned: number;
  /** The number of injected faults, by kind. */
  readonly faults: Readonly<Record<string, number>>;
  /** Simulated time of the whole run. */
  readonly simulatedMs: number;
  /** The longest simulated time between two calls that succeeded. */
  readonly silenceMsMax: number;
}

export interface SimulationReport extends RunFigures {
  readonly digest: string;
  /** Simulated time from healing until every node served. */
  readonly recoveryMs: number;
  /** The plan in human-readable form. */
  readonly plan: string;
}

/** The failure of a run, with the seed and plan that reproduce it. */
export class SimulationFailure extends Error {
  override readonly name = 'SimulationFailure';
  readonly kind: 'crashed' | 'unsafe' | 'not-live' | 'not-linearizable' | 'undecided' | 'diverged';
  /** The violated property: the message without the plan and events. */
  readonly reason: string;
  readonly figures: RunFigures;

  constructor(
    kind: SimulationFailure['kind'],
    text: string,
    options: ErrorOptions & { readonly reason: string; readonly figures: RunFigures },
  ) {
    super(text, options);
    this.kind = kind;
    this.reason = options.reason;
    this.figures = options.figures;
  }
}

/** Faults begin once the nodes had time to find each other. */
const FIRST_FAULT_MS = 500;
/** The number of consecutive calls that each node must serve after healing. */
const STREAK_WANTED = 5;
/** The interval between disk checks. */
const INSPECT_MS = 500;
const PAUSE_MS_MAX = 60;
const DEADLINE_MS_MIN = 200;
const DEADLINE_MS_MAX = 4_000;

/** Throws SimulationFailure. */
export function simulate(options: SimulationOptions): Promise<SimulationReport> {
  return new Simulation(options).run();
}

class Simulation {
  readonly #options: SimulationOptions;
  readonly #scheduler = new Scheduler();
  readonly #history = new History(() => this.#scheduler.now());
  readonly #plan: RunPlan;
  readonly #world: World;
  readonly #workload: Workload;
  readonly #actors: Actor[] = [];

  constructor(options: SimulationOptions) {
    this.#options = options;
    const { seed, nodes, absent = [], makeNode, faultsMs, clients, keys, mayLose } = options;
    const { prophets = [] } = options;
    const scheduler = this.#scheduler;
    const random = new SeededRandom(seed);
    const span = { fromMs: FIRST_FAULT_MS, untilMs: faultsMs };
    const drawn = drawPlan({
      random: fork(random),
      nodes,
      mayLose: mayLose !== undefined,
      mayDamage: options.mayDamage !== undefined,
      ...span,
    });
    this.#plan = options.plan?.(drawn) ?? drawn;
    this.#world = new World({
      scheduler,
      random: fork(random),
      names: nodes.filter((name) => !absent.includes(name)),
      prophets: prophets.filter((name) => !absent.includes(name)),
      areMembersReplaced: options.deployment !== undefined,
      plan: this.#plan,
      makeNode,
      mayLose,
      mayDamage: options.mayDamage,
    });
    const clock = new SimulatedClock({ scheduler });
    const targets = this.#world.targets();
    this.#hireAdministrators(fork(random), clock);
    const calls = fork(random);
    const called = targets.filter(({ name }) => options.called?.includes(name) ?? true);
    const programs = options.programs === true ? this.#world.startPrograms(fork(random)) : [];
    for (const create of options.actors ?? []) {
      this.#actors.push(create({ ...this.#seen(), clock, random: fork(random) }));
    }
    this.#workload = new Workload({
      random: calls,
      clock,
      history: this.#history,
      targets: [...called, ...programs],
      clients,
      keys,
      valuePrefix: options.valuePrefix,
      scanPercent: options.scanPercent ?? 0,
      hasLaterKeys: options.hasLaterKeys ?? false,
      load: options.load ?? STEADY,
      pauseMsMax: options.pauseMsMax ?? PAUSE_MS_MAX,
      deadlineMsMin: DEADLINE_MS_MIN,
      deadlineMsMax: DEADLINE_MS_MAX,
      onBug: (error) => scheduler.fail(error),
      onEnding: (line) => scheduler.record(line),
    });
  }

  #hireAdministrators(random: Random, clock: SimulatedClock): void {
    const { errands = { transfers: false, drains: false }, deployment } = this.#options;
    const world = this.#world;
    const common = {
      clock,
      record: (line: string) => this.#scheduler.record(line),
      onBug: (error: unknown) => this.#scheduler.fail(error),
    };
    const targets = world.targets();
    this.#actors.push(new Administrator({ ...common, random, targets, errands }));
    if (deployment === undefined) return;
    const own = { random: fork(random), world, deployment };
    this.#actors.push(new MemberAdministrator({ ...common, ...own }));
  }

  async run(): Promise<SimulationReport> {
    this.#options.onBegin?.(this.#seen());
    this.#world.start();
    this.#workload.start();
    for (const actor of this.#actors) actor.start();
    await this.#advance({ untilMs: this.#options.faultsEndMs ?? this.#options.faultsMs });
    const recoveryMs = await this.#recover();
    this.#workload.stop();
    const endMs = this.#scheduler.now() + this.#options.calmMsMax;
    const until = (): boolean =>
      this.#workload.isDone() && this.#actors.every((one) => one.isDone());
    const isDone = await this.#advance({ untilMs: endMs, until });
    if (!isDone) throw this.#failure('not-live', 'A client or an administrator never finished');
    this.#judge();
    await this.#inspect();
    await this.#settle();
    return this.#report(recoveryMs);
  }

  #seen(): RunSeen {
    return { scheduler: this.#scheduler, world: this.#world, history: this.#history };
  }

  async #recover(): Promise<number> {
    const healedMs = this.#scheduler.now();
    this.#world.heal();
    for (const actor of this.#actors) actor.leave();
    this.#workload.resetStreaks();
    const isServed = await this.#advance({
      untilMs: healedMs + this.#options.calmMsMax,
      until: () => this.#workload.streak() >= STREAK_WANTED,
    });
    if (isServed) return this.#scheduler.now() - healedMs;
    const text = `Not every node serves ${this.#options.calmMsMax} ms after all was healed`;
    throw this.#failure('not-live', text);
  }

  async #inspect(): Promise<void> {
    const { inspect, calmMsMax, settleMsMax = calmMsMax } = this.#options;
    if (inspect === undefined) return;
    const endMs = this.#scheduler.now() + settleMsMax;
    for (;;) {
      const inspection = await inspect(this.#world.writtenDisks());
      if (inspection.type === 'good') return;
      const { type, reason } = inspection;
      if (type === 'wrong') throw this.#failure('diverged', reason);
      if (this.#scheduler.now() >= endMs) {
        throw this.#failure('not-live', `The disks are still unfinished: ${reason}`);
      }
      await this.#advance({ untilMs: this.#scheduler.now() + INSPECT_MS });
    }
  }

  async #settle(): Promise<void> {
    for (const actor of this.#actors) {
      if (actor.settle === undefined) continue;
      let isSettled = false;
      actor.settle().then(
        () => {
          isSettled = true;
        },
        (error: unknown) => this.#scheduler.fail(error),
      );
      await this.#advance({ untilMs: Number.POSITIVE_INFINITY, until: () => isSettled });
    }
  }

  async #advance(options: { untilMs: number; until?: () => boolean }): Promise<boolean> {
    try {
      return await this.#scheduler.run(options);
    } catch (cause) {
      if (cause instanceof InvariantViolation) throw this.#failure('unsafe', cause.message);
      throw this.#failure('crashed', `A node or a client broke: ${String(cause)}`, cause);
    }
  }

  #judge(): void {
    const verdict = checkLinearizable(this.#history.operations());
    if (verdict.type === 'violation') throw this.#failure('not-linearizable', verdict.explanation);
    if (verdict.type === 'undecided') {
      const text = `Key ${verdict.key} is undecided after ${verdict.steps} steps`;
      throw this.#failure('undecided', text);
    }
    try {
      checkSerializable(this.#history.operations());
      for (const actor of this.#actors) actor.check?.();
    } catch (error) {
      throw error instanceof InvariantViolation ? this.#failure('unsafe', error.message) : error;
    }
  }

  #report(recoveryMs: number): SimulationReport {
    const digest = this.#scheduler.trace.digest();
    return { ...this.#figures(), digest, recoveryMs, plan: this.#describePlan() };
  }

  #figures(): RunFigures {
    const operations = this.#history.operations();
    const countOf = (type: string): number =>
      operations.filter(({ ending }) => ending.type === type).length;
    return {
      events: this.#scheduler.eventsRun(),
      operations: operations.length,
      succeeded: countOf('ok'),
      failed: countOf('fail'),
      unknown: countOf('unknown'),
      nodes: this.#options.nodes.length - (this.#options.absent?.length ?? 0),
      planned: this.#plan.faults.length,
      faults: this.#world.faultsInjected(),
      simulatedMs: this.#scheduler.now(),
      silenceMsMax: longestSilenceMs(operations),
    };
  }

  #describePlan(): string {
    const { settings } = this.#options;
    const plan = describePlan(this.#plan);
    return settings === undefined ? plan : `${settings} ${plan}`;
  }

  #failure(kind: SimulationFailure['kind'], text: string, cause?: unknown): SimulationFailure {
    const parts = [
      `Seed ${this.#options.seed} at ${this.#scheduler.now().toFixed(3)} ms: ${text}`,
      `Plan: ${this.#describePlan()}`,
      'The last events:',
      ...this.#scheduler.trace.lines().map((line) => `  ${line}`),
    ];
    const figures = this.#figures();
    return new SimulationFailure(kind, parts.join('\n'), { cause, reason: text, figures });
  }
}

function longestSilenceMs(operations: readonly Operation[]): number {
  const successes = operations.filter(({ ending }) => ending.type === 'ok');
  const moments = successes.map(({ endMs }) => endMs ?? 0).sort((a, b) => a - b);
  const gaps = moments.map((moment, at) => moment - (moments[at - 1] ?? moment));
  return Math.max(0, ...gaps);
}
