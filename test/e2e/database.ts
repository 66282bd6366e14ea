// The MatrixKV cluster that most scenarios use: `demo` in the namespace `kv`. It is created on
// demand, and is healthy before and after each scenario.

import { must } from '../../src/kernel/assert.ts';
import { until } from '../process/until.ts';
import type { Image } from './chart.ts';
import {
  apply,
  type Condition,
  exists,
  isReady,
  kubectl,
  look,
  type Meta,
  type Pod,
  podsOf,
} from './kubernetes.ts';
import { readSession } from './session.ts';

export const NAMESPACE = 'kv';
export const NAME = 'demo';
export const PROPHET_PODS = 3;
export const DATA_PODS = 4;
/** Short, so that a test need not wait for long until a lost machine counts as lost. */
export const DOWN_AFTER_MS = 20_000;
const REPLICATION = 3;
const CLUSTERS = `/apis/matrixkv.io/v1alpha1/namespaces/${NAMESPACE}/matrixkvclusters`;
const SELECTOR = `app.kubernetes.io/instance=${NAME}`;
const POLL_MS = 500;
/** For a cluster that is to be whole already. */
const LOOK_MS = 180_000;
const MAKE_MS = 180_000;

export interface Cluster {
  readonly metadata: Meta;
  readonly spec: {
    readonly data: {
      readonly replicas: number;
      readonly config?: Readonly<Record<string, string>>;
    };
  };
  readonly status?: {
    readonly conditions?: readonly Condition[];
    readonly volumesDeletedWithCluster?: boolean;
    readonly operation?: { readonly type: string; readonly pod?: string; readonly step?: string };
  };
}

export interface Store {
  readonly id: number;
  readonly name: string;
  readonly state: 'up' | 'disconnected' | 'down' | 'draining' | 'removed';
  readonly shards: number;
  readonly leaders: number;
}

export interface Shard {
  readonly id: number;
  readonly replicas: readonly { readonly storeId: number; readonly role: 'voter' | 'learner' }[];
  readonly leaderStoreId: number;
}

/**
 * Small shards, so that there are several; and all volumes lie on the disk of one machine, which
 * may be quite full.
 */
const CONFIG = {
  'shard-capacity': '1MiB',
  'disk-crowded-percent': '97',
  'disk-full-percent': '98',
  'disk-exhausted-percent': '99',
  ballast: '0',
};

/** How a scenario's cluster differs from the usual one. */
export interface Variant {
  readonly image?: Image;
  readonly prophetPods?: number;
  readonly whenDeleted?: 'Retain' | 'Delete';
}

function manifest(variant: Variant = {}): object {
  const { image = readSession().image, prophetPods = PROPHET_PODS } = variant;
  const { whenDeleted = 'Retain' } = variant;
  const { repository, version } = image;
  const resources = { requests: { cpu: '50m', memory: '128Mi' } };
  const storage = { size: '1Gi' };
  const each = { storage, resources, config: CONFIG };
  return {
    apiVersion: 'matrixkv.io/v1alpha1',
    kind: 'MatrixKVCluster',
    metadata: { name: NAME, namespace: NAMESPACE },
    spec: {
      version,
      image: { repository },
      prophet: { replicas: prophetPods, ...each },
      data: { replicas: DATA_PODS, ...each },
      failover: { downAfter: `${DOWN_AFTER_MS / 1_000}s`, replaceAfter: '60s' },
      persistentVolumeClaimRetentionPolicy: { whenDeleted },
    },
  };
}

/**
 * Makes the cluster, or brings its description back to what it was. One that cannot be mended is
 * made anew.
 */
export async function wholeDatabase(): Promise<void> {
  if (await exists(`${CLUSTERS}/${NAME}`)) {
    await apply(manifest());
    const isWhole = await untilWhole(LOOK_MS).then(
      () => true,
      () => false,
    );
    if (isWhole) return;
  }
  await createDatabase();
}

/** Replaces an existing cluster. The next `wholeDatabase()` restores the usual spec. */
export async function createDatabase(variant: Variant = {}): Promise<void> {
  await deleteDatabase();
  await apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: NAMESPACE } });
  await apply(manifest(variant));
  await untilWhole(MAKE_MS);
}

export async function deleteDatabase(): Promise<void> {
  await kubectl('delete', 'namespace', NAMESPACE, '--ignore-not-found', '--timeout=120s');
}

/** Resolves with the milliseconds that it took. */
export function untilWhole(withinMs: number): Promise<number> {
  return until({ what: `${NAME} is healthy`, withinMs, pollMs: POLL_MS }, whatIsMissing);
}

/** Resolves with the milliseconds that it took; `problem` answers in the words of a failed test. */
export function untilTrue(
  what: string,
  { withinMs, problem }: { readonly withinMs: number; readonly problem: () => Promise<string> },
): Promise<number> {
  return until({ what, withinMs, pollMs: POLL_MS }, problem);
}

