// Runs the operator's controller, watches and queue against a real API server and controller
// manager, with the chart's permissions. No container runs there, so the harness reports pods as
// ready in place of a kubelet, and responds in place of Prophet.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { parse, parseAllDocuments } from 'yaml';
import { must } from '../../../src/lib/kernel/assert.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import type { JsonObject } from '../../../src/lib/kernel/json-reader.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { MetricValues } from '../../../src/lib/telemetry/metric-values.ts';
import { certificatesIn } from '../../../src/lib/tls/pem.ts';
import { BackupOperator } from '../../../src/operator/backup/backup-operator.ts';
import type { MatrixKVCluster } from '../../../src/operator/cluster/custom-resource.ts';
import { Controller } from '../../../src/operator/controller.ts';
import { DatabaseClient, type Fetch } from '../../../src/operator/database/database-client.ts';
import { httpFetch } from '../../../src/operator/database/http-fetch.ts';
import { KeyspaceOperator } from '../../../src/operator/keyspace/keyspace-operator.ts';
import { connectApiServer } from '../../../src/operator/kube/api-server.ts';
import { KINDS, type Kind, type ObjectKey } from '../../../src/operator/kube/kube-client.ts';
import { formatKey, keyOf, parseKey } from '../../../src/operator/kube/object-key.ts';
import type { ConfigMap, KubeObject, Pod, Secret } from '../../../src/operator/kube/objects.ts';
import { OPERATOR_METRICS } from '../../../src/operator/metrics.ts';
import { advanceMove } from '../../../src/operator/move/advance-move.ts';
import { keyPairIn } from '../../../src/operator/observe/certificates.ts';
import { ALL_CLUSTERS } from '../../../src/operator/observe/cluster-objects.ts';
import { Watches } from '../../../src/operator/observe/watches.ts';
import { WorkQueue } from '../../../src/operator/runtime/work-queue.ts';
import { type Gauge, StatusGauges } from '../../../src/operator/status/status-gauges.ts';
import { clusterJson, storeJson } from '../../../src/operator/testing/node-responses.ts';
import { TLS_OPTIONS } from '../../../src/operator/testing/test-world.ts';
import { ApiServer } from '../../harness/api-server.ts';
import type { Program } from '../../harness/programs.ts';
import { until } from '../../harness/until.ts';

const WAIT_MS_MAX = 30_000;
const CLUSTER_ID = 'demo-id';
/** The name and the pod IP of a second cluster, to which keyspaces move. */
export const NEXT = { name: 'next', podIP: '10.0.0.2' } as const;
const SYSTEM = '/api/v1/namespaces/matrixkv-system';
const RBAC = '/apis/rbac.authorization.k8s.io/v1';
const MERGE_PATCH = 'application/merge-patch+json';

export interface ControlPlane {
  readonly server: ApiServer;
  readonly operatorToken: string;
}

/** `kinds` are further CRDs, which the garbage collector must know from its start. */
export async function startControlPlane(
  kube: Program,
  kinds: readonly Kind[] = [],
): Promise<ControlPlane> {
  const server = await ApiServer.start(kube);
  try {
    const read = (file: string): Promise<string> =>
      readFile(join(import.meta.dirname, file), 'utf8');
    for (const { plural } of [...kinds, KINDS.cluster]) {
      const definition = parse(await read(`../../../deploy/crds/${plural}.yaml`));
      await post(server, '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', definition);
    }
    await post(server, '/api/v1/namespaces', { metadata: { name: 'matrixkv-system' } });
    await post(server, `${SYSTEM}/serviceaccounts`, { metadata: { name: 'matrixkv-operator' } });
    for (const document of parseAllDocuments(await read('../chart/golden/default.yaml'))) {
      const object = document.toJS();
      if (!object?.kind.startsWith('ClusterRole')) continue;
      await post(server, `${RBAC}/${object.kind.toLowerCase()}s`, object);
    }
    await until({ what: 'the CRD is served', withinMs: WAIT_MS_MAX }, async () => {
      const { body } = await server.call({ method: 'GET', path: '/apis' });
      return JSON.stringify(body).includes('matrixkv.io') ? '' : 'it is not in the discovery';
    });
    await server.startControllers(kube);
    const issued = await post(server, `${SYSTEM}/serviceaccounts/matrixkv-operator/token`, {});
    return { server, operatorToken: Object(issued).status.token };
  } catch (error) {
    await server.close();
    throw error;
  }
}

export async function post(server: ApiServer, path: string, body: unknown): Promise<unknown> {
  const response = await server.call({ method: 'POST', path, body });
  assert.equal(response.status, 201, JSON.stringify(response.body));
  return response.body;
}

