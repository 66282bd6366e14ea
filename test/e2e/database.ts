// The MatrixKV cluster that most scenarios use: `demo` in the namespace `kv`. It is created on
// demand, has the default protection, and is healthy before and after each scenario.

import { must } from '../../src/lib/kernel/assert.ts';
import { until } from '../harness/until.ts';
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
import { killProgram } from './machines.ts';
import { NodeApi } from './node-api.ts';
import { readSession } from './session.ts';

export const NAMESPACE = 'kv';
export const NAME = 'demo';
export const PROPHET_PODS = 3;
export const DATA_PODS = 4;
/** Short, so that tests do not wait long for a lost Node to count as down. */
export const DOWN_AFTER_MS = 20_000;
const REPLICATION = 3;
const CLUSTERS = `/apis/matrixkv.io/v1alpha1/namespaces/${NAMESPACE}/matrixkvclusters`;
const SELECTOR = `app.kubernetes.io/name=matrixkv,app.kubernetes.io/instance=${NAME}`;
const POLL_MS = 500;
/** The timeout for an existing cluster, which should already be healthy. */
const LOOK_MS = 180_000;
const MAKE_MS = 180_000;
const REPAIR_MS = 240_000;

const nodes = new NodeApi({ namespace: NAMESPACE, cluster: NAME });

export interface Cluster {
  readonly metadata: Meta;
  readonly spec: {
    readonly replication: number;
    readonly tls?: { readonly certificateDuration: string };
    readonly data: {
      readonly replicas: number;
      readonly config?: Readonly<Record<string, string>>;
    };
  };
  readonly status?: {
    readonly conditions?: readonly Condition[];
    readonly tls?: {
      readonly mode: 'Off' | 'Prefer' | 'Require';
      readonly audience: string;
      readonly rotation?: string;
      readonly authorities?: readonly { readonly fingerprint: string }[];
    };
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
 * Small shards ensure that there are several. The disk thresholds are high because all volumes
 * share the host's disk, which may be almost full.
 */
export const CONFIG = {
  'shard-capacity': '1MiB',
  'disk-crowded-percent': '97',
  'disk-full-percent': '98',
  'disk-exhausted-percent': '99',
  ballast: '0',
};

/** Overrides of the default cluster spec. */
export interface Variant {
  /** For a second cluster in the namespace, which only `applyDatabase` knows. */
  readonly name?: string;
  readonly image?: Image;
  readonly prophetPods?: number;
  readonly dataPods?: number;
  readonly whenDeleted?: 'Retain' | 'Delete';
  readonly tls?: object;
  readonly awaitRestore?: boolean;
  readonly replication?: number;
  readonly failover?: object;
  readonly storageClassName?: string;
  /** For both components. */
  readonly template?: object;
  /** The CPU request of each pod. */
  readonly cpu?: string;
  readonly config?: Readonly<Record<string, string>>;
}

function manifest(variant: Variant = {}): object {
  const { image = readSession().image, prophetPods = PROPHET_PODS } = variant;
  const { dataPods: replicas = DATA_PODS, whenDeleted = 'Retain' } = variant;
  const { repository, version } = image;
  const resources = { requests: { cpu: variant.cpu ?? '50m', memory: '128Mi' } };
  const storage = { size: '1Gi', storageClassName: variant.storageClassName };
  const config = { ...CONFIG, ...variant.config };
  const each = { storage, resources, config, template: variant.template };
  return {
    apiVersion: 'matrixkv.io/v1alpha1',
    kind: 'MatrixKVCluster',
    metadata: { name: variant.name ?? NAME, namespace: NAMESPACE },
    spec: {
      version,
      image: { repository },
      replication: variant.replication,
      prophet: { replicas: prophetPods, ...each },
      data: { replicas, ...each },
      failover: variant.failover ?? { downAfter: `${DOWN_AFTER_MS / 1_000}s`, replaceAfter: '60s' },
      persistentVolumeClaimRetentionPolicy: { whenDeleted },
      tls: variant.tls,
      awaitRestore: variant.awaitRestore,
    },
  };
}

/** Creates the cluster or restores its spec. Recreates it if it is open or stays unhealthy. */
export async function wholeDatabase(): Promise<void> {
  if ((await exists(`${CLUSTERS}/${NAME}`)) && (await isProtected())) {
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
  await applyDatabase(variant);
  await untilWhole(MAKE_MS);
}

/** Does not wait. */
export async function applyDatabase(variant: Variant): Promise<void> {
  await apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: NAMESPACE } });
  await apply(manifest(variant));
}

