// Asks the pod of a continuous backup what it has saved. The operator polls, because the pod has no
// API token.

import { isIPv6 } from 'node:net';
import { COVERAGE, COVERAGE_PATH, type KeyspaceCoverage } from '../../../lib/api/follow-targets.ts';
import { messageOf } from '../../../lib/kernel/error-text.ts';
import { parseObject } from '../../../lib/kernel/json-reader.ts';
import { checked } from '../../../lib/kernel/json-shape.ts';
import { FOLLOWER_PORT } from '../../cluster/names.ts';
import type { Fetch } from '../../database/database-client.ts';
import type { Pod } from '../../kube/objects.ts';

export type Report =
  /** Without `hasPeriods`, the pod's mkv reports only the lags. */
  | { readonly state: 'following'; readonly keyspaces: Keyspaces; readonly hasPeriods: boolean }
  | { readonly state: 'starting' }
  | {
      readonly state: 'failing' | 'unreachable';
      readonly problem: string;
      readonly isMissing?: boolean | undefined;
    };

type Keyspaces = readonly KeyspaceCoverage[];

export const NOT_STARTED: Report = { state: 'starting' };

const TIMEOUT_MS = 3_000;
/** Enough for several thousand keyspaces that all report a problem. */
const LENGTH_MAX = 4 * 2 ** 20;
const LAG = /^matrixkv_backup_follow_lag_seconds\{keyspace="([-a-z0-9]+)"\} ([\d.]+)$/gm;

/** Returns the report of each target by its name. Never rejects. */
export async function readReports(
  pod: Pod | undefined,
  fetch: Fetch,
): Promise<(target: string) => Report> {
  const address = pod?.status?.podIP;
  if (pod === undefined || address === undefined) return () => NOT_STARTED;
  const origin = `http://${isIPv6(address) ? `[${address}]` : address}:${FOLLOWER_PORT}`;
  const get = (path: string): ReturnType<Fetch> =>
    fetch(origin + path, {
      method: 'GET',
      timeoutMs: TIMEOUT_MS,
      lengthMax: LENGTH_MAX,
      tls: undefined,
    });
  try {
    const response = await get(COVERAGE_PATH);
    // The pod runs the release of the nodes, and that of 0.2.0 has only the metrics.
    if (response.status === 404) return lagsIn(textOf(await get('/metrics')));
    return reportsIn(textOf(response));
  } catch (error) {
    const problem = `cannot read port ${FOLLOWER_PORT} of pod ${pod.metadata.name}, which a NetworkPolicy must open to the operator: ${messageOf(error)}`;
    return () => ({ state: 'unreachable', problem });
  }
}

function reportsIn(text: string): (target: string) => Report {
  const { targets } = checked(parseObject(text), COVERAGE);
  return (target) => {
    const { keyspaces, problem, isMissing } = targets.find(({ name }) => name === target) ?? {};
    if (keyspaces !== undefined) return { state: 'following', keyspaces, hasPeriods: true };
    return problem === undefined ? NOT_STARTED : { state: 'failing', problem, isMissing };
  };
}

function lagsIn(metrics: string): () => Report {
  const keyspaces = Array.from(metrics.matchAll(LAG), ([, name = '', seconds]) => ({
    name,
    lagMs: Number(seconds) * 1000,
  }));
  return () => ({ state: 'following', keyspaces, hasPeriods: false });
}

function textOf({ status, text }: Awaited<ReturnType<Fetch>>): string {
  if (status !== 200) throw new Error(`HTTP status ${status}`);
  return text;
}
