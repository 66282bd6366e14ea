// Starts nodes individually, without a supervisor, so that tests can choose the start order and use
// options that the local cluster does not offer.

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { RUNTIME_FLAGS } from '../../src/cli/runtime-flags.ts';
import { assert, must } from '../../src/lib/kernel/assert.ts';
import { findFreePorts, giveBackPorts } from './free-ports.ts';
import { call } from './http-calls.ts';
import { type Ended, type Started, type StartOptions, startProgram } from './started-processes.ts';
import { makeDirectory, removeDirectory } from './temporary-directory.ts';
import { until } from './until.ts';

const NODE_PROGRAM = fileURLToPath(new URL('../../src/node/main.ts', import.meta.url));
const PEER_OFFSET = 1_000;
const PROPHETS_MAX = 3;

/** A node's addresses, data directory and start options. */
export interface NodePlace {
  readonly host: string;
  readonly httpPort: number;
  readonly peerPort: number;
  readonly dataDirectory: string;
  readonly start?: StartOptions;
  /** Added to the flags that all nodes share. */
  readonly flags?: readonly string[];
}

export interface PlainOptions {
  readonly nodes: number;
  /** Added to the required flags. */
  readonly flags?: readonly string[];
  readonly start?: StartOptions;
}

export class PlainNodes {
  readonly #places: readonly NodePlace[];
  readonly #flags: readonly string[];
  /** Set only if this instance created the directory, which `close` then deletes. */
  readonly #directory: string | undefined;
  readonly #running: (Started | undefined)[];

  private constructor(options: {
    readonly places: readonly NodePlace[];
    readonly flags: readonly string[];
    readonly directory: string | undefined;
  }) {
    this.#places = options.places;
    this.#flags = options.flags;
    this.#directory = options.directory;
    this.#running = options.places.map(() => undefined);
  }

  /** Allocates loopback ports and a directory without starting anything. */
  static async prepare({ nodes, flags = [], start = {} }: PlainOptions): Promise<PlainNodes> {
    const [directory, port] = await Promise.all([makeDirectory(), findFreePorts(nodes)]);
    const places = Array.from({ length: nodes }, (_, index) => ({
      host: '127.0.0.1',
      httpPort: port + index,
      peerPort: port + PEER_OFFSET + index,
      dataDirectory: join(directory, `node${index}`),
      start,
    }));
    return new PlainNodes({ places, flags, directory });
  }

  /** Uses addresses and directories that the caller has prepared. */
  static at(places: readonly NodePlace[], flags: readonly string[]): PlainNodes {
    return new PlainNodes({ places, flags, directory: undefined });
  }

  get count(): number {
    return this.#places.length;
  }

  url(index: number): string {
    const { host, httpPort } = this.#place(index);
    return `http://${host}:${httpPort}`;
  }

  urls(): readonly string[] {
    return this.#places.map((_, index) => this.url(index));
  }

  /** The address of the peer port, which also accepts clients. */
  peerAddress(index: number): string {
    const { host, peerPort } = this.#place(index);
    return `${host}:${peerPort}`;
  }

  dataDirectory(index: number): string {
    return this.#place(index).dataDirectory;
  }

  isRunning(index: number): boolean {
    return this.#running[index]?.isRunning() === true;
  }

  /** The output of the node's current or most recent process. */
  output(index: number): string {
    return this.#running[index]?.output() ?? '';
  }

  /**
   * `flags` override the defaults. The process is spawned synchronously, so a caller can check
   * `isRunning` and start it without a race.
   */
  async start(index: number, ...flags: readonly string[]): Promise<Started> {
    return this.startRelease(NODE_PROGRAM, index, flags);
  }

  /** Like `start`, but runs the `src/node/main.ts` of any release. */
  startRelease(main: string, index: number, flags: readonly string[] = []): Started {
    assert(!this.isRunning(index), `node${index} runs already`);
    mkdirSync(this.dataDirectory(index), { recursive: true });
    const options = this.#place(index).start ?? {};
    const program = [...RUNTIME_FLAGS, main];
    const started = startProgram([...program, ...this.flagsOf(index), ...flags], options);
    this.#running[index] = started;
    return started;
  }

  async kill(index: number): Promise<Ended> {
    return await this.#end(index, 'SIGKILL');
  }

  /** Shuts the node down gracefully. */
  async stop(index: number): Promise<Ended> {
    return await this.#end(index, 'SIGTERM');
  }

  /** Pauses or resumes the node. Does nothing if it is not running. */
  signal(index: number, signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.#running[index]?.signal(signal);
  }

  /** Waits until the nodes are ready, and returns the elapsed milliseconds. */
  async untilReady(indexes: readonly number[], withinMs: number): Promise<number> {
    const what = `${indexes.map((index) => `node${index}`).join(', ')} ready`;
    const took = await until({ what, withinMs }, async () => {
      if (!indexes.every((index) => this.isRunning(index))) return '';
      const problems = await Promise.all(indexes.map((index) => this.#problem(index, '/readyz')));
      return problems.filter((problem) => problem !== '').join('; ');
    });
    for (const index of indexes) this.#assertRuns(index);
    return took;
  }

  /** Waits for the liveness probe, which succeeds even if the node cannot serve. */
  async untilAlive(index: number, withinMs: number): Promise<void> {
    await until({ what: `node${index} lives`, withinMs }, () =>
      this.isRunning(index) ? this.#problem(index, '/livez') : '',
    );
    this.#assertRuns(index);
  }

  async killAll(): Promise<void> {
    const running = this.#running.map((_, index) => index).filter((index) => this.isRunning(index));
    await Promise.all(running.map((index) => this.kill(index)));
  }

  /** Kills all nodes and deletes the data. */
  async close(): Promise<void> {
    await this.killAll();
    if (this.#directory === undefined) return;
    await Promise.all([removeDirectory(this.#directory), giveBackPorts(this.#place(0).httpPort)]);
  }

  async #end(index: number, signal: NodeJS.Signals): Promise<Ended> {
    const started = must(this.#running[index], `node${index} was started`);
    started.signal(signal);
    return await started.ended;
  }

  async #problem(index: number, path: string): Promise<string> {
    const { status, body } = await call(`${this.url(index)}${path}`, { timeoutMs: 2_000 });
    return status === 200 ? '' : `node${index}: ${body}`;
  }

  #assertRuns(index: number): void {
    assert(this.isRunning(index), `node${index} has ended: ${this.output(index).slice(-2_000)}`);
  }

  #place(index: number): NodePlace {
    return must(this.#places[index], `There is a node${index}`);
  }

  flagsOf(index: number): readonly string[] {
    const prophets = Math.min(PROPHETS_MAX, this.count);
    const members = Array.from(
      { length: prophets },
      (_, at) => `node${at}=${this.peerAddress(at)}`,
    );
    return [
      '--name',
      `node${index}`,
      '--data-dir',
      this.dataDirectory(index),
      '--cluster-id',
      'process-test',
      '--roles',
      index < prophets ? 'prophet,data' : 'data',
      '--listen',
      this.peerAddress(index),
      '--http',
      this.url(index).replace('http://', ''),
      '--initial-prophet',
      members.join(','),
      '--max-replicas',
      String(prophets),
      '--log-format',
      'json',
      // The disk usage of the test machine must not affect the tests.
      '--disk-crowded-percent',
      '98',
      '--disk-full-percent',
      '99',
      '--disk-exhausted-percent',
      '100',
      '--ballast',
      '0',
      '--exit-with-parent',
      ...this.#flags,
      ...(this.#place(index).flags ?? []),
    ];
  }
}