/** Writes enough to give the cluster at least one shard for each MiB. */
export async function fill(mebibytes: number): Promise<void> {
  const program = `
    import { randomBytes } from 'node:crypto';
    import { once } from 'node:events';
    import { readFileSync } from 'node:fs';
    import { request } from 'node:https';
    const { MKV_ENDPOINT, MKV_TLS_DIR } = process.env;
    const read = (file) => readFileSync(MKV_TLS_DIR + '/' + file);
    const init = { method: 'PUT', ca: read('ca.crt'), cert: read('tls.crt'), key: read('tls.key') };
    for (let n = 0; n < ${mebibytes * 16}; ) {
      const sent = request(MKV_ENDPOINT + '/v1/kv/filler-' + n, init).end(randomBytes(65536));
      const { statusCode } = (await once(sent, 'response'))[0].resume();
      if (statusCode < 300) n += 1;
      else if (statusCode === 401 || statusCode === 403) throw new Error('HTTP ' + statusCode);
    }`;
  const node = ['node', '--input-type=module', '--eval', program];
  await kubectl('exec', '-n', NAMESPACE, `${NAME}-data-0`, '--', ...node);
  await untilWhole(MAKE_MS);
}

export async function deleteDatabase(): Promise<void> {
  await kubectl('delete', 'namespace', NAMESPACE, '--ignore-not-found', '--timeout=120s');
}

/** Resolves with the elapsed milliseconds. */
export function untilWhole(withinMs: number): Promise<number> {
  return until({ what: `${NAME} is healthy`, withinMs, pollMs: POLL_MS }, whatIsMissing);
}

/** Resolves with the elapsed milliseconds. `problem` returns a failure message, or '' when done. */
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

/** Reads `status.tls`, which every release with TLS writes. */
export async function isProtected(): Promise<boolean> {
  return (await readCluster()).status?.tls?.mode === 'Require';
}

/** Queries the HTTP API of a pod that the Service would choose. */
export async function ask<Answer>(path: string): Promise<Answer> {
  return await nodes.askAny<Answer>(await dataPods(), path);
}

export async function askPod<Answer>(name: string, path: string): Promise<Answer> {
  const pod = await look<Pod>(`/api/v1/namespaces/${NAMESPACE}/pods/${name}`);
  return await nodes.ask<Answer>(pod, path);
}

