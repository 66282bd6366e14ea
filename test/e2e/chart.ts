// Installs the operator from its Helm chart, as users do.

import { fileURLToPath } from 'node:url';
import { until } from '../harness/until.ts';
import { run } from './command.ts';

export const OPERATOR_NAMESPACE = 'matrixkv-system';
export const RELEASE = 'matrixkv-operator';
export const CHART_PATH = 'deploy/helm/matrixkv-operator';
const CHART = fileURLToPath(new URL(`../../${CHART_PATH}`, import.meta.url));
const TIMEOUT = '180s';
const PURGE_MS = 30_000;

export interface Image {
  readonly repository: string;
  readonly version: string;
}

interface InstallOptions {
  readonly chart?: string;
  /** Values as `NAME=VALUE`. */
  readonly set?: readonly string[];
  readonly signal?: AbortSignal;
}

export function nameOf({ repository, version }: Image): string {
  return `${repository}:${version}`;
}

export async function installChart(
  { repository, version }: Image,
  { chart = CHART, set = [], signal }: InstallOptions = {},
): Promise<void> {
  const values = [`image.repository=${repository}`, `image.tag=${version}`, ...set];
  const where = ['--namespace', OPERATOR_NAMESPACE, '--create-namespace'];
  const wait = ['--wait', '--timeout', TIMEOUT, '--set', values.join(',')];
  await run(['helm', 'upgrade', '--install', RELEASE, chart, ...where, ...wait], { signal });
}

export async function uninstallChart(): Promise<void> {
  const wait = ['--wait', '--timeout', TIMEOUT];
  await run(['helm', 'uninstall', RELEASE, '--namespace', OPERATOR_NAMESPACE, ...wait]);
}

/** Also deletes the CRDs, which outlive the release, and with them all clusters. */
export async function purgeChart(): Promise<void> {
  await uninstallChart();
  const kinds = ['clusters', 'backups', 'restores', 'keyspaces'];
  // The API server briefly continues to enforce the chart's deletion protection for the CRD.
  await until({ what: 'the CRDs are deleted', withinMs: PURGE_MS }, async () => {
    const names = kinds.map((kind) => `matrixkv${kind}.matrixkv.io`);
    await run(['kubectl', 'delete', 'crd', ...names, '--ignore-not-found']);
    return '';
  });
}
