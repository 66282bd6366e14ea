// Recognizes a backup with writes that a rollback of the cluster's volumes has undone. That is
// possible only until new writes have used the same versions and revisions again.

import { type BackupContext, notify } from '../context.ts';
import type { BackupSummary } from '../format/manifest.ts';

/** The part of a backup, or of a cluster, that never decreases without a rollback. */
export interface Counters {
  readonly shards: readonly { readonly lastVersion: number }[];
  /** A revision does not decrease even if its keyspace is deleted and created again. */
  readonly keyspaces: readonly { readonly name: string; readonly revision: number }[];
}

export function isAhead(earlier: Counters, later: Counters): boolean {
  const highest = ({ shards }: Counters): number =>
    shards.reduce((max, { lastVersion }) => Math.max(max, lastVersion), 0);
  if (later.shards.length > 0 && highest(earlier) > highest(later)) return true;
  const revisions = new Map(earlier.keyspaces.map(({ name, revision }) => [name, revision]));
  return later.keyspaces.some(({ name, revision }) => revision < (revisions.get(name) ?? 0));
}

export function noteRollback(context: BackupContext, { name, clusterId }: BackupSummary): void {
  const text = `The data of cluster ${clusterId} is older than in backup ${name}, so the cluster was rolled back or recreated. To get the undone writes back, restore with --backup ${name} before that backup is pruned`;
  notify(context, text);
}