export function readCluster(): Promise<Cluster> {
  return look<Cluster>(`${CLUSTERS}/${NAME}`);
}

export function conditionOf({ status }: Cluster, type: string): Condition | undefined {
  return status?.conditions?.find((condition) => condition.type === type);
}

/** What the database itself says, through its Service. */
export function ask<Answer>(path: string): Promise<Answer> {
  return look<Answer>(`/api/v1/namespaces/${NAMESPACE}/services/${NAME}:http/proxy${path}`);
}

export async function readStores(): Promise<readonly Store[]> {
  return (await ask<{ readonly stores: readonly Store[] }>('/v1/stores')).stores;
}

export async function readShards(): Promise<readonly Shard[]> {
  return (await ask<{ readonly shards: readonly Shard[] }>('/v1/shards')).shards;
}

export function dataPods(): Promise<readonly Pod[]> {
  return podsOf(NAMESPACE, `${SELECTOR},app.kubernetes.io/component=data`);
}

export function allPods(): Promise<readonly Pod[]> {
  return podsOf(NAMESPACE, SELECTOR);
}

export async function allClaims(): Promise<readonly { readonly metadata: Meta }[]> {
  const path = `/api/v1/namespaces/${NAMESPACE}/persistentvolumeclaims`;
  return (await look<{ readonly items: readonly { readonly metadata: Meta }[] }>(path)).items;
}

/** Does not wait for the deletion. */
export async function deleteWithVolume(...pods: readonly string[]): Promise<void> {
  const options = ['-n', NAMESPACE, '--wait=false'];
  await kubectl('delete', 'pvc', ...pods.map((pod) => `data-${pod}`), ...options);
  await kubectl('delete', 'pod', ...pods, ...options);
}

/** The one that leads most shards; `notOn` is a machine that must go on. */
export async function busiestStore({ notOn = '' } = {}): Promise<Store> {
  const pods = await dataPods();
  const spared = pods.find(({ spec }) => spec.nodeName === notOn)?.metadata.name;
  const stores = (await readStores()).filter(
    ({ name, state }) => state === 'up' && name !== spared,
  );
  const [busiest] = stores.toSorted((a, b) => b.leaders - a.leaders || b.shards - a.shards);
  return must(busiest, 'A healthy cluster has a store that is up');
}

/** Where a data pod runs. */
export async function machineOf(pod: string): Promise<string> {
  const found = (await dataPods()).find(({ metadata }) => metadata.name === pod);
  return must(found?.spec.nodeName, `${pod} is not scheduled on a Node`);
}

/**
 * Changes an option that pods read when they start, and that makes no other difference to anybody.
 */
export async function changeOption(...parts: readonly ('prophet' | 'data')[]): Promise<void> {
  const { config } = (await readCluster()).spec.data;
  const other = { config: { 'log-level': config?.['log-level'] === 'debug' ? 'info' : 'debug' } };
  await changeCluster(Object.fromEntries(parts.map((part) => [part, other])));
}

/** Changes some fields of its description, and no others. */
export async function changeCluster(spec: object): Promise<void> {
  const patch = ['--type=merge', '--patch', JSON.stringify({ spec })];
  await kubectl('patch', 'mkv', NAME, '-n', NAMESPACE, ...patch);
}

/** Of what makes a cluster whole; empty when nothing is missing. */
async function whatIsMissing(): Promise<string> {
  const cluster = await readCluster();
  const ready = conditionOf(cluster, 'Ready');
  const isCurrent = ready?.observedGeneration === cluster.metadata.generation;
  if (ready?.status !== 'True' || !isCurrent) {
    return `Ready is ${ready?.status} (${ready?.reason}: ${ready?.message})`;
  }
  const idle = (await allPods()).find((pod) => !isReady(pod));
  if (idle !== undefined) return `${idle.metadata.name} is not ready`;
  return await missingReplicas(cluster.spec.data.replicas);
}

/** Each shard has all its replicas on stores that are up, and there are no others. */
export async function missingReplicas(storesWanted: number): Promise<string> {
  const stores = (await readStores()).filter(({ state }) => state !== 'removed');
  const up = stores.filter(({ state }) => state === 'up');
  if (up.length !== storesWanted || stores.length !== storesWanted) {
    return `stores: ${stores.map(({ name, id, state }) => `${name} (${id}) ${state}`).join(', ')}`;
  }
  return await thinShards(up);
}

export async function thinShards(up: readonly Store[]): Promise<string> {
  const isUp = new Set(up.map(({ id }) => id));
  const thin = (await readShards()).find(({ replicas, leaderStoreId }) => {
    const voters = replicas.filter(({ role, storeId }) => role === 'voter' && isUp.has(storeId));
    const isFull = voters.length === REPLICATION && replicas.length === REPLICATION;
    return !isFull || !isUp.has(leaderStoreId);
  });
  return thin === undefined
    ? ''
    : `shard ${thin.id} is not fully replicated: ${JSON.stringify(thin)}`;
}
