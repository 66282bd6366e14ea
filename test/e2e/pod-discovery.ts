// The service discovery of a scrape job for pods. Debian 12 builds Prometheus without
// kubernetes_sd, so for such a build the test lists the pods and attaches the same meta labels.

import { readFile } from 'node:fs/promises';
import { must } from '../../src/lib/kernel/assert.ts';
import { sanitize } from '../deploy/chart/scrape-configs.ts';
import type { Program } from '../harness/programs.ts';
import { look, type Meta } from './kubernetes.ts';

interface Pod {
  readonly metadata: Meta & { readonly namespace: string };
  readonly spec: {
    readonly containers: readonly {
      readonly name: string;
      readonly ports?: readonly { readonly name?: string; readonly containerPort: number }[];
    }[];
  };
  readonly status: { readonly phase: string; readonly podIP?: string };
}

/** Prometheus has no flag that lists its discovery mechanisms, so this looks for a label name. */
export async function hasKubernetesSd({ path }: Program): Promise<boolean> {
  const binary = await readFile(must(path, 'The program was found'));
  return binary.includes('__meta_kubernetes_pod_ip');
}

/**
 * Returns `static_configs` with a target per container port. No namespaces means all of them. The
 * list is never updated, so it omits terminating pods.
 */
export async function listTargets(namespaces: readonly string[]): Promise<readonly object[]> {
  const { items } = await look<{ readonly items: readonly Pod[] }>('/api/v1/pods');
  return items
    .filter(({ metadata }) => namespaces.length === 0 || namespaces.includes(metadata.namespace))
    .filter(({ metadata, status }) => status.podIP !== undefined && !metadata.deletionTimestamp)
    .flatMap(targetsOf);
}

function targetsOf({ metadata, spec, status }: Pod): readonly object[] {
  const labels = {
    __meta_kubernetes_namespace: metadata.namespace,
    __meta_kubernetes_pod_name: metadata.name,
    __meta_kubernetes_pod_ip: status.podIP,
    __meta_kubernetes_pod_phase: status.phase,
    ...metaLabels('label', metadata.labels),
    ...metaLabels('annotation', metadata.annotations),
  };
  return spec.containers.flatMap(({ name, ports = [] }) =>
    ports.map((port) => ({
      targets: [`${status.podIP}:${port.containerPort}`],
      labels: {
        ...labels,
        __meta_kubernetes_pod_container_name: name,
        __meta_kubernetes_pod_container_port_name: port.name,
      },
    })),
  );
}

function metaLabels(kind: string, values: Meta['labels'] = {}): object {
  return Object.fromEntries(
    Object.entries(values).flatMap(([name, value]) => [
      [`__meta_kubernetes_pod_${kind}_${sanitize(name)}`, value],
      [`__meta_kubernetes_pod_${kind}present_${sanitize(name)}`, 'true'],
    ]),
  );
}
