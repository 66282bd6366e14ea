// Determines where the node of a pod or pod template keeps its data.

import { posix } from 'node:path';
import { environmentName } from '../../lib/kernel/cluster/option-variables.ts';
import { CLAIM_TEMPLATE, DATA_DIRECTORY } from '../cluster/names.ts';
import type { Container, Pod } from '../kube/objects.ts';
import { CONTAINER } from './pod-template.ts';

export function nodeIn(spec: Pod['spec']): Container | undefined {
  return spec?.containers?.find(({ name }) => name === CONTAINER);
}

/** The value of a node option that the container sets itself, and not through the ConfigMap. */
export function optionOf(node: Container, option: string): string | undefined {
  const words = [...(node.command ?? []), ...(node.args ?? [])];
  const index = words.findLastIndex((word) => `${word}=`.startsWith(`--${option}=`));
  if (index >= 0) return words[index]?.slice(option.length + 3) || (words[index + 1] ?? '');
  const variable = node.env?.findLast(({ name }) => name === environmentName(option));
  return variable && (variable.value ?? '');
}

export function dataDirectoryOf(node: Container): string {
  return optionOf(node, 'data-dir') ?? DATA_DIRECTORY;
}

/** The data directory as a path within the pod's PVC. Undefined if data would not persist there. */
export function pathOnClaim(node: Container | undefined): string | undefined {
  if (node === undefined) return undefined;
  // All paths are normalized, and end with a slash.
  const directory = posix.normalize(`${dataDirectoryOf(node)}/`);
  const mounts = (node.volumeMounts ?? []).map((one) => ({
    ...one,
    mountPath: posix.normalize(`/${one.mountPath}/`),
  }));
  const mount = mounts
    .filter(({ mountPath }) => directory.startsWith(mountPath))
    .sort((a, b) => a.mountPath.length - b.mountPath.length)
    .at(-1);
  if (mount?.name !== CLAIM_TEMPLATE || mount.readOnly === true) return undefined;
  // The store is in `db`, which another mount could cover.
  if (mounts.some(({ mountPath }) => mountPath === `${directory}db/`)) return undefined;
  // A user's template may have any type here, which only the API server rejects.
  const subPath = String(mount.subPath ?? mount.subPathExpr ?? '');
  const path = posix.resolve('/', subPath, directory.slice(mount.mountPath.length));
  // Any variable except POD_NAME may expand differently in the next pod.
  return /\$\((?!POD_NAME\))/.test(path) ? undefined : path;
}

/** The node writes to storage that ends with its pod, so deleting the pod deletes its data. */
export function isOffVolume({ spec, metadata }: Pod): boolean {
  const node = nodeIn(spec);
  if (node === undefined || spec?.nodeName === undefined) return false;
  return metadata.deletionTimestamp === undefined && pathOnClaim(node) === undefined;
}