/** One namespace with the cluster `demo`, and an operator that watches only that namespace. */
export class Scenario {
  readonly namespace: string;
  /** The user's client. */
  readonly admin: ReturnType<typeof connectApiServer>;
  /** Prophet's stores. Drains complete only when a test sets `removed`. */
  readonly stores = [0, 1, 2, 3].map((n) => ({
    ...storeJson(n, { address: `demo-data-${n}:9080` }),
  }));
  /** Prophet's members, which change only when a test changes them. */
  readonly members = [0, 1, 2].map((n) => ({
    id: n + 1,
    name: `demo-prophet-${n}`,
    state: 'voter' as const,
    isUp: true,
    isCaughtUp: true,
  }));
  /** Every Ready reason that the operator reported in an event, and the reasons of its actions. */
  readonly events: string[] = [];
  /** The response to GET /v1/restore. */
  restore: JsonObject = { state: 'in-use' };
  clusterVersion = 17;
  /** The URL of a real node, which serves the requests about keyspaces and users. */
  keyspaceNode: string | undefined;
  /** The same for the cluster `NEXT`. */
  nextNode: string | undefined;
  /** Whether the operator misses the response to a request that a real node has executed. */
  losesResponse: (request: string) => boolean = () => false;
  /** Whether that node also serves /v1/health, and so shows which certificate it has loaded. */
  isHealthReal = false;
  /** The URL of a real `mkv backup follow`, which stands for every pod of a continuous backup. */
  follower: string | undefined;
  /** The operator watches these too. */
  otherNamespaces: readonly string[] = [];
  /** The warnings that the operator logged about backups and keyspaces. */
  readonly warnings: string[] = [];
  /** The gauges of backups and keyspaces, by resource. */
  readonly gauges = new Map<string, readonly Gauge[]>();
  readonly #plane: ControlPlane;
  readonly #clock = new SystemClock();
  #operator: { readonly queue: WorkQueue; close(): Promise<void> } | undefined;
  #reconciles = 0;

  private constructor(plane: ControlPlane, namespace: string) {
    this.#plane = plane;
    this.namespace = namespace;
    this.admin = this.#connect(undefined);
  }

  static async open(t: TestContext, plane: ControlPlane, namespace: string): Promise<Scenario> {
    await post(plane.server, '/api/v1/namespaces', { metadata: { name: namespace } });
    const scenario = new Scenario(plane, namespace);
    t.after(async () => {
      await scenario.stopOperator();
      scenario.admin.close();
    });
    return scenario;
  }

