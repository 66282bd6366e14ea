// A real Prometheus with the shipped alert rules, and everything that it scrapes: a cluster of four
// nodes, a second cluster of one node, a node with TLS, and the operator.

import { rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Preload } from '../../chaos/faults/preload.ts';
import { findFreePorts } from '../../harness/free-ports.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import type { Program } from '../../harness/programs.ts';
import { Prometheus } from '../../harness/prometheus.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import type { Sources } from './dashboard-view.ts';
import { installGrafanaDisplay } from './grafana-display.ts';
import { startNeglectedNode } from './neglected-node.ts';
import { OperatorProcess } from './operator-process.ts';
import { RULES } from './shipped-files.ts';

const READY_MS_MAX = 90_000;
/** A minute in the shipped rules is a second here. */
const SPEEDUP = 60;
const UNIT_MS: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000 };
/** In the namespace `large`, one real shard stands for many. */
const SCALED_SHARDS = '(90000 * matrixkv_prophet_shards{namespace="large"})';
const NODES = [0, 1, 2, 3];
const FLAGS = ['--shard-capacity=64KiB', '--hash-check-interval=3s', '--index-memory=1MiB'];

export interface MonitoredCluster extends Sources {
  /** The cluster `kv/demo`. The first three nodes are also the members of Prophet. */
  readonly nodes: PlainNodes;
  /** A cluster of one node, whose fsyncs `preload` can delay. */
  readonly solo: PlainNodes;
  readonly preload: Preload;
  readonly operator: OperatorProcess;
  /** Replaces the nodes of `kv/demo` in service discovery. */
  discover(indexes: readonly number[]): Promise<void>;
  /** Adds the node of neglected-node.ts and the large cluster to discovery, or removes them. */
  discoverNeglected(isListed: boolean): Promise<void>;
}

/** Everything that it starts is stopped by `stack`, also if it fails. */
export async function startMonitoredCluster(
  programs: Readonly<Record<'prometheus' | 'kube', Program>>,
  stack: AsyncDisposableStack,
): Promise<MonitoredCluster> {
  const closing = <T extends { close(): Promise<void> }>(resource: T): T =>
    stack.adopt(resource, () => resource.close());
  const directory = stack.adopt(await makeDirectory(), removeDirectory);
  const display = await installGrafanaDisplay(join(directory, 'grafana'));

  const operatorAddress = `127.0.0.1:${await findFreePorts(1)}`;
  const operator = closing(await OperatorProcess.prepare(programs.kube, operatorAddress));
  await operator.createCluster();
  operator.start();

  const made = await Preload.make(directory, 1);
  if (made.preload === undefined) throw new Error(`Cannot delay fsync: ${made.reason}`);
  const preload = closing(made.preload);
  const start = { environment: preload.environment(0) };
  const nodes = closing(await PlainNodes.prepare({ nodes: NODES.length, flags: FLAGS }));
  const solo = closing(await PlainNodes.prepare({ nodes: 1, start }));
  await Promise.all([...NODES.map((index) => nodes.start(index)), solo.start(0)]);
  const neglected = await startNeglectedNode(directory, stack);
  await Promise.all([nodes.untilReady(NODES, READY_MS_MAX), solo.untilReady([0], READY_MS_MAX)]);

  const discovered = join(directory, 'targets.json');
  const discover = async (indexes: readonly number[]): Promise<void> => {
    const demo = { namespace: 'kv', matrixkv_cluster: 'demo' };
    const groups = indexes.map((at) => target(nodes.url(at), { ...demo, instance: `node${at}` }));
    await writeTargets(discovered, groups);
  };
  const discoveredTls = join(directory, 'tls-targets.json');
  const neglectedTargets = [
    target(neglected.url, { namespace: 'tls' }),
    target(solo.url(0), { namespace: 'large', __scheme__: 'http' }),
  ];
  const discoverNeglected = (isListed: boolean): Promise<void> =>
    writeTargets(discoveredTls, isListed ? neglectedTargets : []);
  await Promise.all([discover(NODES), discoverNeglected(false)]);
  const others = [
    // The second cluster appears three times: with the first one's name, as a cluster outside
    // Kubernetes, and without any label next to a foreign target that is down.
    target(solo.url(0), { namespace: 'other', matrixkv_cluster: 'demo', instance: 'node0' }),
    target(solo.url(0), { matrixkv_cluster: 'edge' }),
    target(solo.url(0), {}),
    target(solo.url(0), { instance: 'foreign', __metrics_path__: '/not-found' }),
    target(`http://${operatorAddress}`, { namespace: 'system', matrixkv_operator: 'release' }),
  ];
  const rules = join(directory, 'rules.json');
  await writeFile(rules, JSON.stringify({ groups: [{ name: 'fast', rules: fastRules() }] }));
  const job = { job_name: 'any', honor_labels: true, static_configs: others };
  const tlsJob = { job_name: 'tls', scheme: 'https', tls_config: neglected.tlsConfig };
  const scrapeConfigs = [
    { ...job, file_sd_configs: [{ files: [discovered] }] },
    { ...tlsJob, file_sd_configs: [{ files: [discoveredTls] }] },
  ];
  const prometheus = closing(
    await Prometheus.start(programs.prometheus, { scrapeConfigs, ruleFiles: [rules] }),
  );
  return { nodes, solo, preload, operator, prometheus, display, discover, discoverNeglected };
}

/** Renames the file into place, so that Prometheus never reads half of it. */
async function writeTargets(file: string, groups: readonly object[]): Promise<void> {
  await writeFile(`${file}.new`, JSON.stringify(groups));
  await rename(`${file}.new`, file);
}

function target(url: string, labels: Readonly<Record<string, string>>): object {
  return { targets: [new URL(url).host], labels };
}

function fastRules(): readonly object[] {
  const shorten = (text: string): string =>
    text.replace(/\b(\d+)([smh])\b/g, (_, count, unit) => {
      return `${(Number(count) * (UNIT_MS[unit] ?? 0)) / SPEEDUP}ms`;
    });
  return RULES.map((rule) => ({
    ...rule,
    expr: shorten(rule.expr).replace('(matrixkv_prophet_shards and', `(${SCALED_SHARDS} and`),
    for: shorten(rule.for ?? '0s'),
  }));
}
