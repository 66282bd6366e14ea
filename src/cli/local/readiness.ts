// Waits for nodes through the public API: polls /readyz on each node, and then checks that the
// cluster has created its first shard.

import { SystemClock, sleep } from '../../lib/kernel/clock.ts';
import { parseObjectOrEmpty } from '../../lib/kernel/json-reader.ts';
import { counted } from '../../lib/kernel/quantity.ts';
import type { Security } from '../http/endpoints.ts';
import { exchange } from '../http/http-exchange.ts';
import type { LocalNode } from './cluster-file.ts';
import { LOCAL_HOST } from './ports.ts';

const POLL_MS = 60;
const RESPONSE_MS_MAX = 2_000;
const NAMES_MAX = 4;
const REASON_LENGTH_MAX = 80;

interface Probe {
  /** Cancels the wait. */
  readonly signal: AbortSignal;
  /** Undefined for plain text. */
  readonly tls?: Security | undefined;
}

export interface Waiting extends Probe {
  /** Called in each round. A node that is gone is not waited for. */
  isGone?(node: LocalNode): boolean;
  /** Called with a short description of what is missing, whenever that changes. */
  onProgress?(problem: string): void;
}

export function httpAddressOf(node: Pick<LocalNode, 'httpPort'>, isTls = false): string {
  return `${isTls ? 'https' : 'http'}://${LOCAL_HOST}:${node.httpPort}`;
}

/**
 * Returns true when all remaining nodes are ready and the cluster has bootstrapped. Returns false
 * if the signal aborts first or no node remains.
 */
export async function waitUntilReady(
  nodes: readonly LocalNode[],
  { isGone, onProgress, ...probe }: Waiting,
): Promise<boolean> {
  const { signal } = probe;
  const ready = new Set<LocalNode>();
  let known = '';
  while (!signal.aborted) {
    const present = nodes.filter((node) => isGone?.(node) !== true);
    if (present.length === 0) return false;
    const problem =
      (await findProblems(present, { ready, probe })) || (await clusterProblem(present, probe));
    if (problem === '') return !signal.aborted;
    if (problem !== known && !signal.aborted) onProgress?.(problem);
    known = problem;
    await sleep(new SystemClock(), POLL_MS, signal);
  }
  return false;
}

/** Probes the nodes that were not ready before. Returns an empty string if all are ready. */
async function findProblems(
  nodes: readonly LocalNode[],
  { ready, probe }: { readonly ready: Set<LocalNode>; readonly probe: Probe },
): Promise<string> {
  const probed = await Promise.all(
    nodes.map(async (node) => {
      const reason = ready.has(node) ? '' : await problemOf(node, probe);
      if (reason === '') ready.add(node);
      return { name: node.name, reason };
    }),
  );
  const waiting = probed.filter(({ reason }) => reason !== '');
  const [first] = waiting;
  if (first === undefined) return '';
  if (waiting.length === 1) return `${first.name} (${first.reason})`;
  const names =
    waiting.length <= NAMES_MAX
      ? waiting.map(({ name }) => name).join(', ')
      : counted(waiting.length, 'node');
  // The other reasons usually match the first.
  return `${names} (${first.name}: ${first.reason})`;
}

/** Returns why the node is not ready, or an empty string if it is. */
async function problemOf(node: LocalNode, probe: Probe): Promise<string> {
  const response = await ask(node, { path: '/readyz', ...probe });
  if (response === undefined) return 'no response yet';
  if (response.status === 200) return '';
  // Report the first failed check, because the others usually depend on it.
  const message = /^\[-\] \w+: (.*)$/m.exec(response.text)?.[1] ?? '';
  return message === '' ? `HTTP status ${response.status}` : message.slice(0, REASON_LENGTH_MAX);
}

async function clusterProblem(nodes: readonly LocalNode[], probe: Probe): Promise<string> {
  const [node] = nodes;
  if (node === undefined) return '';
  const response = await ask(node, { path: '/v1/cluster', ...probe });
  if (response?.status !== 200) return 'a Prophet leader';
  return parseObjectOrEmpty(response.text)['bootstrapped'] === true ? '' : 'the first shard';
}

/** Returns the state of one node for `status`. */
export async function probeNode(
  node: LocalNode,
  tls: Security | undefined,
): Promise<'ready' | 'not ready' | 'no answer'> {
  const response = await ask(node, { path: '/readyz', tls, signal: new AbortController().signal });
  if (response === undefined) return 'no answer';
  return response.status === 200 ? 'ready' : 'not ready';
}

async function ask(
  node: LocalNode,
  { path, tls, signal }: Probe & { readonly path: string },
): Promise<{ status: number; text: string } | undefined> {
  const url = `${httpAddressOf(node, tls !== undefined)}${path}`;
  try {
    const limit = AbortSignal.any([signal, AbortSignal.timeout(RESPONSE_MS_MAX)]);
    const { status, body } = await exchange(url, { method: 'GET', ...tls, signal: limit });
    return { status, text: Buffer.from(body).toString('utf8') };
  } catch {
    return undefined; // The node is not listening yet or is too slow, so it is not ready.
  }
}
