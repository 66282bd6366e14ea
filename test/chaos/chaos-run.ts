// One chaos run, from start-up to the verdict. Load and faults run together for the requested
// duration. Then the faults stop, and the cluster must become healthy within a time limit while the
// load continues.

import { performance } from 'node:perf_hooks';
import { fork, type Random, SeededRandom } from '../../src/lib/kernel/random.ts';
import type { InvariantResult } from '../../src/lib/verify/invariants/invariant-run.ts';
import type { Verdict } from '../../src/lib/verify/linearizable.ts';
import { PlainNodes } from '../harness/plain-nodes.ts';
import { until } from '../harness/until.ts';
import { findWound } from './checks/full-replication.ts';
import { Judge } from './checks/history-checker.ts';
import { HistoryFile } from './checks/history-output.ts';
import { reviewLogs } from './checks/log-review.ts';
import { Unavailability } from './checks/unavailability.ts';
import { describeFault, type Fault, type FaultKind, labelOf } from './faults/fault.ts';
import { type FaultFigures, FaultLog } from './faults/fault-log.ts';
import { FaultMaker } from './faults/fault-maker.ts';
import { describePlan, drawPlan, type PlannedFault, seconds } from './faults/plan.ts';
import { type BulkFigures, BulkLoad, SHARD_BYTES } from './load/bulk-load.ts';
import { InvariantLoad } from './load/invariant-load.ts';
import { LiveKeys } from './load/live-keys.ts';
import { Load } from './load/load.ts';
import { NodeKeeper } from './node-keeper.ts';
import type { ChaosOptions } from './options.ts';
import type { Surroundings } from './surroundings.ts';

export interface ChaosRunOptions {
  readonly options: ChaosOptions;
  readonly surroundings: Surroundings;
  /** Prints a line for the user. */
  readonly say: (line: string) => void;
  /** Aborted to end the run early. */
  readonly stop: AbortSignal;
  /** Maps a node's URL to the one that clients use, for tests that insert a proxy. */
  readonly clientUrl?: (url: string) => string;
}

export interface ChaosReport {
  readonly figures: readonly FaultFigures[];
  readonly outcomes: ReturnType<Load['outcomes']>;
  readonly bulk: BulkFigures;
  readonly invariants: readonly InvariantResult[];
  readonly keysJudged: number;
  readonly operationsJudged: number;
  /**
   * The time from the last fault until the cluster was healthy. Undefined if the run did not wait
   * for that.
   */
  readonly wholeAfterMs: number | undefined;
  /** One message per violation. Only the first few are kept. */
  readonly findings: readonly string[];
  readonly wasInterrupted: boolean;
}

const SLOTS = 12;
const ROAMERS = 8;
const START_MS_MAX = 60_000;
/** A store counts as down after 10 s. Its shards are then re-replicated, a few at a time. */
const WHOLE_MS_MAX = 120_000;
/** After this time a lost disk is no longer blamed: other faults have delayed re-replication. */
const LOST_MS_MAX = 60_000;
const PROGRESS_MS = 10_000;
const FINDINGS_MAX = 20;
/** How long faults are remembered. A longer gap is attributed only to the faults in this window. */
const MEMORY_MS = 600_000;
const FLAGS = [
  // Small shards force splits, short logs force snapshots to lagging replicas, and stores count as
  // down quickly.
  '--shard-capacity',
  `${SHARD_BYTES / 1024}KiB`,
  '--log-entries-max',
  '50',
  '--store-down-after',
  '10s',
  '--prepare-after',
  '1s',
  '--merge-after',
  '1s',
  // Detect diverged replicas within seconds instead of a day.
  '--hash-check-interval',
  '10s',
];

export class ChaosRun {
  readonly #run: ChaosRunOptions;
  readonly #planRandom: Random;
  readonly #nodes: PlainNodes;
  readonly #keeper: NodeKeeper;
  readonly #maker: FaultMaker;
  readonly #judge: Judge;
  readonly #keys: LiveKeys;
  readonly #load: Load;
  readonly #bulk: BulkLoad;
  readonly #invariants: InvariantLoad;
  readonly #unavailability: Unavailability;
  readonly #log = new FaultLog();
  readonly #findings: string[] = [];
  readonly #history: HistoryFile;
  #keysJudged = 0;
  #operationsJudged = 0;
  #startedMs = 0;
  #isOver = false;

