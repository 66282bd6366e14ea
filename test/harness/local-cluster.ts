// Runs `mkv local` as a user does: as a separate process that supervises its nodes. It is the
// fixture for any test that needs a real cluster.

import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { readRunState } from '../../src/cli/local/run-file.ts';
import { must } from '../../src/lib/kernel/assert.ts';
import { findFreePorts } from './free-ports.ts';
import { type Ended, isAlive, kill, type Started, startProgram } from './started-processes.ts';
import { makeDirectory, removeDirectory } from './temporary-directory.ts';
import { until } from './until.ts';

export const MKV = fileURLToPath(new URL('../../bin/mkv.js', import.meta.url));
const START_MS_MAX = 90_000;
const STOP_MS_MAX = 60_000;

export interface CommandResult extends Ended {
  readonly output: string;
}

/** Runs one `mkv` command to completion. */
export async function mkv(...args: readonly string[]): Promise<CommandResult> {
  return await runToEnd([MKV, ...args]);
}

async function runToEnd(command: readonly string[]): Promise<CommandResult> {
  const program = startProgram(command);
  const ended = await program.ended;
  return { ...ended, output: program.output() };
}

export class LocalCluster {
  /** Variables for the next start. */
  readonly environment: NodeJS.ProcessEnv = {};
  /** Contains only the cluster's directory. */
  readonly #parent: string;
  readonly directory: string;
  readonly port: number;
  readonly nodes: number;
  /** The `mkv` program that runs the cluster. */
  readonly #mkv: string;
  #supervisor: Started | undefined;

  private constructor(options: { parent: string; port: number; nodes: number; mkv: string }) {
    this.#parent = options.parent;
    this.directory = join(options.parent, 'cluster');
    this.port = options.port;
    this.nodes = options.nodes;
    this.#mkv = options.mkv;
  }

  /** Allocates a directory and ports without starting anything. */
  static async prepare(nodes = 4, mkv = MKV): Promise<LocalCluster> {
    const [parent, port] = await Promise.all([makeDirectory(), findFreePorts(nodes)]);
    return new LocalCluster({ parent, port, nodes, mkv });
  }

  /** The HTTP address of a node. */
  url(index: number): string {
    return `http://127.0.0.1:${this.port + index}`;
  }

  urls(): readonly string[] {
    return Array.from({ length: this.nodes }, (_, index) => this.url(index));
  }

  urlOf(name: string): string {
    return this.url(Number(name.replace('node', '')));
  }

  /** Resolves with the output once the cluster reports that it is ready. */
  async start(...options: readonly string[]): Promise<string> {
    const size = this.nodes === 4 ? [] : [`--nodes=${this.nodes}`];
    const args = ['local', '--dir', this.directory, '--port', String(this.port), ...size];
    const supervisor = startProgram([this.#mkv, ...args, ...options], {
      environment: this.environment,
    });
    this.#supervisor = supervisor;
    const isReady = (): boolean => supervisor.output().includes('Ctrl-C stops the cluster');
    await until({ what: 'the cluster is ready', withinMs: START_MS_MAX, pollMs: 20 }, () =>
      isReady() || !supervisor.isRunning() ? '' : `more than: ${supervisor.output()}`,
    );
    if (!isReady()) throw new Error(`The cluster did not start: ${supervisor.output()}`);
    return supervisor.output();
  }

  /** The supervisor's output since the last start. */
  output(): string {
    return this.#supervisor?.output() ?? '';
  }

  /** Runs `mkv local <command>` for this cluster. */
  async local(...command: readonly string[]): Promise<CommandResult> {
    return await runToEnd([this.#mkv, 'local', ...command, '--dir', this.directory]);
  }

  /** Maps node names to process ids. */
  async pids(): Promise<Readonly<Record<string, number>>> {
    // The state file of a killed supervisor lists processes that no longer exist.
    if (this.#supervisor?.isRunning() !== true) return {};
    return (await readRunState(this.directory))?.nodes ?? {};
  }

  /** Kills a node to simulate a crash. */
  async kill(name: string): Promise<void> {
    kill(must((await this.pids())[name], `${name} runs`), 'SIGKILL');
  }

  /** Kills the supervisor and all nodes at once, and waits until they have exited. */
  async killAll(): Promise<void> {
    const pids = Object.values(await this.pids());
    for (const pid of pids) kill(pid, 'SIGKILL');
    this.#supervisor?.signal('SIGKILL');
    await this.#supervisor?.ended;
    await until({ what: 'all nodes are gone', withinMs: STOP_MS_MAX }, () =>
      pids.filter(isAlive).join(', '),
    );
  }

  /** Sends SIGINT like Ctrl-C, and returns the exit status. */
  async interrupt(): Promise<Ended> {
    const supervisor = must(this.#supervisor, 'The cluster was started');
    supervisor.signal('SIGINT');
    return await supervisor.ended;
  }

  /** Kills all processes and deletes the data, regardless of the cluster's state. */
  async close(): Promise<void> {
    await this.killAll();
    await removeDirectory(this.#parent);
  }
}
