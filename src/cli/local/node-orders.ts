// Starts and stops nodes of the running local cluster, and reports the result for each.

import type { JsonObject } from '../../lib/kernel/json-reader.ts';
import { formatDuration } from '../../lib/kernel/quantity.ts';
import { CliError, usageError } from '../exit-codes.ts';
import type { LocalNode } from './cluster-file.ts';
import { finalText, startCommand } from './messages.ts';
import { describeExit } from './node-process.ts';
import { httpAddressOf, waitUntilReady } from './readiness.ts';
import type { Supervisor } from './supervisor.ts';

const READY_WAIT_MS = 15_000;
/**
 * No node can become ready without a Prophet quorum. In that case, wait only long enough to see
 * that the node does not exit immediately.
 */
const NO_QUORUM_WAIT_MS = 3_000;

interface Outcome {
  readonly name: string;
  readonly pid: number | undefined;
  readonly state: 'ready' | 'not ready' | 'running' | 'stopped' | 'ended';
  readonly message: string;
}

/**
 * Starts the named nodes in parallel, or without names all stopped nodes that are not drained. A
 * node that runs but waits for others counts as started. A node that exits is a failure.
 */
export async function startNodes(
  supervisor: Supervisor,
  names: readonly string[],
): Promise<JsonObject> {
  const nodes =
    names.length > 0
      ? names.map((name) => supervisor.nodeNamed(name))
      : supervisor.cluster.nodes.filter(
          ({ name }) => !supervisor.isRunning(name) && !supervisor.isDrained(name),
        );
  if (nodes.length === 0) return { message: 'All nodes are already running', nodes: [] };
  const startedAt = performance.now();
  const stopped = nodes.filter(({ name }) => !supervisor.isRunning(name));
  // Start all nodes before waiting for any, because they may need each other to become ready.
  for (const { name } of stopped) supervisor.start(name);
  const outcomes = await Promise.all(
    nodes.map((node) =>
      stopped.includes(node)
        ? awaitStart(supervisor, { node, startedAt })
        : outcomeOf(supervisor, { node, state: 'running', how: 'is already running' }),
    ),
  );
  const ended = outcomes.filter(({ state }) => state === 'ended');
  if (ended.length > 0)
    throw new CliError('failed', ended.map(({ message }) => message).join('; '));
  return responseWith(outcomes);
}

/** Deletes the data of one drained node and starts it as a new store. */
export async function startFresh(
  supervisor: Supervisor,
  names: readonly string[],
): Promise<JsonObject> {
  const [name] = names;
  if (name === undefined || names.length > 1) {
    throw usageError('--fresh deletes data and requires exactly one node name');
  }
  await supervisor.empty(name);
  return await startNodes(supervisor, [name]);
}

/** Stops the named nodes in parallel, or all nodes if `names` is empty. */
export async function stopNodes(
  supervisor: Supervisor,
  { names, graceMs }: { readonly names: readonly string[]; readonly graceMs: number },
): Promise<JsonObject> {
  const { nodes } = supervisor.cluster;
  const chosen = names.length === 0 ? nodes : names.map((name) => supervisor.nodeNamed(name));
  const outcomes = await Promise.all(
    chosen.map(async ({ name }): Promise<Outcome> => {
      const pid = supervisor.pidOf(name);
      const exit = await supervisor.stop(name, graceMs);
      const message =
        exit === undefined ? `${name} was not running` : `${name} (pid ${pid}) is stopped`;
      return { name, pid, state: 'stopped', message };
    }),
  );
  return responseWith(outcomes);
}

async function awaitStart(
  supervisor: Supervisor,
  { node, startedAt }: { readonly node: LocalNode; readonly startedAt: number },
): Promise<Outcome> {
  let missing = '';
  const lacksQuorum = describeMissingQuorum(supervisor) !== '';
  const isReady = await waitUntilReady([node], {
    signal: AbortSignal.timeout(lacksQuorum ? NO_QUORUM_WAIT_MS : READY_WAIT_MS),
    tls: supervisor.tls,
    isGone: () => !supervisor.isRunning(node.name),
    onProgress: (problem) => {
      missing = problem;
    },
  });
  if (!supervisor.isRunning(node.name)) return endedOutcome(supervisor, node);
  const took = formatDuration(performance.now() - startedAt);
  if (isReady) {
    const how = `is ready after ${took}: ${httpAddressOf(node, supervisor.cluster.isTls)}`;
    return outcomeOf(supervisor, { node, state: 'ready', how });
  }
  const missingQuorum = describeMissingQuorum(supervisor);
  const how =
    missingQuorum === ''
      ? `is running, but after ${took} is still waiting for ${missing}`
      : `is running ${missingQuorum}`;
  return outcomeOf(supervisor, { node, state: 'not ready', how });
}

/** Names the stopped members if Prophet lacks a majority; otherwise empty. */
function describeMissingQuorum(supervisor: Supervisor): string {
  const prophets = supervisor.cluster.nodes.filter(({ isProphet }) => isProphet);
  const members = prophets.map(({ name }) => name);
  const stopped = members.filter((name) => !supervisor.isRunning(name));
  if (members.length - stopped.length > members.length / 2) return '';
  const needed = `a majority of ${members.join(', ')}`;
  const missing = `${stopped.join(', ')} ${stopped.length === 1 ? 'is' : 'are'} stopped`;
  return `and waiting for ${needed}, because ${missing}. Start all: ${startCommand(supervisor.directory)}`;
}

interface Running {
  readonly node: LocalNode;
  readonly state: Outcome['state'];
  /** The text that follows the node's name. */
  readonly how: string;
}

function outcomeOf(supervisor: Supervisor, { node, state, how }: Running): Outcome {
  const { name } = node;
  const pid = supervisor.pidOf(name);
  return { name, pid, state, message: `${name} (pid ${pid}) ${how}` };
}

function endedOutcome(supervisor: Supervisor, node: LocalNode): Outcome {
  const { name } = node;
  const exit = supervisor.lastExitOf(name);
  const final = exit === undefined ? undefined : finalText(supervisor.directory, { node, exit });
  const how = exit === undefined ? 'exited immediately' : describeExit(exit);
  const message = final ?? `${name} ${how}`;
  return { name, pid: undefined, state: 'ended', message };
}

function responseWith(outcomes: readonly Outcome[]): JsonObject {
  const nodes = outcomes.map(({ name, pid, state }) => ({ name, pid, state }));
  return { message: outcomes.map(({ message }) => message).join('\n'), nodes };
}
