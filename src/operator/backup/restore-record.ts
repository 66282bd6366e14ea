// Keeps the result of a completed restore in an annotation as well, because tools such as Velero
// restore a resource without its status and without its completed Job. An unfinished restore would
// run again then, so one that replaces a keyspace stays out of Velero's backups.

import { parseObjectOrEmpty } from '../../lib/kernel/json-reader.ts';
import { hasLabels } from '../cluster/ownership.ts';
import { text } from '../cluster/spec-fields.ts';
import { hashOf } from '../objects/hash.ts';
import type { ObjectPatch } from './backup-world.ts';
import { backupIn } from './job-outcome.ts';
import type { MatrixKVRestore, Success } from './resources.ts';

const ANNOTATION = 'matrixkv.io/restored';

const EXCLUSION_LABEL = 'velero.io/exclude-from-backup';

/** The labels for the resource, its Job and its pods. */
export function exclusionOf({ spec }: MatrixKVRestore): Readonly<Record<string, string>> {
  return spec?.['replace'] === true ? { [EXCLUSION_LABEL]: 'true' } : {};
}

export function recordExclusion(resource: MatrixKVRestore): readonly ObjectPatch[] {
  const labels = exclusionOf(resource);
  return hasLabels(resource, labels) ? [] : [{ object: resource, metadata: { labels } }];
}

export function recordResult(resource: MatrixKVRestore): readonly ObjectPatch[] {
  const { restored } = resource.status ?? {};
  if (restored === undefined || recordedResultOf(resource) !== undefined) return [];
  const annotations = {
    [ANNOTATION]: JSON.stringify({ ...restored, spec: hashOf(resource.spec) }),
  };
  return [{ object: resource, metadata: { annotations } }];
}

/** Reads the annotation, but only for the same spec, because an edited copy carries it too. */
export function recordedResultOf({ metadata, spec }: MatrixKVRestore): Success | undefined {
  const json = metadata.annotations?.[ANNOTATION] ?? '';
  return parseObjectOrEmpty(json)['spec'] === hashOf(spec) ? successIn(json) : undefined;
}

export function successIn(json: string): Success | undefined {
  const record = parseObjectOrEmpty(json);
  const [job, completedAt] = [text(record, 'job'), text(record, 'completedAt')];
  if (!job || !completedAt) return undefined;
  return { job, completedAt, ...backupIn(record) };
}
