// `mkv verify` against a live cluster: discovers the nodes, runs the workloads on their own keys,
// reports progress, and always deletes the keys afterwards.

import type { Client } from '../../client/connect.ts';
import type { Clock } from '../../lib/kernel/clock.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import { counted, formatDuration } from '../../lib/kernel/quantity.ts';
import { fork, type Random, SeededRandom } from '../../lib/kernel/random.ts';
import { Availability, type Outcome } from '../../lib/verify/availability.ts';
import { type CheckRunResult, checkRun } from '../../lib/verify/check-run.ts';
import { type InvariantResult, runInvariant } from '../../lib/verify/invariants/invariant-run.ts';
import type { InvariantName, WorkloadName } from '../../lib/verify/invariants/workload-names.ts';
import { Counters } from '../../lib/verify/workload-client.ts';
import { CliError } from '../exit-codes.ts';
import type { Interrupts } from '../interrupts.ts';
import type { Terminal } from '../output/terminal.ts';
import { HistoryOutput } from './history-output.ts';
import { KeyRemoval } from './key-removal.ts';
import { type FindNodes, LiveNodes, type NodeCounts } from './live-nodes.ts';
import { generateRunId, prefixesOf, prefixOf, SHARD_BORDERS } from './run-id.ts';
import type { VerifyOutcome } from './verify-outcome.ts';

const CALL_MS_MIN = 300;
const CALL_MS_MAX = 3_000;
const PAUSE_MS_MAX = 10;
const PROGRESS_MS = 5_000;
/** A shorter wait for a mirror could mistake a failover for a lost event. */
const PATIENCE_MS_MIN = 30_000;
/** How long the final cleanup is retried, as a multiple of the call timeout. */
export const SWEEP_TIMEOUTS = 3;

export interface LiveRequest extends FindNodes {
  readonly workloads: readonly WorkloadName[];
  readonly durationMs: number;
  readonly clients: number;
  readonly keys: number;
  readonly seed: number | undefined;
  readonly historyPath: string | undefined;
}

export interface LivePorts {
  readonly terminal: Terminal;
  readonly interrupts: Interrupts;
  readonly clock: Clock;
  readonly random: Random;
}

/** Throws if no node responds, or if the history file cannot be created. */
export async function verifyLive(request: LiveRequest, ports: LivePorts): Promise<VerifyOutcome> {
  const nodes = await LiveNodes.find(request);
  const runId = generateRunId(ports.random);
  let kv: Client | undefined;
  let history: HistoryOutput | undefined;
  try {
    kv = await nodes.connect();
    if (request.historyPath !== undefined) history = await HistoryOutput.open(request.historyPath);
    await checkPermissions(kv, prefixOf(runId));
    const outcome = await new LiveRun({ request, ports, nodes, kv, runId, history }).run();
    await history?.close();
    return { ...outcome, historyFailure: history?.failure };
  } finally {
    await Promise.all([history?.close(), kv?.close(), nodes.close()]);
  }
}

/** A run in which every call is denied verifies nothing. Other failures are part of the test. */
async function checkPermissions(kv: Client, prefix: string): Promise<void> {
  const call = { timeoutMs: CALL_MS_MAX };
  for (const result of await Promise.allSettled([kv.get(prefix, call), kv.delete(prefix, call)])) {
    if (result.status === 'fulfilled') continue;
    const { code, text } = MatrixError.from(result.reason);
    if (code !== 'PERMISSION_DENIED') continue;
    throw new MatrixError(code, `${text}. A run needs monitor, and read and write on mkv-verify/`);
  }
}

/** Without the splits the workloads still run, so a failure is only reported. */
async function splitAtBorders(nodes: LiveNodes, terminal: Terminal): Promise<void> {
  try {
    for (const key of SHARD_BORDERS) await nodes.api().split(key);
  } catch (error) {
    if (!(error instanceof MatrixError || error instanceof CliError)) throw error;
    terminal.note(
      `The keys may all be in one shard, because a split failed (${CliError.from(error).message}). ` +
        `An administrator can run \`mkv shards split\` once with ${SHARD_BORDERS.join(' and ')}`,
    );
  }
}

