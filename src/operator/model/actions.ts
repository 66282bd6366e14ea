// The operator's actions, other than applying objects. An action identifies its target by uid, so a
// delayed action cannot affect a successor. `run-action.ts` executes them.

import type { CertificateProfile } from '../cluster/tls-names.ts';
import type { Holder } from '../cluster/tls-spec.ts';
import type { KubeObject, OwnerReference, Pod, StatefulSet, VolumeClaim } from '../kube/objects.ts';

export type Action =
  /** Deletes a pod that is not serving. Its StatefulSet recreates it from the newest template. */
  | { readonly type: 'remake-pod'; readonly pod: Pod; readonly reason: string }
  /** Deletes a pod that is serving. Requires Prophet's approval immediately before it runs. */
  | { readonly type: 'restart-pod'; readonly pod: Pod; readonly reason: string }
  /** Replaces a store and its volume with empty ones. Also requires Prophet's approval. */
  | {
      readonly type: 'replace-volume';
      readonly pod: Pod;
      readonly claim: VolumeClaim;
      readonly storeId: number;
      readonly reason: string;
    }
  /** Deletes a pod and its PVC, whose data has other copies. Requires Prophet's approval. */
  | {
      readonly type: 'move-volume';
      readonly pod: Pod;
      readonly claim: VolumeClaim;
      readonly reason: string;
    }
  | {
      readonly type: 'fit-claim';
      readonly claim: VolumeClaim;
      readonly size: string;
      readonly clusterId: string;
    }
  /** Deletes the PVC of a pod that a scale-in removed. */
  | {
      readonly type: 'delete-claim';
      readonly claim: VolumeClaim;
      readonly pod: string;
      readonly reason: string;
    }
  /** Deletes a PVC that was never bound, and the pod that waits for it. */
  | {
      readonly type: 'recreate-claim';
      readonly claim: VolumeClaim;
      readonly pod: Pod;
    }
  /** Adds a Prophet member. It is planned only while the ConfigMap sets `--join`. */
  | { readonly type: 'add-member'; readonly pod: string; readonly address: string }
  | { readonly type: 'remove-member'; readonly pod: string; readonly memberId: number }
  | {
      readonly type: 'replace-member';
      readonly pod: string;
      readonly memberId: number;
      readonly reason: string;
    }
  /** Replaces the volume of a pending member, whose predecessor Prophet no longer lists. */
  | {
      readonly type: 'replace-member-volume';
      readonly pod: Pod;
      readonly claim: VolumeClaim;
      readonly reason: string;
    }
  /** Lets nodes without `--auth` serve clients. */
  | { readonly type: 'unprotect' }
  | { readonly type: 'drain'; readonly storeId: number; readonly pod: string }
  | { readonly type: 'cancel-drain'; readonly storeId: number; readonly pod: string };

/** Changes a Secret, or deletes an obsolete TLS object. Certificates are named by fingerprint. */
export type TlsAction =
  | {
      readonly type: 'create-authority';
      readonly generation: number;
      /** The authority whose key the Secret keeps as the previous one. */
      readonly keep: string | undefined;
      readonly reason: string;
    }
  | {
      readonly type: 'issue-certificate';
      readonly holder: Holder;
      readonly authority: string;
      readonly profile: CertificateProfile;
    }
  /** Publishes a certificate that cert-manager has issued. */
  | { readonly type: 'copy-certificate'; readonly holder: Holder; readonly certificate: string }
  | { readonly type: 'delete-object'; readonly object: KubeObject };

/** `null` removes an annotation. */
export type AnnotationPatch = Readonly<Record<string, string | null>>;

/** Decides which PVCs outlive the cluster, and what they record. Runs before all other changes. */
export type RetentionAction =
  | {
      readonly type: 'annotate-claim';
      readonly claim: VolumeClaim;
      readonly annotations: AnnotationPatch;
    }
  | { readonly type: 'retain-claims'; readonly set: StatefulSet }
  /** Replaces the owner references. Only `own-claim` adds one, which points to the cluster. */
  | {
      readonly type: 'own-claim' | 'disown-claim';
      readonly claim: VolumeClaim;
      readonly owners: readonly OwnerReference[];
    };

export type AnyAction = Action | RetentionAction | TlsAction;

/** The reason of each action's event. */
export const EVENT_REASONS: Readonly<Record<AnyAction['type'], string | undefined>> = {
  'remake-pod': 'PodRemade',
  'restart-pod': 'PodRestarted',
  'replace-volume': 'VolumeReplaced',
  'move-volume': 'VolumeReplaced',
  'fit-claim': 'VolumeClaimChanged',
  'delete-claim': 'VolumeClaimDeleted',
  'recreate-claim': 'VolumeClaimDeleted',
  'add-member': 'MemberAdded',
  'remove-member': 'MemberRemoved',
  'replace-member': 'MemberReplaced',
  'replace-member-volume': 'VolumeReplaced',
  unprotect: 'ProtectionCleared',
  drain: 'StoreDraining',
  'cancel-drain': 'StoreTakenBack',
  // No event, because the change that causes the annotation has its own.
  'annotate-claim': undefined,
  'retain-claims': 'VolumeRetentionChanged',
  'own-claim': 'VolumeRetentionChanged',
  'disown-claim': 'VolumeRetentionChanged',
  'create-authority': 'AuthorityCreated',
  'issue-certificate': 'CertificateIssued',
  'copy-certificate': 'CertificateIssued',
  'delete-object': 'ObjectDeleted',
};

/** Whether the executor must plan the action again from live objects before it runs it. */
export function needsLiveCheck({ type }: Action): boolean {
  return type !== 'fit-claim' && type !== 'drain' && type !== 'cancel-drain';
}

/** Whether the action removes something that may be in use. A plan has at most one such action. */
export function isDisruptive({ type }: Action): boolean {
  return ['restart-pod', 'replace-volume', 'replace-member-volume', 'move-volume'].includes(type);
}
