// The identity in a certificate: one URI among its subject alternative names. Host names identify
// nothing between nodes, because pods change their addresses, and the common name is never read.

import type { X509Certificate } from 'node:crypto';
import { initialClusterId } from '../kernel/cluster/cluster-lineage.ts';

export interface NodeIdentity {
  /** The cluster's initial id, so that a recovery needs no new certificates. */
  readonly cluster: string;
  /** Absent if all nodes of the cluster share the certificate. */
  readonly name?: string | undefined;
}

const SCHEME = 'matrixkv://';
const NODE_URI = /^matrixkv:\/\/(?<cluster>[\w.-]+)\/node(?:\/(?<name>[\w.-]+))?$/;
const CLIENT_URI =
  /^matrixkv:\/\/(?<cluster>[\w.-]+)\/(?<type>user|admin|monitor)(?:\/(?<name>[\w.:@-]+))?$/;

export function nodeUri({ cluster, name }: NodeIdentity): string {
  return `${SCHEME}${initialClusterId(cluster)}/node${name === undefined ? '' : `/${name}`}`;
}

/**
 * What a certificate lets its holder do. Only `user` depends on the access policy, so that the
 * others still work when Prophet is down or nobody has the permission `admin`.
 */
export type ClientIdentity =
  | { readonly type: 'user'; readonly name: string }
  | { readonly type: 'admin' | 'monitor'; readonly name?: string | undefined };

export function clientUri(clusterId: string, { type, name }: ClientIdentity): string {
  return `${SCHEME}${initialClusterId(clusterId)}/${type}${name === undefined ? '' : `/${name}`}`;
}

/** The subject alternative names of one type. */
export function alternativeNames(
  { subjectAltName = '' }: Pick<X509Certificate, 'subjectAltName'>,
  type: 'URI' | 'DNS' | 'IP Address',
): readonly string[] {
  // Node joins the names with commas, and quotes a name that could be mistaken for two.
  if (subjectAltName.includes('"')) return [];
  return subjectAltName
    .split(', ')
    .filter((entry) => entry.startsWith(`${type}:`))
    .map((entry) => entry.slice(type.length + 1));
}

export type NodeCheck =
  | { readonly type: 'node'; readonly identity: NodeIdentity }
  | { readonly type: 'rejected'; readonly reason: string };

/** Checks the names of a certificate. The caller verifies its signature and its dates. */
export function checkNodeIdentity(
  certificate: Pick<X509Certificate, 'subjectAltName'>,
  clusterId: string,
): NodeCheck {
  const cluster = initialClusterId(clusterId);
  const uris = urisOf(certificate);
  const groups = uris.length === 1 ? NODE_URI.exec(uris[0] ?? '')?.groups : undefined;
  if (groups?.['cluster'] === cluster) {
    return { type: 'node', identity: { cluster, name: groups['name'] } };
  }
  const expected = `a node of cluster ${cluster} needs exactly one ${SCHEME} URI, such as ${nodeUri({ cluster })}`;
  return { type: 'rejected', reason: `Certificate ${describeUris(uris)}, but ${expected}` };
}

export type ClientCheck =
  NodeCheck | { readonly type: 'client'; readonly identity: ClientIdentity };

/** Like `checkNodeIdentity`, for a client. A node's certificate is valid for a client too. */
export function checkClientIdentity(
  certificate: Pick<X509Certificate, 'subjectAltName'>,
  clusterId: string,
): ClientCheck {
  const asNode = checkNodeIdentity(certificate, clusterId);
  if (asNode.type === 'node') return asNode;
  const uris = urisOf(certificate);
  const groups = uris.length === 1 ? CLIENT_URI.exec(uris[0] ?? '')?.groups : undefined;
  const { cluster, type, name } = groups ?? {};
  if (cluster === initialClusterId(clusterId)) {
    if (type === 'admin' || type === 'monitor') return { type: 'client', identity: { type, name } };
    if (name !== undefined) return { type: 'client', identity: { type: 'user', name } };
  }
  const example = clientUri(clusterId, { type: 'user', name: 'NAME' });
  const expected = `a client of this cluster needs exactly one ${SCHEME} URI, such as ${example}: see \`mkv certs user\``;
  return { type: 'rejected', reason: `Certificate ${describeUris(uris)}, but ${expected}` };
}

function urisOf(certificate: Pick<X509Certificate, 'subjectAltName'>): readonly string[] {
  return alternativeNames(certificate, 'URI').filter((uri) => uri.startsWith(SCHEME));
}

function describeUris(uris: readonly string[]): string {
  return uris.length === 0 ? `has no ${SCHEME} URI` : `is for ${uris.join(' and ')}`;
}
