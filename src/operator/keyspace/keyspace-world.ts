// What one reconcile knows about a MatrixKVKeyspace, and what it plans.

import type {
  KeyspaceChanges,
  KeyspaceCreation,
  KeyspaceSettings,
  KeyspaceStatus,
} from '../../lib/api/keyspace/keyspace-service.ts';
import { type KeyspaceState, stateOf } from '../../lib/api/keyspace/keyspace-state.ts';
import type { KeyPair } from '../../lib/tls/pem.ts';
import type { CertificateProfile } from '../cluster/tls-names.ts';
import type { Certificate, KubeObject, Secret } from '../kube/objects.ts';
import type { World } from '../model/world.ts';
import type { Finding } from '../status/finding.ts';
import type { MatrixKVKeyspace } from './resource.ts';
import { storedNameOf } from './stored-name.ts';

export interface KeyspaceInput {
  /** The cluster to which the keyspace is moving. */
  readonly destination?: World | undefined;
  readonly resource: MatrixKVKeyspace;
  readonly cluster: World;
}

/** The objects are looked up by name, so they may belong to someone else. */
export interface KeyspaceWorld extends KeyspaceInput {
  readonly service: KubeObject | undefined;
  readonly secret: Secret | undefined;
  readonly authoritySecret: Secret | undefined;
  readonly certificate: Certificate | undefined;
  /** cert-manager's Secret. It is read only if the cluster has an issuer. */
  readonly issued: Secret | undefined;
  /** What the cluster stores for this keyspace, or why that could not be read. */
  readonly stored: Stored | Finding;
  /** The node Secret or the first pod whose certificate lacks the Service's name. */
  readonly lacksHost: { readonly kind: 'Secret' | 'pod'; readonly name: string } | undefined;
}

export interface Stored {
  readonly keyspace: Existing['keyspace'] | undefined;
  /** The users of this resource and of earlier ones with its name. */
  readonly users: readonly { readonly name: string; readonly hasRole: boolean }[];
}

export interface Existing extends Pick<Stored, 'users'> {
  readonly keyspace: Pick<
    KeyspaceStatus,
    | 'phase'
    | 'source'
    | 'keys'
    | 'sizeBytes'
    | 'full'
    | 'readOnly'
    | 'replacement'
    | 'auth'
    | 'owner'
    | 'oversizedPutBytes'
    | keyof KeyspaceSettings
  >;
}

export type KeyspaceAction =
  | { readonly type: 'write' | 'delete'; readonly object: KubeObject }
  | {
      /** Writes the Secret with a new certificate from the operator's authority. */
      readonly type: 'issue';
      readonly object: Secret;
      readonly authority: string;
      readonly profile: CertificateProfile;
    }
  /** Writes the Secret with a new certificate from the keyspace's client authority. */
  | {
      readonly type: 'issue-bridge';
      readonly object: Secret;
      readonly profile: CertificateProfile;
      readonly authority: KeyPair;
    }
  /** Creates a client authority, lets the keyspace trust it, and then writes its Secret. */
  | { readonly type: 'create-authority' }
  | { readonly type: 'trust'; readonly pem: string }
  | {
      readonly type: 'annotate-cluster' | 'add-finalizer' | 'withdraw-adoption' | 'withdraw-switch';
    }
  /** The cluster's reconcile issues the node certificate. */
  | { readonly type: 'reconcile-cluster' }
  | {
      readonly type: 'annotate-pod';
      readonly pod: KubeObject;
      readonly annotations: Readonly<Record<string, string>>;
    }
  | { readonly type: 'mark-stored'; readonly firstUid: string | undefined }
  | {
      readonly type: 'create' | 'configure';
      readonly settings: Partial<KeyspaceSettings> & Pick<KeyspaceCreation, 'owner'>;
    }
  | { readonly type: 'adopt'; readonly changes: Pick<KeyspaceChanges, 'owner' | 'revokeLogins'> }
  | { readonly type: 'grant' | 'revoke'; readonly user: string };

export interface KeyspacePlan {
  /** In order. The first failure stops the rest. */
  readonly actions: readonly KeyspaceAction[];
  /** Why the keyspace is not ready even after the actions. */
  readonly problem?: Finding | undefined;
}

export function stateIn({ resource }: KeyspaceInput, { keyspace }: Existing): KeyspaceState {
  return stateOf({ ...keyspace, name: storedNameOf(resource) });
}

/** Undefined if the keyspace does not exist, or could not be read. */
export function existingIn({ stored }: Pick<KeyspaceWorld, 'stored'>): Existing | undefined {
  return 'users' in stored && stored.keyspace
    ? { ...stored, keyspace: stored.keyspace }
    : undefined;
}