/** Omits removed stores, which an earlier scenario may have left under the name of a pod. */
export async function readStores(): Promise<readonly Store[]> {
  const { stores } = await ask<{ readonly stores: readonly Store[] }>('/v1/stores');
  return stores.filter(({ state }) => state !== 'removed');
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

interface Claim {
  readonly metadata: Meta;
  readonly spec: { readonly storageClassName?: string };
  readonly status: { readonly capacity?: { readonly storage: string } };
}

export async function allClaims(): Promise<readonly Claim[]> {
  const path = `/api/v1/namespaces/${NAMESPACE}/persistentvolumeclaims`;
  return (await look<{ readonly items: readonly Claim[] }>(path)).items;
}

/** Does not wait for the deletion. */
export async function deleteWithVolume(...pods: readonly string[]): Promise<void> {
  const options = ['-n', NAMESPACE, '--wait=false'];
  await kubectl('delete', 'pvc', ...pods.map((pod) => `data-${pod}`), ...options);
  await kubectl('delete', 'pod', ...pods, ...options);
}

/** Where it can, it kills the process too, which could otherwise hand over its leadership. */
export async function destroyWithVolume(name: string): Promise<void> {
  const pod = (await dataPods()).find(({ metadata }) => metadata.name === name);
  await deleteWithVolume(name);
  if (readSession().ownsMachines) await killProgram(must(pod, `${name} exists`));
}

/** Returns the store that leads the most shards, excluding the one on the Node `notOn`. */
export async function busiestStore({ notOn = '' } = {}): Promise<Store> {
  const pods = await dataPods();
  const spared = pods.find(({ spec }) => spec.nodeName === notOn)?.metadata.name;
  const stores = (await readStores()).filter(
    ({ name, state }) => state === 'up' && name !== spared,
  );
  const [busiest] = stores.toSorted((a, b) => b.leaders - a.leaders || b.shards - a.shards);
  return must(busiest, 'A healthy cluster has a store that is up');
}

/** Returns the Node that runs a data pod. */
export async function machineOf(pod: string): Promise<string> {
  const found = (await dataPods()).find(({ metadata }) => metadata.name === pod);
  return must(found?.spec.nodeName, `${pod} is not scheduled on a Node`);
}

/** Toggles a harmless option that pods read only at start-up. */
export async function changeOption(...parts: readonly ('prophet' | 'data')[]): Promise<void> {
  const { config } = (await readCluster()).spec.data;
  const other = { config: { 'log-level': config?.['log-level'] === 'debug' ? 'info' : 'debug' } };
  await changeCluster(Object.fromEntries(parts.map((part) => [part, other])));
}

/** Runs `mkv` in a pod of the cluster, as an administrator does, and returns its output. */
export function mkv(...args: readonly string[]): Promise<string> {
  return kubectl('exec', '-n', NAMESPACE, `${NAME}-prophet-0`, '--', 'mkv', ...args);
}

/** Patches only the given fields of the spec. */
export async function changeCluster(spec: object): Promise<void> {
  const patch = ['--type=merge', '--patch', JSON.stringify({ spec })];
  await kubectl('patch', 'mkv', NAME, '-n', NAMESPACE, ...patch);
}

/** Returns why the cluster is not healthy, or '' if it is. */
async function whatIsMissing(): Promise<string> {
  const cluster = await readCluster();
  const ready = conditionOf(cluster, 'Ready');
  const isCurrent = ready?.observedGeneration === cluster.metadata.generation;
  if (ready?.status !== 'True' || !isCurrent) {
    return `Ready is ${ready?.status} (${ready?.reason}: ${ready?.message})`;
  }
  const idle = (await allPods()).find((pod) => !isReady(pod));
  if (idle !== undefined) return `${idle.metadata.name} is not ready`;
  if (cluster.spec.replication !== REPLICATION) return '';
  return await missingReplicas(cluster.spec.data.replicas);
}

/** Returns '' if exactly `storesWanted` stores exist, all are up, and no shard lacks a replica. */
export async function missingReplicas(storesWanted: number): Promise<string> {
  const stores = await readStores();
  const up = stores.filter(({ state }) => state === 'up');
  if (up.length !== storesWanted || stores.length !== storesWanted) {
    return `stores: ${stores.map(({ name, id, state }) => `${name} (${id}) ${state}`).join(', ')}`;
  }
  return await thinShards(up);
}

/** Resolves with the milliseconds until a new store has replaced the lost one in all shards. */
export function untilReplaced(lost: Store, storesWanted: number): Promise<number> {
  return untilTrue(`a new store replaces store ${lost.id}`, {
    withinMs: REPAIR_MS,
    problem: async () =>
      (await readStores()).some(({ id }) => id === lost.id)
        ? 'it is still there'
        : await missingReplicas(storesWanted),
  });
}

export async function thinShards(up: readonly Store[]): Promise<string> {
  const isUp = new Set(up.map(({ id }) => id));
  const thin = (await readShards()).find(
    (shard) => !isReplicatedOn(isUp, shard) || !isUp.has(shard.leaderStoreId),
  );
  return thin === undefined
    ? ''
    : `shard ${thin.id} is not fully replicated: ${JSON.stringify(thin)}`;
}

/** Whether the shard has all its voters on these stores, and no other replica. */
export function isReplicatedOn(storeIds: ReadonlySet<number>, { replicas }: Shard): boolean {
  const voters = replicas.filter(({ role, storeId }) => role === 'voter' && storeIds.has(storeId));
  return voters.length === REPLICATION && replicas.length === REPLICATION;
}
