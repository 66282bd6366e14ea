// Writes the status of a cluster. A new reason of Ready or TLSReady is also recorded as an event.

import type { ClusterStatus, MatrixKVCluster } from '../cluster/custom-resource.ts';
import { KINDS, type KubeClient, KubeError } from '../kube/kube-client.ts';
import { keyOf } from '../kube/object-key.ts';
import { conditionOf } from '../model/world.ts';
import type { EventRecorder } from '../runtime/event-recorder.ts';
import { applyStatus, hasStatus } from './object-writer.ts';

interface Dependencies {
  readonly kube: KubeClient;
  readonly events: Pick<EventRecorder, 'record'>;
}

/** Reasons for not being ready that belong to normal operation. Their events are not warnings. */
const EXPECTED: ReadonlySet<string> = new Set([
  'AddingMember',
  'Applying',
  'AwaitingReports',
  'AwaitingRestore',
  'Bootstrapping',
  'ChangingTLSMode',
  'Draining',
  'IssuingCertificates',
  'MovingVolumes',
  'Paused',
  'RemovingMember',
  'ReplacingMember',
  'ReplacingStore',
  'ResizingVolumes',
  'Restoring',
  'ScalingOut',
  'Suspended',
  'Upgrading',
  'WaitingForNodes',
]);

/** An unchanged status is not written: each write wakes every watcher, the operator included. */
export async function writeStatus(
  cluster: MatrixKVCluster,
  status: ClusterStatus,
  { kube, events }: Dependencies,
): Promise<void> {
  if (hasStatus(cluster, status)) return;
  // A new cluster of the same name would never bootstrap with this status. The write's precondition
  // needs the live resourceVersion, because the cached one often predates the last status write.
  const live = await kube.get(KINDS.cluster, keyOf(cluster));
  if (live === undefined || live.metadata.uid !== cluster.metadata.uid)
    throw new KubeError('The cluster was deleted during the reconcile', { status: 404 });
  await applyStatus(kube, live, status);
  for (const type of ['Ready', 'TLSReady']) {
    const after = conditionOf({ status }, type);
    if (after === undefined || after.reason === conditionOf(cluster, type)?.reason) continue;
    const { reason = '', message = '' } = after;
    const isExpected = after.status === 'True' || EXPECTED.has(reason);
    events.record({ about: cluster, type: isExpected ? 'Normal' : 'Warning', reason, message });
  }
}
