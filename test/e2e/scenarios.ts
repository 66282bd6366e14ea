// The scenarios in the order in which they run, one file each. The cluster is healthy before and
// after each scenario, so that any of them can run alone.

import { fileURLToPath } from 'node:url';

export const SCENARIOS = {
  install: 'the chart installs, and a new cluster is protected',
  'get-started': 'the first page for hosts runs two control planes, and restores one',
  'storage-class': 'a mistyped StorageClass is corrected, and data moves to other volumes',
  drain: 'drains cost no quorum even without the operator, and end on a Node with two data pods',
  'from-release':
    'operator and nodes are upgraded from the last release without a failed operation',
  'from-release-tls': 'the same with TLS, a hosted Kubernetes and its continuous backup',
  monitoring: 'Prometheus discovers and scrapes every pod, and no alert fires',
  failover: 'leadership fails over when the pod of a leader is deleted or killed',
  volume: 'the replicas of a lost volume are re-replicated',
  operators: 'only one of two operators leads, and the other takes over during a rollout',
  upgrade: 'a changed option rolls out one pod at a time without a failed operation',
  scale: 'the cluster scales from four data pods to five, and back',
  'wrong-image': 'a version that does not exist is reported and causes no outage',
  partition: 'a partitioned Node causes no data loss, and rejoins',
  machine: 'a spare store replaces a failed Node, whose stale replicas are deleted when it returns',
  gone: 'the store of a permanently lost Node is replaced, even if the operator is killed meanwhile',
  member: 'a Prophet member that lost its volume is replaced without a failed operation',
  'prophet-scale':
    'from one Prophet member to three and back; the founder never starts a second cluster',
  recover: 'deploy/recover.sh restores a cluster that lost the majority of Prophet',
  tls: 'TLS is turned on, renewed, given a new authority and turned off without a failed operation',
  backup: 'a scheduled, encrypted backup outlives its namespace, and is restored into another',
  keyspace: 'a hosted Kubernetes loses nothing when its keyspace loses a pod and its volume',
  'point-in-time':
    'a hosted Kubernetes gets a deleted namespace back, and its neighbor sees no error',
  'control-planes':
    'twenty kube-apiservers on three data pods outlast the loss of a pod and a volume',
  move: 'a hosted Kubernetes moves to another cluster, and fails writes for at most 15 s',
  kamaji: "Kamaji's controller creates, restores, migrates and deletes two control planes",
  artifacts: 'the chart and install.yaml of npm run release install its image',
  uninstall: 'clusters outlive the operator and its chart',
  endurance: 'a cluster with two hosted control planes survives hours of random faults',
} as const;

export type ScenarioName = keyof typeof SCENARIOS;

export const SCENARIO_NAMES = Object.keys(SCENARIOS) as readonly ScenarioName[];

/** What runs unless scenarios are named. */
export const DEFAULT = SCENARIO_NAMES.filter((name) => name !== 'endurance');

/** What the gate runs. `npm run test:release` runs the others. */
export const CORE: readonly ScenarioName[] = ['from-release', 'monitoring', 'keyspace'];

export function fileOf(name: ScenarioName): string {
  return fileURLToPath(new URL(`scenarios/${name}.test.ts`, import.meta.url));
}
