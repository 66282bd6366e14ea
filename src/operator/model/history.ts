// Derives a cluster's history from its previous status, which survives operator restarts.

import type { World } from './world.ts';

/** Reasons of the Available condition that do not reveal whether the cluster has bootstrapped. */
const UNINFORMATIVE: ReadonlySet<string> = new Set(['Suspended', 'InvalidSpec']);

/** Whether the cluster has ever finished bootstrapping. */
export function hasServed({ cluster: { status } }: Pick<World, 'cluster'>): boolean {
  const reason = status?.conditions?.find(({ type }) => type === 'Available')?.reason;
  if (reason !== undefined && !UNINFORMATIVE.has(reason)) return reason !== 'Bootstrapping';
  // The status records a version and stores only for a bootstrapped cluster.
  return status?.version !== undefined || (status?.stores ?? []).length > 0;
}
