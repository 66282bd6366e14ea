// What a reconcile observed about a cluster's certificates. It contains no private key.

import type { Authority, Chain } from '../../lib/tls/chain.ts';
import type { Holder, TlsSpec } from '../cluster/tls-spec.ts';
import type { NodeReport } from '../database/database-view.ts';
import type { KubeObject } from '../kube/objects.ts';
import type { AccountKeys, TlsOptions } from '../objects/tls-objects.ts';

export interface TlsState {
  /** `spec.tls`, or its last value if the user has disabled TLS. */
  readonly spec: TlsSpec;
  readonly options: TlsOptions;
  /** The contents of ca.crt in the trust ConfigMap. Empty if it is missing or corrupt. */
  readonly trusted: readonly Authority[];
  /** The authorities whose keys the operator has. Undefined if the Secret is missing or invalid. */
  readonly own: OwnAuthorities | undefined;
  /** The valid certificates in the Secrets that pods and clients use. */
  readonly published: Leaves;
  /** The valid certificates in the Secrets that cert-manager writes. */
  readonly issued: Leaves;
  /** Why cert-manager has not issued all certificates, or '' if it has or is not in use. */
  readonly issuerProblem: string;
  /** The Secrets that exist, without their data. */
  readonly secrets: readonly KubeObject[];
  /** By pod. Nodes are asked only while TLS is turned on or off, or an authority is replaced. */
  readonly reports: ReadonlyMap<string, NodeReport>;
  /** The newest known service account keys, from the API server, issuer or trust ConfigMap. */
  readonly accounts: AccountKeys | undefined;
  /** Why the current keys are unavailable, or '' if they are available. */
  readonly accountsProblem: string;
  /** Why nodes would reject the operator's own token, or '' if nothing suggests that. */
  readonly ownTokenProblem: string;
  /** The names of the keyspaces' Services that the node certificate lists. */
  readonly keyspaceServices: readonly string[];
  /** Whether the CRD exists, and the operator may use it. */
  readonly hasCertManager: boolean;
  readonly hasPodMonitors: boolean;
}

export interface OwnAuthorities {
  readonly current: Authority;
  /** The previous authority renews certificates until they can switch to the current one. */
  readonly previous: Authority | undefined;
  readonly generation: number;
}

/** A valid certificate with the URI of its holder. It may have expired. */
export interface Leaf extends Omit<Chain, 'uris'> {
  /** Set only if the operator has issued it. */
  readonly profileHash: string | undefined;
}

export type Leaves = Readonly<Record<Holder, Leaf | undefined>>;

export function includesAuthority(authorities: readonly Authority[], wanted: Authority): boolean {
  return authorities.some(({ fingerprint }) => fingerprint === wanted.fingerprint);
}

/**
 * The holder's certificate, unless the trust ConfigMap lacks its authority. A lost ConfigMap is
 * rebuilt from the certificates, so it invalidates none.
 */
export function leafOf({ published, trusted }: TlsState, holder: Holder): Leaf | undefined {
  const leaf = published[holder];
  return leaf && (trusted.length === 0 || includesAuthority(trusted, leaf.authority))
    ? leaf
    : undefined;
}

export function isDueForRenewal({ notBefore, notAfter }: Leaf, now: number): boolean {
  return notAfter - now < (notAfter - notBefore) / 3;
}

/** Whether renewal is overdue: less than a sixth of the certificate's lifetime is left. */
export function isExpiring({ notBefore, notAfter }: Leaf, now: number): boolean {
  return notAfter - now < (notAfter - notBefore) / 6;
}
