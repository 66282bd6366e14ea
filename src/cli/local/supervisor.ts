// Owns the node processes of one local cluster. Invariants: each node has at most one process,
// every process is a child of the supervisor, and run.json lists the running processes.

import { rm } from 'node:fs/promises';
import { CliError, usageError } from '../exit-codes.ts';
import type { Security } from '../http/endpoints.ts';
import type { LocalCluster, LocalNode } from './cluster-file.ts';
import { deleteData, runFileOf } from './directory.ts';
import { leftBehindText } from './messages.ts';
import {
  isDrained,
  isLeftBehind,
  type NodeExit,
  NodeProcess,
  needsReplacement,
} from './node-process.ts';
import type { EtcdPort } from './ports.ts';
import { writeRunState } from './run-file.ts';

export const STOP_GRACE_MS = 10_000;

export interface SupervisorOptions {
  readonly cluster: LocalCluster;
  readonly directory: string;
  readonly etcdPort: EtcdPort;
  /** Undefined for plain text. */
  readonly tls?: Security | undefined;
  /** The program that each node runs. */
  readonly program: string;
  /** Called once for each process that was started. */
  onStart(node: LocalNode, pid: number): void;
  /** Called once for each process that exited. */
  onExit(node: LocalNode, exit: NodeExit): void;
}

export class Supervisor {
  readonly #options: SupervisorOptions;
  readonly #running = new Map<string, NodeProcess>();
  /** The most recent exit of each node. */
  readonly #lastExits = new Map<string, NodeExit>();
  /** The most recent write of run.json. The next write waits for it. */
  #saved: Promise<void> = Promise.resolve();
  /** Nodes whose data is being deleted. They must not start in the meantime. */
  readonly #emptying = new Set<string>();
  #isClosing = false;

  constructor(options: SupervisorOptions) {
    this.#options = options;
  }

  get cluster(): LocalCluster {
    return this.#options.cluster;
  }

  get tls(): Security | undefined {
    return this.#options.tls;
  }

  get directory(): string {
    return this.#options.directory;
  }

  /** Throws if the cluster has no node with this name. */
  nodeNamed(name: string): LocalNode {
    const { nodes } = this.cluster;
    const node = nodes.find((candidate) => candidate.name === name);
    if (node !== undefined) return node;
    const names = nodes.map((candidate) => candidate.name).join(', ');
    throw usageError(`There is no node ${name} here: use one of ${names}`);
  }

  isRunning(name: string): boolean {
    return this.#running.has(name);
  }

  /** Undefined if the node is not running. */
  pidOf(name: string): number | undefined {
    return this.#running.get(name)?.pid;
  }

  /** Undefined if the node has never exited. */
  lastExitOf(name: string): NodeExit | undefined {
    return this.#lastExits.get(name);
  }

  /** The node is stopped, and the cluster has decommissioned its store. */
  isDrained(name: string): boolean {
    return this.#hasExited(name, (exit) => isDrained(this.nodeNamed(name), exit));
  }

  /** The node is stopped, and cannot start until the recovery plan is applied to its disk. */
  isLeftBehind(name: string): boolean {
    return this.#hasExited(name, isLeftBehind);
  }

  #hasExited(name: string, isCause: (exit: NodeExit) => boolean): boolean {
    const exit = this.#lastExits.get(name);
    return exit !== undefined && !this.isRunning(name) && isCause(exit);
  }

  /**
   * Whether the cluster can start without this node, which is true if it was drained or left
   * behind. The exception is a Prophet member that was left behind: the others may need it, so its
   * exit fails the start. A member that lost its disk is out too, because only a running cluster
   * can replace it.
   */
  isOut(name: string): boolean {
    if (this.isDrained(name) || this.#isReplaceable(name)) return true;
    return this.isLeftBehind(name) && !this.nodeNamed(name).isProphet;
  }

  /** The node lost its disk, but a majority of Prophet's members did not. */
  #isReplaceable(name: string): boolean {
    const prophets = this.cluster.nodes.filter(({ isProphet }) => isProphet);
    const lost = prophets.filter((node) => this.#hasExited(node.name, needsReplacement));
    return lost.some((node) => node.name === name) && 2 * lost.length < prophets.length;
  }

  /** The state of a node that is not running. */
  stateOf(name: string): 'drained' | 'left behind' | 'stopped' {
    if (this.isLeftBehind(name)) return 'left behind';
    return this.isDrained(name) ? 'drained' : 'stopped';
  }

  startAll(): void {
    for (const { name } of this.cluster.nodes) this.start(name);
  }

  /** Does nothing if the node is running. */
  start(name: string): void {
    const node = this.nodeNamed(name);
    if (this.#isClosing) throw new CliError('failed', 'The local cluster is stopping');
    if (this.#running.has(name)) return;
    if (this.#emptying.has(name))
      throw new CliError('failed', `The data of ${name} is being deleted`);
    const { cluster, directory, etcdPort, program } = this.#options;
    const child = new NodeProcess({ cluster, node, directory, etcdPort, program });
    this.#running.set(name, child);
    this.#save();
    if (child.pid !== undefined) this.#options.onStart(node, child.pid);
    child.exited
      .then((exit) => {
        this.#running.delete(name);
        this.#lastExits.set(name, exit);
        this.#save();
        this.#options.onExit(node, exit);
      })
      .catch((error: unknown) => {
        // A swallowed error would make the node look healthy.
        process.emitWarning(error instanceof Error ? error : String(error));
      });
  }

  /**
   * Deletes the data of a node whose store was decommissioned, so that its next start creates a new
   * store. Throws unless the cluster has confirmed that the store holds no replicas.
   */
  async empty(name: string): Promise<void> {
    const problem = this.#whyKeep(name);
    if (problem !== '') throw usageError(problem);
    this.#emptying.add(name);
    try {
      await deleteData(this.directory, name);
      this.#lastExits.delete(name);
    } finally {
      this.#emptying.delete(name);
    }
  }

  /** Returns why the node's data must be kept, or an empty string if it may be deleted. */
  #whyKeep(name: string): string {
    if (this.nodeNamed(name).isProphet) {
      return `${name} has the role prophet, and --fresh is only for data nodes: if its disk is lost, see \`mkv prophet replace --help\``;
    }
    if (this.isRunning(name)) {
      return `${name} is running: --fresh is for a node that was drained and has exited`;
    }
    if (this.#emptying.has(name)) return `The data of ${name} is already being deleted`;
    if (this.isDrained(name)) return '';
    if (this.isLeftBehind(name)) return leftBehindText(this.directory, name);
    return (
      `${name} is not known to be drained, so its data is kept: start it without --fresh, ` +
      'and it will exit if its store was permanently removed'
    );
  }

  /** Returns undefined if the node was not running. */
  async stop(name: string, graceMs: number): Promise<NodeExit | undefined> {
    this.nodeNamed(name);
    return await this.#running.get(name)?.stop(graceMs);
  }

  kill(): void {
    for (const child of this.#running.values()) child.kill();
  }

  /** Stops all nodes and prevents further starts. */
  async close(graceMs: number): Promise<void> {
    this.#isClosing = true;
    await Promise.all([...this.#running.values()].map((child) => child.stop(graceMs)));
    await this.#saved;
    await rm(runFileOf(this.#options.directory), { force: true });
  }

  #save(): void {
    const nodes: Record<string, number> = {};
    for (const [name, { pid }] of this.#running) if (pid !== undefined) nodes[name] = pid;
    const state = { supervisorPid: process.pid, nodes };
    this.#saved = this.#saved.then(() => writeRunState(this.directory, state));
  }
}
