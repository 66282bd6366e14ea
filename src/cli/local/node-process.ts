// Runs one node as a child process. The node writes to its own log file and holds the read end of a
// pipe. When the supervisor exits for any reason, the pipe closes and the node shuts down.

import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import module from 'node:module';
import { NODE_EXIT_CODES } from '../../lib/kernel/cluster/node-exit-codes.ts';
import { messageOf } from '../../lib/kernel/error-text.ts';
import { CliError } from '../exit-codes.ts';
import { RUNTIME_FLAGS } from '../runtime-flags.ts';
import { isFounder, type LocalCluster, type LocalNode, rolesOf } from './cluster-file.ts';
import { dataDirectoryOf, logFileOf, tlsDirectoryOf } from './directory.ts';
import { logSize, readExitMessage } from './exit-message.ts';
import { nodeEnvironment } from './node-variables.ts';
import { ETCD_PORT, type EtcdPort, LOCAL_HOST } from './ports.ts';

const MAX_REPLICAS = 3;

export interface NodeExit {
  readonly code: number | undefined;
  readonly signal: string | undefined;
  /** The node's exit message, if it printed one. */
  readonly reason: string;
  /** Whether the supervisor requested the stop. */
  readonly isWanted: boolean;
}

export interface NodeProcessOptions {
  readonly cluster: LocalCluster;
  readonly node: LocalNode;
  readonly directory: string;
  readonly etcdPort: EtcdPort;
  readonly program: string;
}

export function nodeFlags({ cluster, node, directory, etcdPort }: NodeProcessOptions): string[] {
  const hasEtcdPort = typeof etcdPort === 'object' && etcdPort.node === node.name;
  const prophets = cluster.nodes.filter(isFounder);
  const members = prophets.map(({ name, peerPort }) => `${name}=${LOCAL_HOST}:${peerPort}`);
  const flags: Readonly<Record<string, string>> = {
    name: node.name,
    'data-dir': dataDirectoryOf(directory, node.name),
    'cluster-id': cluster.clusterId,
    roles: rolesOf(node),
    listen: `${LOCAL_HOST}:${node.peerPort}`,
    http: `${LOCAL_HOST}:${node.httpPort}`,
    ...(hasEtcdPort && { 'etcd-listen': `${LOCAL_HOST}:${ETCD_PORT}` }),
    'initial-prophet': members.join(','),
    'max-replicas': String(Math.min(MAX_REPLICAS, cluster.nodes.length)),
    'shard-capacity': String(cluster.shardCapacityBytes),
    'log-format': 'json',
    ...(cluster.isTls === true && { 'tls-dir': tlsDirectoryOf(directory, node.name) }),
  };
  const pairs = Object.entries(flags).flatMap(([name, value]) => [`--${name}`, value]);
  // The founders need `--join` too: with empty disks, they could start a second cluster.
  const join = [cluster, ...cluster.nodes].some(({ isJoining }) => isJoining) ? ['--join'] : [];
  const auth = cluster.isAuth === true ? ['--auth'] : [];
  return [...pairs, ...join, ...auth, '--create-default-keyspace', '--exit-with-parent'];
}

export class NodeProcess {
  readonly #child: ChildProcess;
  #isStopWanted = false;
  /** Resolves when the process has exited; never rejects. */
  readonly exited: Promise<NodeExit>;

  constructor(options: NodeProcessOptions) {
    const logFile = logFileOf(options.directory, options.node.name);
    const logStart = logSize(logFile);
    const log = openLog(logFile);
    this.#child = spawn(
      process.execPath,
      [...RUNTIME_FLAGS, options.program, ...nodeFlags(options)],
      {
        stdio: ['pipe', log, log],
        env: { ...nodeEnvironment(process.env), ...compileCache() },
      },
    );
    closeSync(log);
    // The pipe fails if the node exits first, and `exited` reports that.
    this.#child.stdin?.on('error', () => {});
    this.exited = new Promise((resolve) => {
      const finish = (exit: Pick<NodeExit, 'code' | 'signal'>, reason?: string): void => {
        const message = reason ?? readExitMessage(logFile, logStart);
        resolve({ ...exit, reason: message, isWanted: this.#isStopWanted });
      };
      this.#child.once('exit', (code, signal) => {
        finish({ code: code ?? undefined, signal: signal ?? undefined });
      });
      this.#child.once('error', (error) => {
        if (this.#child.pid !== undefined) return;
        finish(
          { code: undefined, signal: undefined },
          `Cannot start the process: ${error.message}`,
        );
      });
    });
  }

  /** Undefined if the process could not be spawned. */
  get pid(): number | undefined {
    return this.#child.pid;
  }

  kill(): void {
    this.#isStopWanted = true;
    this.#child.kill('SIGKILL');
  }

  /** Sends SIGTERM, and SIGKILL after `graceMs`. With 0, sends only SIGKILL. */
  async stop(graceMs: number): Promise<NodeExit> {
    this.#isStopWanted = true;
    this.#child.kill(graceMs === 0 ? 'SIGKILL' : 'SIGTERM');
    const timer = setTimeout(() => this.#child.kill('SIGKILL'), graceMs);
    const exit = await this.exited;
    clearTimeout(timer);
    return exit;
  }
}

/**
 * The store was decommissioned, so the node exits whenever it starts with this data directory. A
 * Prophet member keeps running without its store and never exits for this reason.
 */
export function isDrained({ isProphet }: Pick<LocalNode, 'isProphet'>, exit: NodeExit): boolean {
  return !isProphet && exit.code === NODE_EXIT_CODES.storeRemoved;
}

/**
 * The cluster was recovered without this data directory (ADR 0017). It may hold the last copy of
 * some data, because the user may only have forgotten to apply the plan here. Unlike a drained
 * directory, it is never deleted.
 */
export function isLeftBehind(exit: NodeExit): boolean {
  return exit.code === NODE_EXIT_CODES.leftBehind;
}

/** A Prophet member lost its disk. It can start again after `mkv prophet replace`. */
export function needsReplacement(exit: NodeExit): boolean {
  return exit.code === NODE_EXIT_CODES.forgottenMember;
}

/** A restart would fail the same way. The node's exit message contains the remedy. */
export function hasUnusableDisk(exit: NodeExit): boolean {
  return exit.code === NODE_EXIT_CODES.foreign || exit.code === NODE_EXIT_CODES.damaged;
}

export function describeExit(exit: NodeExit): string {
  const how =
    exit.signal === undefined
      ? `exited with code ${exit.code ?? 'unknown'}`
      : `was terminated by ${exit.signal}`;
  return exit.reason === '' || exit.code === 0 ? how : `${how}: ${exit.reason}`;
}

function openLog(path: string): number {
  try {
    return openSync(path, 'a');
  } catch (error) {
    throw new CliError('failed', `Cannot write the log ${path}: ${messageOf(error)}`);
  }
}

/** Lets the nodes share this command's compile cache, if it is enabled. */
function compileCache(): { readonly NODE_COMPILE_CACHE?: string } {
  const directory = module.getCompileCacheDir();
  return directory === undefined ? {} : { NODE_COMPILE_CACHE: directory };
}
