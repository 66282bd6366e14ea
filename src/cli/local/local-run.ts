// Runs `mkv local` in the foreground: validates the setup, starts all nodes in parallel, reports
// when they are ready or exit, and stops them on request.

import { once } from 'node:events';
import { messageOf } from '../../lib/kernel/error-text.ts';
import type { JsonObject } from '../../lib/kernel/json-reader.ts';
import { CliError } from '../exit-codes.ts';
import type { Interrupts } from '../interrupts.ts';
import type { Terminal } from '../output/terminal.ts';
import { provideCertificates } from './certificates.ts';
import {
  type ClusterRequest,
  clusterFileOf,
  findIgnoredEdits,
  type LocalNode,
  planCluster,
  replaceCluster,
  writeCluster,
} from './cluster-file.ts';
import { alreadyRunning, isRunning, openControl } from './control-channel.ts';
import { handleControl } from './control-requests.ts';
import { claimDirectory, logFileOf, openDirectory, resetDirectory } from './directory.ts';
import { lockDirectory } from './directory-lock.ts';
import {
  directoryFlag,
  exitLine,
  finalText,
  type LocalRun,
  readyText,
  startingLine,
} from './messages.ts';
import { describeExit, type NodeExit } from './node-process.ts';
import { checkPorts, planEtcdPort } from './ports.ts';
import { checkProphetMembers } from './prophet-members.ts';
import { waitUntilReady } from './readiness.ts';
import { waitForLeftovers } from './run-file.ts';
import { STOP_GRACE_MS, Supervisor } from './supervisor.ts';
import { unprotect } from './unprotect.ts';

/** If the start takes longer than this, report what it is waiting for. */
const PROGRESS_DELAY_MS = 10_000;

export interface LocalRequest extends ClusterRequest {
  readonly directory: string;
  readonly isReset: boolean;
}

export interface LocalPorts {
  readonly terminal: Terminal;
  readonly interrupts: Interrupts;
  /** The program that each node runs. */
  readonly program: string;
}

/** The state of the start, updated by the readiness check and by node exits. */
interface Progress {
  isReady: boolean;
  /** Why the start failed. All nodes are stopped in that case. */
  failure: CliError | undefined;
}

/** Resolves after a graceful shutdown. A failed start stops all nodes and throws a CliError. */
export async function runLocal(request: LocalRequest, ports: LocalPorts): Promise<void> {
  await openDirectory(request.directory);
  const lock = await lockDirectory(request.directory);
  try {
    await runLocked(request, ports);
  } finally {
    await lock.release();
  }
}

async function runLocked(request: LocalRequest, ports: LocalPorts): Promise<void> {
  const run = await prepare(request, ports);
  const { cluster, directory } = run;
  const note = (line: string): void => ports.terminal.note(line);
  const tls = cluster.isTls ? await provideCertificates(directory, { cluster, note }) : undefined;
  const progress: Progress = { isReady: false, failure: undefined };
  const shutdown = new AbortController();
  const failed = new AbortController();
  const stop = AbortSignal.any([ports.interrupts.stop, shutdown.signal, failed.signal]);
  const onExit = (node: LocalNode, exit: NodeExit): void => {
    if (stop.aborted) return;
    // A node that was drained, left behind or wiped is not part of the cluster, so its exit does
    // not fail the start.
    if (progress.isReady || exit.isWanted || supervisor.isOut(node.name)) {
      ports.terminal.note(exitLine(run, node, exit));
      return;
    }
    progress.failure = startFailure(run, node, exit);
    failed.abort();
  };
  const onStart = (node: LocalNode, pid: number): void => {
    if (progress.isReady) ports.terminal.note(`${node.name} has started (pid ${pid})`);
  };
  const { program } = ports;
  const etcdPort = await planEtcdPort(cluster);
  const supervisor = new Supervisor({
    cluster,
    directory,
    etcdPort,
    tls,
    program,
    onStart,
    onExit,
  });
  const control = await openControl(directory, (request: JsonObject) =>
    handleControl(request, { supervisor, shutDown: () => shutdown.abort() }),
  );
  try {
    ports.terminal.note(startingLine(run));
    supervisor.startAll();
    progress.isReady = await waitForStart(supervisor, { terminal: ports.terminal, stop });
    if (progress.isReady) {
      // This clock counts from the start of the process.
      const tookMs = performance.now();
      const { terminal } = ports;
      terminal.out(readyText(run, { tookMs, supervisor, etcdPort, terminal }));
    }
    if (!stop.aborted) await once(stop, 'abort');
  } finally {
    await stopAll(supervisor, { ports, isQuiet: progress.failure !== undefined });
    await control.close();
  }
  if (progress.failure !== undefined) throw progress.failure;
  const again = `npx mkv local${directoryFlag(directory)}`;
  ports.terminal.note(
    `Stopped. The data stays in ${directory}: run \`${again}\` to start the cluster again`,
  );
}

