// Ties the backup of one keyspace to its tenant, because the next tenant may get the same name, and
// must not be saved in this one's location (ADR 0082). Pure.

import { FIRST_OWNER, firstOwnerOf } from '../keyspace/resource.ts';
import type { KubeObject } from '../kube/objects.ts';
import { type Finding, no } from '../status/finding.ts';

/** Whether the backup is tied to an earlier tenant than the one of this MatrixKVKeyspace. */
export function isOfFormerTenant(backup: KubeObject, keyspace: KubeObject): boolean {
  const [saved, current] = [firstOwnerOf(backup), firstOwnerOf(keyspace)];
  return saved !== undefined && current !== undefined && saved !== current;
}

/** The annotation that the backup still needs. */
export function tieOf(
  backup: KubeObject,
  keyspace: KubeObject | undefined,
): Readonly<Record<string, string>> | undefined {
  const uid = keyspace && firstOwnerOf(keyspace);
  return uid === undefined || firstOwnerOf(backup) !== undefined
    ? undefined
    : { [FIRST_OWNER]: uid };
}

export function describeFormerTenant(
  backup: KubeObject,
  keyspace: KubeObject | undefined,
): Finding | undefined {
  if (keyspace === undefined || !isOfFormerTenant(backup, keyspace)) return undefined;
  const { name, namespace = 'default' } = backup.metadata;
  const message = `the keyspace now belongs to another tenant, whose data is not saved: to save it in the same location, run kubectl annotate matrixkvbackup -n ${namespace} ${name} ${FIRST_OWNER}-`;
  return no('KeyspaceReplaced', message);
}
