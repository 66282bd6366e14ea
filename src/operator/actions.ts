// What the operator does beside applying objects. An act names the very object that was seen, by
// its uid, so that a late one can never hit a successor. `act.ts` carries it out.

import type { OwnerReference, Pod, StatefulSet, VolumeClaim } from './kube/objects.ts';

export type Action =
  /** Of a pod that serves nobody: its StatefulSet makes another one from the newest template. */
  | { readonly type: 'remake-pod'; readonly pod: Pod; readonly reason: string }
  /** Of a pod that serves. Allowed by Prophet at the last moment, or it does not happen. */
  | { readonly type: 'restart-pod'; readonly pod: Pod; readonly reason: string }
  /**
   * A store is given up, with its disk: an empty one takes its place. Allowed by Prophet likewise.
   */
  | {
      readonly type: 'replace-volume';
      readonly pod: Pod;
      readonly claim: VolumeClaim;
      readonly storeId: number;
      readonly reason: string;
    }
  | {
      readonly type: 'fit-claim';
      readonly claim: VolumeClaim;
      readonly size: string;
      readonly clusterId: string;
    }
  /** Of a pod that was scaled in and is gone. */
  | {
      readonly type: 'delete-claim';
      readonly claim: VolumeClaim;
      readonly pod: string;
      readonly reason: string;
    }
  | { readonly type: 'drain'; readonly storeId: number; readonly pod: string }
  | { readonly type: 'cancel-drain'; readonly storeId: number; readonly pod: string };

/** Changes what Kubernetes deletes by itself. These need neither Prophet nor a valid spec. */
export type RetentionAction =
  | { readonly type: 'retain-claims'; readonly set: StatefulSet }
  /** Replaces the owner references. Only `own-claim` adds one, which points to the cluster. */
  | {
      readonly type: 'own-claim' | 'disown-claim';
      readonly claim: VolumeClaim;
      readonly owners: readonly OwnerReference[];
    };

/** Such an action is planned again from live objects before it runs. */
export function isDeletion(action: Action): boolean {
  return isDisruptive(action) || action.type === 'remake-pod' || action.type === 'delete-claim';
}

/** Takes something away that may be in use: there is never more than one of these at a time. */
export function isDisruptive({ type }: Action): boolean {
  return type === 'restart-pod' || type === 'replace-volume';
}