  constructor(run: ChaosRunOptions) {
    this.#run = run;
    const { options, surroundings, clientUrl = (url) => url } = run;
    const random = new SeededRandom(options.seed);
    // Separate random streams ensure that only the options affect the plan.
    this.#planRandom = fork(random);
    const loadRandom = fork(random);
    const onFinding = (sentence: string): void => this.#find(sentence);
    this.#nodes = PlainNodes.at(surroundings.places, [...FLAGS, '--unprotected']);
    this.#keeper = new NodeKeeper({ nodes: this.#nodes, onFinding });
    this.#maker = new FaultMaker({
      nodes: this.#nodes,
      keeper: this.#keeper,
      surroundings,
      pickKey: () => this.#invariants.pickKey(),
    });
    this.#judge = new Judge((verdict) => this.#judged(verdict));
    this.#history = new HistoryFile(options.history);
    this.#unavailability = new Unavailability((gap) => this.#log.take(gap));
    this.#keys = new LiveKeys({
      slots: SLOTS,
      now: () => this.#now(),
      onOperation: (operation) => this.#history.write(operation),
      onRetired: (_key, operations) => {
        this.#operationsJudged += operations.length;
        this.#judge.submit(operations);
      },
    });
    this.#load = new Load({
      urls: this.#nodes.urls().map(clientUrl),
      random: loadRandom,
      keys: this.#keys,
      unavailability: this.#unavailability,
      now: () => this.#now(),
      roamers: ROAMERS,
      onBug: onFinding,
    });
    const bulk = { nodes: this.#nodes, liveKeys: this.#keys, random: fork(random), onFinding };
    this.#bulk = new BulkLoad(bulk);
    this.#invariants = new InvariantLoad({
      urls: this.#nodes.urls(),
      random: fork(random),
      transfersPath: options.transfers,
      onFinding,
    });
  }

  /** Stops everything before it returns, even on failure. */
  async run(): Promise<ChaosReport> {
    try {
      return await this.#perform();
    } finally {
      this.#isOver = true;
      await this.#invariants.close();
      this.#keeper.close();
      await this.#nodes.close();
      await this.#judge.close();
      await this.#history.close();
    }
  }

  async #perform(): Promise<ChaosReport> {
    const { options, say, stop } = this.#run;
    const plan = this.#drawPlan();
    say(`Plan of ${plan.length} faults:\n${describePlan(plan)}\n`);
    await this.#keeper.startAll();
    // Wait until all nodes are ready and the first shard exists.
    await until({ what: 'the cluster', withinMs: START_MS_MAX }, () => this.#findWound());
    await this.#invariants.start();
    say(`The cluster is ready: ${this.#nodes.urls().join(' ')}`);
    this.#startedMs = performance.now();
    this.#load.start();
    this.#bulk.start();
    const progress = setInterval(() => this.#say('...'), PROGRESS_MS);
    await Promise.all(plan.map((planned) => this.#carryOut(planned)));
    await this.#sleepUntil(options.durationMs);
    const wholeAfterMs = stop.aborted ? undefined : await this.#awaitWholeness();
    clearInterval(progress);
    const [invariants] = await Promise.all([
      this.#invariants.stop(),
      this.#load.stop(),
      this.#bulk.stop(),
    ]);
    this.#unavailability.close(this.#now());
    this.#say('Judging');
    this.#keys.retireAll();
    await this.#judge.finish();
    for (const problem of await reviewLogs(this.#run.surroundings.logs)) this.#find(problem);
    return {
      figures: this.#log.figures(),
      outcomes: this.#load.outcomes(),
      bulk: this.#bulk.figures(),
      invariants,
      keysJudged: this.#keysJudged,
      operationsJudged: this.#operationsJudged,
      wholeAfterMs,
      findings: this.#findings,
      wasInterrupted: stop.aborted,
    };
  }

  #drawPlan(): readonly PlannedFault[] {
    const { options, surroundings } = this.#run;
    const { nodes, durationMs } = options;
    const kinds = options.kinds.filter((kind: FaultKind) => !surroundings.leftOut.has(kind));
    const fillable = surroundings.small;
    // A Prophet member that lost its disk does not rejoin on its own (ADR 0008).
    const wipeable = this.#nodes.urls().flatMap((_, node) => (node < 3 ? [] : [node]));
    const random = this.#planRandom;
    return drawPlan({ random, nodes, kinds, durationMs, fillable, wipeable });
  }

  async #carryOut({ atMs, fault }: PlannedFault): Promise<void> {
    const { options, stop } = this.#run;
    await this.#sleepUntil(atMs);
    if (stop.aborted) return;
    const label = labelOf(fault, options.nodes);
    this.#log.forgetBefore(this.#now() - MEMORY_MS);
    const begun = await this.#maker.begin(fault);
    if ('skipped' in begun) {
      this.#log.skip(label);
      this.#say(`${describeFault(fault)}: skipped, ${begun.skipped}`);
      return;
    }
    const end = this.#log.begin(label, this.#now());
    this.#say(describeFault(fault));
    await this.#sleepUntil(this.#now() + fault.forMs);
    await begun.lift();
    this.#untilOver(fault).then(
      () => end(this.#now()),
      (error: unknown) => this.#find(String(error)),
    );
  }

  /** Unavailability is attributed to a lost disk until its replicas are re-replicated. */
  async #untilOver(fault: Fault): Promise<void> {
    if (fault.kind !== 'wipe') return;
    const wait = { what: 'the replicas of a lost disk', withinMs: LOST_MS_MAX };
    const isOver = (): boolean => this.#isOver;
    await until(wait, () => (isOver() ? '' : this.#maker.findMissingReplicas())).catch(() => {});
  }

  async #awaitWholeness(): Promise<number | undefined> {
    this.#say('No more faults');
    try {
      const wait = { what: 'the cluster is healthy', withinMs: WHOLE_MS_MAX };
      const tookMs = await until(wait, () => this.#findWound());
      this.#say('The cluster is healthy');
      return tookMs;
    } catch (error) {
      this.#find(String(error));
      return undefined;
    }
  }

  /** Reports no problem once the run is stopped, which ends any wait. */
  async #findWound(): Promise<string> {
    return this.#run.stop.aborted ? '' : await findWound(this.#nodes);
  }

  #judged(verdict: Verdict): void {
    this.#keysJudged += 1;
    if (verdict.type === 'violation') this.#find(verdict.explanation);
    if (verdict.type === 'undecided') {
      this.#find(`Key ${verdict.key} could not be decided in ${verdict.steps} steps`);
    }
  }

  #find(sentence: string): void {
    if (this.#findings.length < FINDINGS_MAX)
      this.#findings.push(`${seconds(this.#now())}: ${sentence}`);
    this.#say(`FOUND: ${sentence}`);
  }

  #say(what: string): void {
    let counts = { ok: 0, fail: 0, unknown: 0 };
    for (const { ok, fail, unknown } of this.#load.outcomes().values()) {
      counts = { ok: counts.ok + ok, fail: counts.fail + fail, unknown: counts.unknown + unknown };
    }
    const { ok, fail, unknown } = counts;
    this.#run.say(
      `${seconds(this.#now()).padStart(9)}  ${ok} ok, ${fail} failed, ${unknown} unknown  ${what}`,
    );
  }

  /** Returns early if the run is stopped. */
  async #sleepUntil(ms: number): Promise<void> {
    const { stop } = this.#run;
    const leftMs = ms - this.#now();
    if (leftMs <= 0 || stop.aborted) return;
    await new Promise<void>((resolve) => {
      const done = (): void => {
        clearTimeout(timer);
        stop.removeEventListener('abort', done);
        resolve();
      };
      const timer = setTimeout(done, leftMs);
      stop.addEventListener('abort', done);
    });
  }

  #now(): number {
    return this.#startedMs === 0 ? 0 : performance.now() - this.#startedMs;
  }
}
