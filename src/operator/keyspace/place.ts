// Which cluster has the keyspace of a MatrixKVKeyspace, and what its controller knows of a move
// (ADR 0086). `spec.cluster` is the wish, and the status is the record.

import { text } from '../cluster/spec-fields.ts';
import { conditionOf, type World } from '../model/world.ts';
import type { Finding } from '../status/finding.ts';
import type { BackedUp } from './backed-up.ts';
import type { KeyspaceSurveys } from './keyspace-surveys.ts';
import type { KeyspaceAction } from './keyspace-world.ts';
import type { MatrixKVKeyspace, Place } from './resource.ts';

export interface MoveInput {
  readonly resource: MatrixKVKeyspace;
  /** The one of `status.cluster`. */
  readonly cluster: World;
  readonly surveys: Pick<KeyspaceSurveys, 'sightingOf'>;
  readonly observeCluster: (name: string) => Promise<World | undefined>;
  readonly backedUpOf: (resource: MatrixKVKeyspace) => BackedUp | undefined;
  readonly execute: (action: KeyspaceAction, cluster: World) => Promise<void>;
}

export interface MoveProgress {
  readonly place: Place;
  /** The condition `Moving`. */
  readonly finding?: Finding | undefined;
  /** The cluster of `movingTo`, for which the Service and the Secrets must work too. */
  readonly destination?: World | undefined;
}

/** What the status says. A reconcile that fails must keep it. */
export function lastProgressOf(resource: MatrixKVKeyspace): MoveProgress {
  const { status, reason = '', message = '' } = conditionOf(resource, 'Moving') ?? {};
  return { place: placeOf(resource), finding: status && { status, reason, message } };
}

export function placeOf({ status = {} }: MatrixKVKeyspace): Place {
  const { cluster, movingTo, movingFrom } = status;
  return {
    ...(cluster && { cluster }),
    ...(movingTo && { movingTo }),
    ...(movingFrom && { movingFrom }),
  };
}

export function isMoving({ movingTo, movingFrom }: Place): boolean {
  return (movingTo ?? movingFrom) !== undefined;
}

/** `spec.cluster`, with a namespace only if that is another one. A deletion wants no move. */
export function wantedClusterOf({ metadata, spec = {}, status }: MatrixKVKeyspace): string {
  if (metadata.deletionTimestamp !== undefined) return status?.cluster ?? '';
  const [name, own] = [text(spec, 'cluster') ?? '', `${metadata.namespace}/`];
  return name.startsWith(own) ? name.slice(own.length) : name;
}