interface LiveRunOptions {
  readonly request: LiveRequest;
  readonly ports: LivePorts;
  readonly nodes: LiveNodes;
  /** The client of the invariant workloads. It also deletes the keys. */
  readonly kv: Client;
  readonly runId: string;
  readonly history: HistoryOutput | undefined;
}

interface Results {
  readonly register: CheckRunResult | undefined;
  readonly invariants: readonly InvariantResult[];
}

class LiveRun {
  readonly #options: LiveRunOptions;
  readonly #seed: number;
  readonly #hasRegister: boolean;
  readonly #invariants: readonly InvariantName[];
  readonly #availability = new Availability();
  readonly #removal: KeyRemoval;
  readonly #startedMs: number;
  #keysLeft: number | undefined;
  #isRefreshing = false;
  #isEnded = false;

  constructor(options: LiveRunOptions) {
    this.#options = options;
    const { clock, random, interrupts } = options.ports;
    this.#seed = options.request.seed ?? random.below(2 ** 31);
    const { workloads } = options.request;
    this.#hasRegister = workloads.includes('register');
    this.#invariants = workloads.filter((name) => name !== 'register');
    this.#startedMs = clock.now();
    this.#removal = new KeyRemoval({ clock, kv: options.kv, force: interrupts.force });
  }

  async run(): Promise<VerifyOutcome> {
    const { request, ports, nodes, runId } = this.#options;
    ports.terminal.note(
      `Verifying cluster ${nodes.clusterId} for ${request.durationMs / 1_000} s with ${loadOf(request)} ` +
        `under ${prefixOf(runId)} (seed ${this.#seed})`,
    );
    const ticking = setInterval(() => this.#tick(), PROGRESS_MS);
    const onStop = (): void =>
      ports.terminal.note('Stopping and deleting the keys (press Ctrl-C again to skip that) ...');
    ports.interrupts.stop.addEventListener('abort', onStop);
    try {
      return this.#outcome(await this.#check());
    } finally {
      clearInterval(ticking);
      ports.interrupts.stop.removeEventListener('abort', onStop);
    }
  }

  async #check(): Promise<Results> {
    const { nodes, ports } = this.#options;
    try {
      if (this.#invariants.length > 0) await splitAtBorders(nodes, ports.terminal);
      const untilMs = ports.clock.now() + this.#options.request.durationMs;
      const [register, invariants] = await Promise.all([
        this.#hasRegister ? this.#checkRegister().finally(() => this.#end()) : undefined,
        this.#checkInvariants(untilMs),
      ]);
      return { register, invariants };
    } finally {
      await this.#sweep();
    }
  }

  #checkRegister(): Promise<CheckRunResult> {
    const { request, nodes, runId, history } = this.#options;
    return checkRun({
      ...this.#common(),
      nodes,
      availability: this.#availability,
      counters: new Counters(),
      prefix: prefixOf(runId),
      keys: request.keys,
      durationMs: request.durationMs,
      startedMs: this.#startedMs,
      isStopped: () => this.#isStopped() || history?.failure !== undefined,
      record: async (operations) => await history?.write(operations),
    });
  }

