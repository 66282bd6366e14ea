// Finds the MatrixKVBackup whose backups another one would prune. An mkv before cluster version 18
// does not record which schedule took a backup, and the pods run the release of the nodes.

import { EPOCH_VERSION } from '../../lib/kernel/cluster/cluster-version.ts';
import { type Finding, yes } from '../status/finding.ts';
import type { BackupWorld } from './backup-world.ts';
import { isContinuous, keyspaceNameOf, locationOf, type MatrixKVBackup } from './resources.ts';

/** If defined, the pods must not prune. */
export function describeSharedLocation({
  resource,
  cluster,
  siblings = [],
}: BackupWorld<MatrixKVBackup>): Finding | undefined {
  if ((cluster?.status?.clusterVersion ?? 0) >= EPOCH_VERSION) return undefined;
  const rivals = siblings.filter(
    (other) =>
      other.metadata.name !== resource.metadata.name &&
      locationOf(other) === locationOf(resource) &&
      countTogether(resource, other),
  );
  const [name] = rivals.map(({ metadata }) => metadata.name).sort();
  if (name === undefined) return undefined;
  const message = `nothing is pruned before cluster version ${EPOCH_VERSION}, because MatrixKVBackup ${name} uses the same location: raise spec.version of the cluster`;
  return yes('SharedLocation', message);
}

/** A prune counts the backups of the whole cluster, and those of each keyspace. */
function countTogether(a: MatrixKVBackup, b: MatrixKVBackup): boolean {
  const [first, second] = [keyspaceNameOf(a), keyspaceNameOf(b)];
  const isOfCluster = (one: MatrixKVBackup): boolean => !isContinuous(one) && !keyspaceNameOf(one);
  if (isOfCluster(a) || isOfCluster(b)) return isOfCluster(a) && isOfCluster(b);
  return first === undefined || second === undefined || first === second;
}
