// What the operator does beside applying objects. An act names the very object that was seen, by
// its uid, so that a late one can never hit a successor. `run-action.ts` carries it out.

import type { OwnerReference, Pod, StatefulSet, VolumeClaim } from '../kube/objects.ts';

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
  /** Planned only while the ConfigMap sets `--join`. */
  | { readonly type: 'add-member'; readonly pod: string; readonly address: string }
  | { readonly type: 'remove-member'; readonly pod: string; readonly memberId: number }
  | {
      readonly type: 'replace-member';
      readonly pod: string;
      readonly memberId: number;
      readonly reason: string;
    }
  /** Of a pending member, whose predecessor Prophet no longer lists. */
  | {
      readonly type: 'replace-member-volume';
      readonly pod: Pod;
      readonly claim: VolumeClaim;
      readonly reason: string;
    }
  | { readonly type: 'drain'; readonly storeId: number; readonly pod: string }
  | { readonly type: 'cancel-drain'; readonly storeId: number; readonly pod: string };

/** Decides which PVCs outlive the cluster, and what they record. Runs before all other changes. */
export type RetentionAction =
  | { readonly type: 'annotate-claim'; readonly claim: VolumeClaim; readonly members: number }
  | { readonly type: 'retain-claims'; readonly set: StatefulSet }
  /** Replaces the owner references. Only `own-claim` adds one, which points to the cluster. */
  | {
      readonly type: 'own-claim' | 'disown-claim';
      readonly claim: VolumeClaim;
      readonly owners: readonly OwnerReference[];
    };

/** Such an action is planned again from live objects before it runs. */
export function needsLiveCheck({ type }: Action): boolean {
  return type !== 'fit-claim' && type !== 'drain' && type !== 'cancel-drain';
}

/** Takes something away that may be in use: there is never more than one of these at a time. */
export function isDisruptive({ type }: Action): boolean {
  return type === 'restart-pod' || type === 'replace-volume' || type === 'replace-member-volume';
}