  /** The availability figures describe these workloads only if `register` does not run. */
  async #checkInvariants(untilMs: number): Promise<readonly InvariantResult[]> {
    const { request, ports, kv, runId } = this.#options;
    const availability = this.#hasRegister ? undefined : this.#availability;
    availability?.resume(this.#now());
    const shared = {
      ...this.#common(),
      stores: [kv],
      prefixes: prefixesOf(runId),
      force: ports.interrupts.force,
      patienceMs: Math.max(PATIENCE_MS_MIN, SWEEP_TIMEOUTS * request.timeoutMs),
      isStopped: () => this.#isStopped() || ports.clock.now() >= untilMs,
      count: (outcome: Outcome) => availability?.count(outcome, this.#now()),
    };
    const results = await Promise.all(
      this.#invariants.map((name) =>
        runInvariant({ ...shared, name, random: fork(shared.random) }).finally(() => this.#end()),
      ),
    );
    availability?.pause(this.#now());
    return results;
  }

  #common() {
    const { request, ports } = this.#options;
    return {
      clock: ports.clock,
      random: new SeededRandom(this.#seed),
      clients: request.clients,
      pauseMsMax: PAUSE_MS_MAX,
      timeoutMsMin: Math.min(CALL_MS_MIN, request.timeoutMs),
      timeoutMsMax: Math.min(CALL_MS_MAX, request.timeoutMs),
      remove: (keys: readonly string[]) => this.#removal.remove(keys),
    };
  }

  /** The first workload that ends, for example at a violation, ends the others. */
  #end(): void {
    this.#isEnded = true;
  }

  #isStopped(): boolean {
    return this.#isEnded || this.#options.ports.interrupts.stop.aborted;
  }

  async #sweep(): Promise<void> {
    const { ports, runId, request } = this.#options;
    const prefixes = this.#invariants.length > 0 ? prefixesOf(runId) : [prefixOf(runId)];
    const withinMs = SWEEP_TIMEOUTS * request.timeoutMs;
    this.#keysLeft = await this.#removal.sweep(prefixes, withinMs);
    if (this.#keysLeft === 0) return;
    const reason = this.#removal.lastError === '' ? '' : ` (${this.#removal.lastError})`;
    ports.terminal.note(
      `Keys may remain under ${prefixOf(runId)}${reason}: delete them with \`mkv verify --clean ${runId}\``,
    );
  }

  #tick(): void {
    const { ports, nodes } = this.#options;
    const now = this.#now();
    const { ok, fail, unknown, longestSilence } = this.#availability.summary(now);
    ports.terminal.note(
      `${Math.round(now / 1_000)} s: ${ok} completed, ${fail} rejected, ${unknown} with unknown outcome; ` +
        `longest stall ${formatDuration(longestSilence.tookMs)}`,
    );
    if (this.#isRefreshing) return;
    this.#isRefreshing = true;
    void nodes.refresh().finally(() => {
      this.#isRefreshing = false;
    });
  }

  #outcome({ register, invariants }: Results): VerifyOutcome {
    const { request, nodes, runId } = this.#options;
    const counts = register === undefined ? [] : nodes.counts();
    const rounds = register?.rounds;
    return {
      verdict: register?.verdict,
      operations: register?.operations ?? [],
      invariants,
      availability: this.#availability.summary(this.#now()),
      facts: [
        ['Run', `${runId}, seed ${this.#seed}, cluster ${nodes.clusterId}`],
        ['Load', `${loadOf(request)}${roundsText(rounds ?? 1)}`],
        ...counts.map((one): [string, string] => [`Node ${one.node}`, countsText(one)]),
      ],
      details: {
        run: runId,
        seed: this.#seed,
        cluster: nodes.clusterId,
        rounds,
        nodes: counts,
        keysLeft: this.#keysLeft ?? null,
      },
    };
  }

  #now(): number {
    return this.#options.ports.clock.now() - this.#startedMs;
  }
}

function loadOf({ workloads, clients, keys }: LiveRequest): string {
  const who = counted(clients, 'client');
  if (workloads.every((name) => name === 'register')) return `${who} on ${counted(keys, 'key')}`;
  return `${who} per workload (${workloads.join(', ')})`;
}

function roundsText(rounds: number): string {
  return rounds === 1 ? '' : `, keys rotated ${counted(rounds - 1, 'time')}`;
}

function countsText({ answered, failed, lastError }: NodeCounts): string {
  const counts = `${answered} completed, ${failed} failed`;
  return lastError === '' ? counts : `${counts}; last error: ${lastError}`;
}
