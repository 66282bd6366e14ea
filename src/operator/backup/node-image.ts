// Finds out how the data pods get their image. The pods of backups and restores get it the same
// way, so that a pinned digest or a private registry applies to them too.

import { isObject, type JsonObject } from '../../lib/kernel/json-reader.ts';
import { type MatrixKVCluster, readSpec } from '../cluster/custom-resource.ts';
import { list, part, text } from '../cluster/spec-fields.ts';
import { imageOf, nodeOfTemplate, podTemplate } from '../objects/pod-template.ts';

export function nodeImageOf(cluster: MatrixKVCluster, imageRepository: string): NodeImage {
  const spec = readSpec(cluster);
  // Prefer the running version: a typo in the spec's would block the schedule with a stuck pod.
  const version = cluster.status?.version ?? spec.version;
  const image = imageOf({ ...spec, version }, imageRepository);
  const input = { cluster, spec, image, configHash: '', platformAssignsUserIds: false };
  const template = podTemplate({ ...input, component: 'data' });
  const pod = part(template, 'spec');
  const node = nodeOfTemplate(template) ?? {};
  return {
    image: text(node, 'image') ?? image,
    pullPolicy: text(node, 'imagePullPolicy'),
    pullSecrets: pullSecretsIn(pod),
    serviceAccountName: text(pod, 'serviceAccountName') ?? 'default',
  };
}

/** Returns the `imagePullSecrets` of a PodSpec or a ServiceAccount. */
export function pullSecretsIn(object: object): readonly JsonObject[] {
  return list({ ...object }, 'imagePullSecrets').filter(isObject);
}

export interface NodeImage {
  readonly image: string;
  readonly pullPolicy: string | undefined;
  readonly pullSecrets: readonly JsonObject[];
  /** Kubernetes gives this ServiceAccount's pull secrets to a pod that has none. */
  readonly serviceAccountName: string;
}
