// The MatrixKVKeyspace types, and the names that are derived from the resource.

import { OPERATOR_USER_PREFIX } from '../../lib/api/admin/auth.ts';
import type { KeyspaceSettings } from '../../lib/api/keyspace/keyspace-service.ts';
import type { JsonObject } from '../../lib/kernel/json-reader.ts';
import type { Authority } from '../../lib/tls/chain.ts';
import type { ClusterCondition } from '../cluster/custom-resource.ts';
import { LABELS } from '../cluster/names.ts';
import { belongsTo } from '../cluster/ownership.ts';
import { quantityOf } from '../cluster/quantity.ts';
import { count, duration, quantity } from '../cluster/spec-fields.ts';
import { KEYSPACE_APPLICATION } from '../cluster/tls-names.ts';
import type { KubeObject } from '../kube/objects.ts';
import type { Period } from '../status/period.ts';
import { storedNameOf } from './stored-name.ts';

export interface MatrixKVKeyspace extends KubeObject {
  readonly spec?: JsonObject;
  readonly status?: Place & {
    readonly observedGeneration?: number;
    readonly state?: string;
    readonly usage?: Usage;
    readonly restorable?: Period;
    readonly conditions?: readonly ClusterCondition[];
  };
}

/** The sizes are rounded quantities. */
export interface Usage {
  readonly size: string;
  readonly quota: string;
  readonly keys: number;
  readonly requestsPerSecond: number;
  readonly observedAt: string;
}

export interface Place {
  /** The cluster that has the keyspace. Absent for one of another namespace, or none. */
  readonly cluster?: string;
  /** The target of a move that was accepted. */
  readonly movingTo?: string;
  /** The source of a move, while it still has its read-only copy. */
  readonly movingFrom?: string;
}

export type Named = Pick<KubeObject, 'metadata'>;

/** Holds a deleted resource until its keyspace is released or deleted. */
export const FINALIZER = 'matrixkv.io/revoke-access';

/**
 * Says that the resource has had a keyspace, and holds the uid under which it owns it. Removing it
 * allows a new, empty one.
 */
export const STORED_IN = 'matrixkv.io/stored-in';

/** Holds the `firstUid` of the keyspace that a MatrixKVKeyspace owns, or a MatrixKVBackup saves. */
export const FIRST_OWNER = 'matrixkv.io/first-owner';

/** Names the target of a move, once the clients have loaded the Secrets that work with it. */
export const SWITCH_TO = 'matrixkv.io/switch-to';

/** The label selector that matches the objects of all keyspaces. */
export const ALL_KEYSPACES = `${LABELS.name}=${KEYSPACE_APPLICATION}`;

/** Only the settings that the spec has, so that an existing keyspace keeps the others. */
export function settingsOf({ spec = {} }: MatrixKVKeyspace): Partial<KeyspaceSettings> {
  const quota = quantity(spec, 'quota');
  const retentionMs = duration(spec, 'spec.retention');
  const requestBytes = quantity(spec, 'maxRequestBytes');
  const maxTxnOps = count(spec, 'maxTxnOps');
  return {
    ...(quota !== undefined && { quotaBytes: Math.round(quantityOf(quota)) }),
    ...(retentionMs !== undefined && { retentionMs }),
    ...(requestBytes !== undefined && { maxRequestBytes: Math.round(quantityOf(requestBytes)) }),
    ...(maxTxnOps !== undefined && { maxTxnOps }),
  };
}

export function hasClientAuthority({ spec = {} }: MatrixKVKeyspace): boolean {
  return spec['clientAuthority'] === true;
}

export function adoptsExisting({ spec = {} }: MatrixKVKeyspace): boolean {
  return spec['adoptExisting'] === true;
}

export function deletesData({ spec = {} }: MatrixKVKeyspace): boolean {
  return spec['reclaimPolicy'] === 'Delete';
}

export function firstOwnerOf({ metadata }: Named): string | undefined {
  return metadata.annotations?.[FIRST_OWNER] || undefined;
}

export function labelsOf({ metadata }: Named): Readonly<Record<string, string>> {
  return { [LABELS.name]: KEYSPACE_APPLICATION, [LABELS.instance]: metadata.name };
}

export function isObjectOf(object: KubeObject, resource: KubeObject): boolean {
  return belongsTo(object, { owner: resource, labels: labelsOf(resource) });
}

/** Names the Service, the Secret and the Certificate. Nodes select the keyspace by this name. */
export function objectName({ metadata }: Named): string {
  return `${metadata.name}-etcd`;
}

/** cert-manager writes this Secret. */
export function issuedName(resource: Named): string {
  return `${objectName(resource)}-issued`;
}

export function authoritySecretName(resource: Named): string {
  return `${objectName(resource)}-ca`;
}

export function hostOf(resource: KubeObject): string {
  return `${objectName(resource)}.${resource.metadata.namespace ?? 'default'}.svc`;
}

/** The name contains the uid, so that old certificates do not work for a recreated resource. */
export function newUserOf(resource: KubeObject): string {
  return `${userPrefixOf(storedNameOf(resource))}${resource.metadata.uid}`;
}

/** A user without roles, which records that the operator made the keyspace trust this CA. */
export function authorityUserOf(resource: KubeObject, { fingerprint }: Authority): string {
  const id = fingerprint.replaceAll(':', '').slice(0, 32);
  return `${userPrefixOf(storedNameOf(resource))}authority-${id}`;
}

export function isAuthorityUser(user: string): boolean {
  return user.split(':')[2]?.startsWith('authority-') === true;
}

/** The uid of the resource for which the operator has created this user, if it is such a user. */
export function uidOfUser(user: string): string | undefined {
  return keyspaceOfUser(user) === undefined || isAuthorityUser(user)
    ? undefined
    : user.split(':')[2];
}

/** The prefix of the user names of all resources that have ever had this keyspace. */
export function userPrefixOf(keyspace: string): string {
  return `${OPERATOR_USER_PREFIX}${keyspace}:`;
}

/** Undefined unless the user is one of the operator's. Those of 0.2.0 may end with the keyspace. */
export function keyspaceOfUser(user: string): string | undefined {
  return /^matrixkvkeyspace:([^:]+)/.exec(user)?.[1];
}
