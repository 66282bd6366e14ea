// Hurries the certificate with a new keyspace's host name to the nodes. Pure.
//
// The kubelet refreshes a mounted Secret about once a minute, and at once when the annotations of
// its pod change. It may see the pod's change before the Secret's, so the annotation is repeated.

import { formatTime, parseTime } from '../../lib/kernel/clock.ts';
import { podsOf } from '../model/world.ts';
import { no } from '../status/finding.ts';
import type { KeyspaceAction, KeyspacePlan, KeyspaceWorld } from './keyspace-world.ts';
import { objectName } from './resource.ts';

/** Holds the time at which the operator last made the kubelet refresh the pod's volumes. */
const REFRESHED_AT = 'matrixkv.io/refreshed-at';

/** All waiting keyspaces share one annotation of a pod within this time. */
const REPEAT_MS = 2_000;

export function planHost({
  resource,
  cluster,
  lacksHost,
}: Pick<KeyspaceWorld, 'resource' | 'cluster' | 'lacksHost'>): KeyspacePlan {
  if (lacksHost === undefined) return { actions: [] };
  const message = `${lacksHost.kind} ${lacksHost.name} has no certificate for ${objectName(resource)} yet`;
  const problem = no('WaitingForNodes', message);
  if (lacksHost.kind === 'Secret') return { actions: [{ type: 'reconcile-cluster' }], problem };
  const due = podsOf(cluster, 'data').filter(({ metadata }) => {
    const refreshedAt = parseTime(metadata.annotations?.[REFRESHED_AT] ?? '') ?? 0;
    return Math.abs(cluster.now - refreshedAt) >= REPEAT_MS;
  });
  const annotations = { [REFRESHED_AT]: formatTime(cluster.now) };
  const actions = due.map((pod): KeyspaceAction => ({ type: 'annotate-pod', pod, annotations }));
  return { actions, problem };
}