  async startOperator({ withBackups = false, withKeyspaces = false } = {}): Promise<void> {
    const api = this.#connect(this.#plane.operatorToken);
    const namespaces = [this.namespace, ...this.otherNamespaces];
    // The real table, because a label that it lacks crashes the operator.
    const metrics = new MetricValues(OPERATOR_METRICS);
    const observer = { ...NOOP_OBSERVER, metrics };
    const common = { clock: this.#clock, random: new SeededRandom(1), observer };
    const queue = new WorkQueue({
      ...common,
      work: async (key) => {
        const { requeueAfterMs, node } = await controller.reconcile(parseKey(key));
        if (node !== undefined) keyspaces.checkCluster(parseKey(key), node);
        this.#reconciles += 1;
        if (requeueAfterMs !== undefined) queue.addAfter(key, requeueAfterMs);
      },
    });
    const events = {
      record: ({ reason }: { readonly reason: string }) => this.events.push(reason),
    };
    const images = { imageRepository: 'matrixkv/matrixkv', platformAssignsUserIds: false };
    const warn = (_: object, message: string): void => void this.warnings.push(message);
    const warning = { metrics, log: { ...observer.log, warn } };
    const exported = new StatusGauges(metrics);
    const replace = (id: string, gauges: readonly Gauge[]): void => {
      exported.replace(id, gauges);
      this.gauges.set(id, gauges);
    };
    const optional = { ...common, api, events, gauges: { replace }, observer: warning, namespaces };
    const backups: BackupOperator = new BackupOperator({
      ...optional,
      ...images,
      fetch: (url, request) => this.#askFollower(new URL(url), request),
      onChange: (cluster, keyspace) => keyspaces.backupsChanged(cluster, keyspace),
    });
    const database = new DatabaseClient((url, request) => this.#respond(new URL(url), request));
    const keyspaces = new KeyspaceOperator({
      ...optional,
      database,
      readCluster: (key) => watches.get(KINDS.cluster, key),
      observeCluster: (key) => controller.observe(key),
      requeueCluster: (key) => queue.add(formatKey(key)),
      backedUpOf: (resource) => backups.backedUpOf(resource),
      advanceMove: (input) => advanceMove(input, { ...images, kube: api, database }),
    });
    let isListed = false;
    const watches = new Watches({
      ...common,
      api,
      namespaces,
      mayReadNodes: true,
      onChange: (key) => isListed && queue.add(formatKey(key)),
      onClusterChange: (cluster, _change, previous) => {
        backups.clusterChanged(keyOf(cluster));
        keyspaces.clusterChanged({ cluster, previous });
      },
    });
    const controller = new Controller({
      ...common,
      kube: api,
      caches: watches,
      events,
      ...images,
      mayReadNodes: true,
      tlsOptions: TLS_OPTIONS,
      database,
    });
    const close = async (): Promise<void> => {
      await Promise.all([queue.close(), backups.close(), keyspaces.close()]);
      await watches.close();
      api.close();
    };
    this.#operator = { queue, close };
    await watches.start();
    isListed = true;
    if (withBackups) backups.start();
    if (withKeyspaces) keyspaces.start();
    for (const key of watches.clusters()) queue.add(formatKey(key));
  }

  async stopOperator(): Promise<void> {
    await this.#operator?.close();
    this.#operator = undefined;
  }

  /** Lets the operator reconcile a few times, after which a test can assert what it did not do. */
  async reconcile(): Promise<void> {
    const { queue } = must(this.#operator, 'The operator runs');
    const target = this.#reconciles + 4;
    await until({ what: 'the operator reconciles', withinMs: WAIT_MS_MAX, pollMs: 20 }, () => {
      if (this.#reconciles >= target) return '';
      queue.add(`${this.namespace}/demo`);
      return `${target - this.#reconciles} more times`;
    });
  }

  /** TLS is disabled unless the spec has the key `tls`. */
  createCluster(spec: JsonObject = {}, name = 'demo'): Promise<KubeObject> {
    const data = { replicas: 4, storage: { size: '1Gi' } };
    return this.create(KINDS.cluster, name, {
      spec: { version: '0.1.0', clusterID: `${name}-id`, data, tls: { mode: 'Disabled' }, ...spec },
    });
  }

  /** Creates the cluster and an operator, and waits until the cluster is ready. */
  async runCluster(spec: JsonObject = {}): Promise<void> {
    await this.createCluster(spec);
    await this.startOperator();
    await this.untilReason('AllHealthy');
  }

  async changeSpec(spec: JsonObject): Promise<void> {
    await this.patch(KINDS.cluster, 'demo', { spec });
  }

  async deleteCluster(propagationPolicy = 'Background'): Promise<void> {
    const path = `/apis/matrixkv.io/v1alpha1/namespaces/${this.namespace}/matrixkvclusters/demo`;
    const body = { propagationPolicy };
    assert.ok((await this.#plane.server.call({ method: 'DELETE', path, body })).status < 300);
    await this.untilEqual(() => this.names(KINDS.cluster), []);
  }

  create({ apiVersion, kind }: Kind, name: string, body: JsonObject = {}): Promise<KubeObject> {
    const metadata = { ...Object(body['metadata']), name, namespace: this.namespace };
    return this.admin.create({ ...body, apiVersion, kind, metadata });
  }

  /** Uses a different field manager than the operator, like kubectl. */
  async patch({ apiVersion, plural }: Kind, name: string, body: JsonObject): Promise<void> {
    const group = apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`;
    const path = `${group}/namespaces/${this.namespace}/${plural}/${name}?fieldManager=kubectl`;
    const call = { method: 'PATCH', path, body, contentType: MERGE_PATCH } as const;
    const response = await this.#plane.server.call(call);
    assert.equal(response.status, 200, JSON.stringify(response.body));
  }

  async get<T extends KubeObject>(kind: Kind, name: string): Promise<T> {
    const object = await this.admin.get(kind, { namespace: this.namespace, name });
    return must(object, `${kind.kind} ${name} exists`) as T;
  }

  async delete(kind: Kind, name: string): Promise<void> {
    const { uid = '' } = (await this.get(kind, name)).metadata;
    await this.admin.delete(kind, { namespace: this.namespace, name }, { uid });
  }

  async list(kind: Kind): Promise<readonly KubeObject[]> {
    return (await this.admin.list(kind, { namespace: this.namespace })).items;
  }

  async names(kind: Kind): Promise<readonly string[]> {
    return (await this.list(kind)).map(({ metadata }) => metadata.name);
  }

  /** Excludes objects that are being deleted. */
  async uids(kind: Kind): Promise<readonly (string | undefined)[]> {
    const kept = (await this.list(kind)).filter(({ metadata }) => !metadata.deletionTimestamp);
    return kept.map(({ metadata }) => metadata.uid);
  }

  cluster(): Promise<MatrixKVCluster> {
    return this.get(KINDS.cluster, 'demo');
  }

  /** Waits for a reason of the Ready condition of the current spec, and returns its message. */
  async untilReason(reason: string): Promise<string> {
    let message = '';
    await this.untilEqual(async () => {
      const { metadata, status } = await this.cluster();
      const ready = status?.conditions?.find(({ type }) => type === 'Ready');
      message = ready?.message ?? '';
      const isReached =
        ready?.reason === reason && ready.observedGeneration === metadata.generation;
      return isReached ? reason : ready;
    }, reason);
    return message;
  }

  /** Pods become ready during the wait. */
  async untilEqual(read: () => Promise<unknown>, expected: unknown): Promise<void> {
    await until(
      { what: JSON.stringify(expected), withinMs: WAIT_MS_MAX, pollMs: 200 },
      async () => {
        await this.#markPodsReady();
        assert.deepEqual(await read(), expected);
        return '';
      },
    );
  }

  async #markPodsReady(): Promise<void> {
    const conditions = [
      { type: 'Ready', status: 'True', lastTransitionTime: '2020-01-01T00:00:00Z' },
    ];
    const statusOf = (pod: string): JsonObject => {
      const podIP = pod.startsWith(`${NEXT.name}-`) ? NEXT.podIP : '10.0.0.1';
      return { status: { phase: 'Running', podIP, conditions } };
    };
    const where = { namespace: this.namespace, labelSelector: ALL_CLUSTERS };
    const pods: readonly Pod[] = (await this.admin.list(KINDS.pod, where)).items;
    const pending = pods.filter((pod) => pod.status?.phase === 'Pending');
    await Promise.all(
      pending.map(({ metadata: { name } }) =>
        this.patch(KINDS.pod, `${name}/status`, statusOf(name)),
      ),
    );
  }

  async #respond(
    { hostname, pathname, search }: URL,
    request: Parameters<Fetch>[1],
  ): ReturnType<Fetch> {
    const [cluster, node] =
      hostname === NEXT.podIP ? [NEXT.name, this.nextNode] : ['demo', this.keyspaceNode];
    const isHealth = pathname === '/v1/health';
    if (/^\/v1\/(keyspaces|auth|stats)/.test(pathname) || (isHealth && this.isHealthReal)) {
      if (node === undefined) throw new Error('No node responds');
      const url = `${node}${pathname}${search}`;
      const tls = url.startsWith('https:') ? request.tls : undefined;
      const response = await httpFetch(this.#clock)(url, { ...request, tls });
      if (this.losesResponse(`${request.method} ${cluster}${pathname}`)) throw new Error('Lost');
      return response;
    }
    const body = isHealth ? await this.#respondAsNode(cluster) : this.#respondAsProphet(pathname);
    return { status: 200, text: JSON.stringify(body).replaceAll('demo-', `${cluster}-`) };
  }

  async #askFollower({ pathname }: URL, request: Parameters<Fetch>[1]): ReturnType<Fetch> {
    if (this.follower === undefined) throw new Error('No follower responds');
    return await httpFetch(this.#clock)(this.follower + pathname, request);
  }

  /** Like a node that has loaded the current contents of its volume. */
  async #respondAsNode(cluster: string): Promise<JsonObject> {
    const key = (suffix: string): ObjectKey => ({
      namespace: this.namespace,
      name: `${cluster}-${suffix}`,
    });
    const secret: Secret | undefined = await this.admin.get(KINDS.secret, key('node'));
    const trust: ConfigMap | undefined = await this.admin.get(KINDS.configMap, key('trust'));
    const [fingerprint, ...authorities] = [keyPairIn(secret).cert, trust?.data?.['ca.crt'] ?? '']
      .flatMap(certificatesIn)
      .map(({ fingerprint256 }) => fingerprint256);
    return { auth: { enabled: true }, tls: { fingerprint, authorities }, checks: [] };
  }

  #respondAsProphet(path: string): JsonObject {
    if (path === '/v1/stores') return { stores: this.stores };
    if (path === '/v1/restore') return this.restore;
    if (path.endsWith('/safety')) return { canRestart: true, canForget: false, blockers: [] };
    return clusterJson(
      { clusterId: CLUSTER_ID, clusterVersion: this.clusterVersion },
      this.members,
    );
  }

  #connect(token: string | undefined): ReturnType<typeof connectApiServer> {
    const credentials = this.#plane.server.credentials(token);
    return connectApiServer({ clock: this.#clock, timeoutMs: WAIT_MS_MAX, credentials });
  }
}