/** Runs every check that is possible before a node starts. Rejected settings are not stored. */
async function prepare(request: LocalRequest, ports: LocalPorts): Promise<LocalRun> {
  const { terminal, program, interrupts } = ports;
  const { directory } = request;
  if (await isRunning(directory)) throw alreadyRunning(directory);
  const left = await waitForLeftovers(directory, (names) => {
    terminal.note(`Waiting for ${names.join(', ')} of the previous run to exit ...`);
  });
  if (left.length > 0) {
    terminal.note(
      `${left.join(', ')} of the previous run may still be running: see ${directory}/run.json`,
    );
  }
  const existing = await claimDirectory(directory);
  const planned = request.isReset
    ? replaceCluster(request, existing)
    : planCluster(request, existing);
  const { prophetMembers, warning } = checkProphetMembers(planned, clusterFileOf(directory));
  if (warning !== undefined) terminal.note(warning);
  const cluster = { ...planned, prophetMembers };
  const edits = request.isReset ? [] : await findIgnoredEdits(directory, request);
  for (const edit of edits) terminal.note(`${clusterFileOf(directory)}: ${edit}`);
  await checkPorts(cluster);
  if (request.isReset) await resetDirectory(directory);
  else if (existing?.isAuth === true && cluster.isAuth !== true) {
    const note = (line: string): void => terminal.note(line);
    await unprotect(cluster, { directory, program, note, stop: interrupts.stop });
    if (interrupts.stop.aborted)
      throw new CliError('failed', 'Interrupted: authentication stays on');
  }
  try {
    await writeCluster(directory, cluster);
  } catch (error) {
    throw new CliError('failed', `Cannot write to ${directory}: ${messageOf(error)}`);
  }
  return { cluster, directory, isNew: request.isReset || existing === undefined };
}

function startFailure({ directory }: LocalRun, node: LocalNode, exit: NodeExit): CliError {
  const final = finalText(directory, { node, exit });
  if (final !== undefined) return new CliError('failed', final);
  const why = exit.reason === '' ? describeExit(exit) : exit.reason;
  const log = logFileOf(directory, node.name);
  return new CliError('failed', `${node.name} could not start: ${why} (log: ${log})`);
}

async function waitForStart(
  supervisor: Supervisor,
  { terminal, stop }: { readonly terminal: Terminal; readonly stop: AbortSignal },
): Promise<boolean> {
  let missing = '';
  let isPatient = true;
  const tell = (): void => {
    if (missing !== '') terminal.note(`Still waiting for ${missing}`);
  };
  const timer = setTimeout(() => {
    isPatient = false;
    tell();
  }, PROGRESS_DELAY_MS);
  const onProgress = (problem: string): void => {
    missing = problem;
    if (!isPatient) tell();
  };
  const isReady = await waitUntilReady(supervisor.cluster.nodes, {
    signal: stop,
    tls: supervisor.tls,
    isGone: ({ name }) => supervisor.isOut(name),
    onProgress,
  });
  clearTimeout(timer);
  return isReady;
}

/** Stops all nodes gracefully and in parallel. A second Ctrl-C kills them. */
async function stopAll(
  supervisor: Supervisor,
  { ports, isQuiet }: { readonly ports: LocalPorts; readonly isQuiet: boolean },
): Promise<void> {
  const { force } = ports.interrupts;
  if (!isQuiet) ports.terminal.note('\nStopping ... (press Ctrl-C again to kill the nodes)');
  const closed = supervisor.close(force.aborted ? 0 : STOP_GRACE_MS);
  // `closed` resolves when the killed nodes have exited.
  const onForce = (): void => supervisor.kill();
  force.addEventListener('abort', onForce, { once: true });
  await closed;
  force.removeEventListener('abort', onForce);
}
