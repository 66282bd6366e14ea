// Keeps the result of a completed restore in an annotation as well, because tools such as Velero
// restore a resource without its status and without its completed Job.

import { parseObjectOrEmpty } from '../../lib/kernel/json-reader.ts';
import { text } from '../cluster/spec-fields.ts';
import { hashOf } from '../objects/hash.ts';
import type { ObjectPatch } from './backup-world.ts';
import { backupIn } from './job-outcome.ts';
import type { MatrixKVRestore, Success } from './resources.ts';

const ANNOTATION = 'matrixkv.io/restored';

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
