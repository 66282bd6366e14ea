// The scrape configurations of the two documented ways to scrape on Kubernetes: PodMonitors, and
// the pods' annotations.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse, parseAllDocuments } from 'yaml';
import { must } from '../../../src/lib/kernel/assert.ts';
import { template } from './rendered-chart.ts';

const GUIDE = new URL('../../../docs/operate/kubernetes.md', import.meta.url);
const POD = '__meta_kubernetes_pod';
const PRESENCE_ACTIONS: Readonly<Record<string, string>> = { Exists: 'keep', DoesNotExist: 'drop' };

/** A `scrape_config` of Prometheus, except for its service discovery. */
export interface PodJob {
  /** The namespaces in which to discover pods. If empty, all of them. */
  readonly namespaces: readonly string[];
  readonly config: {
    readonly job_name: string;
    readonly honor_labels: boolean;
    readonly scrape_interval?: string;
    readonly relabel_configs: readonly object[];
  };
}

/** Renders the chart with these options of `helm template`, and translates its PodMonitors. */
export async function podMonitorJobs(...options: readonly string[]): Promise<readonly PodJob[]> {
  const only = ['--show-only', 'templates/pod-monitors.yaml'];
  const text = await template(...only, '--set', 'monitoring.podMonitors=Always', ...options);
  return parseAllDocuments(text).flatMap((document) => jobsOf(document.toJS()));
}

/** A conventional job for prometheus.io annotations, followed by the rules from the guide. */
export async function annotationJob(): Promise<PodJob> {
  const snippet = /^```yaml\n(relabel_configs:.*?)^```/ms.exec(await readFile(GUIDE, 'utf8'))?.[1];
  const annotation = `${POD}_annotation_prometheus_io`;
  const relabel_configs = [
    { action: 'keep', source_labels: [`${annotation}_scrape`], regex: 'true' },
    { source_labels: [`${annotation}_path`], regex: '(.+)', target_label: '__metrics_path__' },
    {
      source_labels: [`${POD}_ip`, `${annotation}_port`],
      separator: ':',
      target_label: '__address__',
    },
    ...parse(must(snippet, 'The guide has relabeling rules')).relabel_configs,
  ];
  const config = { job_name: 'annotations', honor_labels: false, relabel_configs };
  return { namespaces: [], config };
}

export interface PodMonitor {
  readonly metadata: { readonly name: string; readonly namespace: string };
  readonly spec: {
    readonly selector: {
      readonly matchLabels: Readonly<Record<string, string>>;
      readonly matchExpressions?: readonly { readonly key: string; readonly operator: string }[];
    };
    readonly namespaceSelector?: { readonly any?: boolean; readonly matchNames?: string[] };
    readonly podTargetLabels?: readonly string[];
    readonly podMetricsEndpoints: readonly Endpoint[];
  };
}

/** A key of a Secret or ConfigMap. */
interface KeyReference {
  readonly name: string;
  readonly key: string;
}

interface Endpoint {
  readonly port: string;
  readonly interval: string;
  readonly honorLabels?: boolean;
  readonly scheme?: string;
  readonly tlsConfig?: {
    readonly ca: { readonly configMap: KeyReference };
    readonly cert: { readonly secret: KeyReference };
    readonly keySecret: KeyReference;
    readonly serverName: string;
  };
  readonly relabelings: readonly {
    readonly action: string;
    readonly sourceLabels: readonly string[];
    readonly regex?: string;
    readonly targetLabel?: string;
  }[];
}

/**
 * Follows generatePodMonitorConfig of the Prometheus Operator 0.93, for a single Prometheus shard.
 * An untranslated field is an error, so that the tests cannot ignore part of a monitor.
 * The directory `mounts` holds the Secrets and ConfigMaps that the monitor names, as NAME/KEY.
 */
export function jobsOf({ metadata, spec }: PodMonitor, mounts = ''): readonly PodJob[] {
  const { selector, namespaceSelector, podTargetLabels = [], podMetricsEndpoints, ...rest } = spec;
  const { matchLabels, matchExpressions = [], ...selectorRest } = selector;
  const { any = false, matchNames = [metadata.namespace], ...scopeRest } = namespaceSelector ?? {};
  assertEmpty({ ...rest, ...selectorRest, ...scopeRest });
  const job = `${metadata.namespace}/${metadata.name}`;
  return podMetricsEndpoints.map((endpoint, index) => {
    const { port, interval, honorLabels = false, relabelings, ...transport } = endpoint;
    const relabel_configs = [
      { action: 'drop', source_labels: [`${POD}_phase`], regex: '(Failed|Succeeded)' },
      ...Object.entries(matchLabels).map(([name, value]) => ({
        action: 'keep',
        source_labels: ['label', 'labelpresent'].map((kind) => `${POD}_${kind}_${sanitize(name)}`),
        regex: `(${value});true`,
      })),
      ...matchExpressions.map(({ key, operator }) => ({
        action: must(PRESENCE_ACTIONS[operator], `The operator ${operator} is translated`),
        source_labels: [`${POD}_labelpresent_${sanitize(key)}`],
        regex: 'true',
      })),
      { action: 'keep', source_labels: [`${POD}_container_port_name`], regex: port },
      { source_labels: ['__meta_kubernetes_namespace'], target_label: 'namespace' },
      { source_labels: [`${POD}_container_name`], target_label: 'container' },
      { source_labels: [`${POD}_name`], target_label: 'pod' },
      ...podTargetLabels.map(sanitize).map((name) => ({
        source_labels: [`${POD}_label_${name}`],
        regex: '(.+)',
        target_label: name,
      })),
      { target_label: 'job', replacement: job },
      { target_label: 'endpoint', replacement: port },
      ...relabelings.map(({ action, sourceLabels, regex, targetLabel, ...ruleRest }) => {
        assertEmpty(ruleRest);
        return { action, source_labels: sourceLabels, regex, target_label: targetLabel };
      }),
    ];
    const config = {
      job_name: `podMonitor/${job}/${index}`,
      honor_labels: honorLabels,
      scrape_interval: interval,
      ...transportOf(transport, mounts),
      relabel_configs,
    };
    return { namespaces: any ? [] : matchNames, config };
  });
}

function transportOf(
  { scheme = 'http', tlsConfig, ...rest }: Pick<Endpoint, 'scheme' | 'tlsConfig'>,
  mounts: string,
): object {
  assertEmpty(rest);
  if (tlsConfig === undefined) return { scheme };
  const { ca, cert, keySecret, serverName, ...tlsRest } = tlsConfig;
  assertEmpty(tlsRest);
  const fileOf = ({ name, key }: KeyReference): string => join(mounts, name, key);
  const files = {
    ca_file: fileOf(ca.configMap),
    cert_file: fileOf(cert.secret),
    key_file: fileOf(keySecret),
  };
  return { scheme, tls_config: { ...files, server_name: serverName } };
}

function assertEmpty(fields: object): void {
  assert.deepEqual(Object.keys(fields), [], 'The PodMonitor has fields that are not translated');
}

/** Converts the name of a Kubernetes label to that of a Prometheus label. */
export function sanitize(labelName: string): string {
  return labelName.replaceAll(/\W/g, '_');
}
