// Runs Prometheus in a pod, so that it follows replaced pods and renewed certificates as a user's
// would. No image can be pulled, so the pod mounts the program from its Node.

import { readFile } from 'node:fs/promises';
import { must } from '../../../src/lib/kernel/assert.ts';
import type { Program } from '../../harness/programs.ts';
import { nameOf, OPERATOR_NAMESPACE, RELEASE } from '../chart.ts';
import { run } from '../command.ts';
import { machineOf, NAME, NAMESPACE, untilTrue } from '../database.ts';
import { apply, kubectl, look, readText } from '../kubernetes.ts';
import { RULE_FILE } from '../pod-prometheus.ts';
import { readSession } from '../session.ts';
import { readScrapeJobs } from '../tls-checks.ts';

export const STEP_SECONDS = 30;
/** The API server counts requests by FlowSchema, not by user, so the operator gets its own. */
export const OPERATOR_REQUESTS = `apiserver_flowcontrol_dispatched_requests_total{flow_schema="${RELEASE}"}`;
const POD = 'prometheus';
const PROXY = `/api/v1/namespaces/${NAMESPACE}/pods/${POD}:9090/proxy`;
const MOUNTS = '/mnt';
const PROGRAM = '/opt/prometheus';
const ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount';
const READY_MS = 120_000;
/** Prometheus's own limit. Beside the load, a query over all pods of a run takes many seconds. */
const QUERY_MS = 120_000;

export interface RangeSeries {
  readonly metric: Readonly<Record<string, string>>;
  readonly values: readonly (readonly [time: number, value: string])[];
}

/** Evaluates an expression from `start`, in Unix seconds, until now. */
export async function queryRange(query: string, start: number): Promise<readonly RangeSeries[]> {
  const range = { start: `${start}`, end: `${Date.now() / 1_000}`, step: `${STEP_SECONDS}` };
  const path = `${PROXY}/api/v1/query_range?${new URLSearchParams({ query, ...range })}`;
  return (await look<{ data: { result: RangeSeries[] } }>(path, QUERY_MS)).data.result;
}

/** `undo` deletes the objects that outlive the namespace. */
export async function startPrometheusPod(
  program: Program,
  undo: AsyncDisposableStack,
): Promise<void> {
  const machine = await machineOf(`${NAME}-data-0`);
  await run([
    'docker',
    'cp',
    '-L',
    must(program.path, 'The program was found'),
    `${machine}:${PROGRAM}`,
  ]);
  const deleteObjects = async (): Promise<void> => {
    await kubectl(
      'delete',
      '--ignore-not-found',
      `flowschema/${RELEASE}`,
      `clusterrolebinding/${POD}`,
      `clusterrole/${POD}`,
    );
  };
  await deleteObjects(); // An interrupted run leaves them in a cluster that is reused.
  undo.defer(deleteObjects);
  await apply(flowSchema());
  await kubectl('create', 'serviceaccount', POD, '-n', NAMESPACE);
  await kubectl(
    'create',
    'clusterrolebinding',
    POD,
    `--clusterrole=${POD}`,
    `--serviceaccount=${NAMESPACE}:${POD}`,
  );
  const rules = [
    { apiGroups: [''], resources: ['pods'], verbs: ['list', 'watch'] },
    { nonResourceURLs: ['/metrics'], verbs: ['get'] },
  ];
  await apply({
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'ClusterRole',
    metadata: { name: POD },
    rules,
  });
  const metadata = { name: POD, namespace: NAMESPACE };
  const data = {
    config: JSON.stringify(await configuration()),
    rules: await readFile(RULE_FILE, 'utf8'),
  };
  await apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data });
  await apply({ apiVersion: 'v1', kind: 'Pod', metadata, spec: podSpec(machine) });
  await untilTrue('Prometheus is ready', {
    withinMs: READY_MS,
    problem: () => readText(`${PROXY}/-/ready`).then(() => ''),
  });
}

async function configuration(): Promise<object> {
  const pods = (await readScrapeJobs(MOUNTS)).map(({ namespaces: names, config }) => ({
    ...config,
    kubernetes_sd_configs: [{ role: 'pod', namespaces: { names } }],
  }));
  const apiServer = {
    job_name: 'apiserver',
    scheme: 'https',
    static_configs: [{ targets: ['kubernetes.default.svc:443'] }],
    tls_config: { ca_file: `${ACCOUNT}/ca.crt` },
    authorization: { credentials_file: `${ACCOUNT}/token` },
    metric_relabel_configs: [{ action: 'keep', source_labels: ['flow_schema'], regex: RELEASE }],
  };
  return {
    global: { evaluation_interval: `${STEP_SECONDS}s` },
    rule_files: ['rules'],
    scrape_configs: [...pods, apiServer],
  };
}

function podSpec(nodeName: string): object {
  const volumes = [
    { name: 'program', hostPath: { path: PROGRAM } },
    { name: 'settings', configMap: { name: POD } },
    { name: 'data', emptyDir: {} },
    { name: `${NAME}-trust`, configMap: { name: `${NAME}-trust` } },
    { name: `${NAME}-monitor`, secret: { secretName: `${NAME}-monitor` } },
  ];
  const container = {
    name: POD,
    image: nameOf(readSession().image),
    // Without a request, the load starves it.
    resources: { requests: { cpu: '100m' } },
    workingDir: MOUNTS,
    command: ['./program', '--config.file=settings/config', '--storage.tsdb.path=data'],
    volumeMounts: volumes.map(({ name }) => ({ name, mountPath: `${MOUNTS}/${name}` })),
  };
  return { nodeName, serviceAccountName: POD, containers: [container], volumes };
}

function flowSchema(): object {
  const all = ['*'];
  const rule = {
    subjects: [
      { kind: 'ServiceAccount', serviceAccount: { namespace: OPERATOR_NAMESPACE, name: RELEASE } },
    ],
    resourceRules: [
      { verbs: all, apiGroups: all, resources: all, namespaces: all, clusterScope: true },
    ],
    nonResourceRules: [{ verbs: all, nonResourceURLs: all }],
  };
  return {
    apiVersion: 'flowcontrol.apiserver.k8s.io/v1',
    kind: 'FlowSchema',
    metadata: { name: RELEASE },
    spec: { priorityLevelConfiguration: { name: 'workload-low' }, rules: [rule] },
  };
}
