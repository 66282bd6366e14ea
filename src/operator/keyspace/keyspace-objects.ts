// Builds the Service, the Secrets and cert-manager's Certificate of a keyspace.

import type { JsonObject } from '../../lib/kernel/json-reader.ts';
import { clientUri } from '../../lib/tls/identity.ts';
import type { KeyPair } from '../../lib/tls/pem.ts';
import { CLIENT_PORT, LABELS, MANAGER, selectorOf } from '../cluster/names.ts';
import { referenceTo } from '../cluster/ownership.ts';
import { clusterKeyOf } from '../cluster/spec-fields.ts';
import { type CertificateProfile, MOVING_TO_ANNOTATION, TLS_KEYS } from '../cluster/tls-names.ts';
import type { TlsSpec } from '../cluster/tls-spec.ts';
import { KINDS, type Kind } from '../kube/kube-client.ts';
import type { KubeObject, Secret } from '../kube/objects.ts';
import { clusterIdOf } from '../model/world.ts';
import { certificateSpec } from '../objects/tls-objects.ts';
import { certificateOwnerOf, inClusterNamespace } from './issuer-objects.ts';
import { type UserInput, userOf } from './keyspace-user.ts';
import type { KeyspaceInput } from './keyspace-world.ts';
import {
  authoritySecretName,
  hostOf,
  issuedName,
  labelsOf,
  type Named,
  objectName,
} from './resource.ts';
import { isCrossNamespace } from './stored-name.ts';

const ETCD_PORT = 2379;

export const SECRET_KEYS = ['endpoints', TLS_KEYS.ca, TLS_KEYS.cert, TLS_KEYS.key] as const;

export const AUTHORITY_KEY = 'ca.key';

/** The target is the client port, so the cluster's NetworkPolicy applies unchanged. */
export function serviceOf({ resource, cluster, destination }: KeyspaceInput): KubeObject {
  const spec = {
    selector: selectorOf(cluster.cluster, 'data'),
    ports: [
      { name: 'etcd', port: ETCD_PORT, protocol: 'TCP', appProtocol: 'tcp', targetPort: 'http' },
    ],
  };
  const service = owned(resource, { kind: KINDS.service, body: { spec } });
  if (destination === undefined) return service;
  const annotations = { [MOVING_TO_ANNOTATION]: destination.cluster.metadata.name };
  return { ...service, metadata: { ...service.metadata, annotations } };
}

/** Without `ca`, the endpoint is plain HTTP. The type is always Opaque, because it is immutable. */
export function secretOf(resource: KubeObject, ca?: string): Secret {
  const endpoints = `${ca === undefined ? 'http' : 'https'}://${addressOf(resource)}`;
  const data = { endpoints: encode(endpoints), ...(ca && { [TLS_KEYS.ca]: encode(ca) }) };
  return owned(resource, { kind: KINDS.secret, body: { data } });
}

export function withKeyPair(secret: Secret, { cert, key }: KeyPair): Secret {
  const pair = { [TLS_KEYS.cert]: encode(cert), [TLS_KEYS.key]: encode(key) };
  return { ...secret, data: { ...secret.data, ...pair } };
}

/** The authorities of every node that a client may reach. */
export function trustedPemOf({ cluster, destination }: KeyspaceInput): string {
  const trusted = [cluster, destination].flatMap((one) => one?.tls?.trusted ?? []);
  return [...new Set(trusted.map(({ pem }) => pem))].join('');
}

/** Puts the client CA first: Kamaji signs with the first entry, and verifies nodes with all. */
export function authoritySecretOf(input: KeyspaceInput, { cert, key }: KeyPair): Secret {
  const { resource } = input;
  const bundle = cert + trustedPemOf(input);
  const data = { [TLS_KEYS.ca]: encode(bundle), [AUTHORITY_KEY]: encode(key) };
  const name = authoritySecretName(resource);
  return owned(resource, { kind: KINDS.secret, name, body: { data } });
}

export function certificateOf(input: UserInput, tls: TlsSpec): KubeObject {
  const named = inClusterNamespace(input.resource);
  const secret = { name: issuedName(named), labels: labelsOf(named) };
  const spec = certificateSpec({ tls, secret, profile: clientProfileOf(input, tls) });
  return owned(certificateOwnerOf(input), { kind: KINDS.certificate, named, body: { spec } });
}

/** The certificate names a user and no host, so it cannot pass as a node, an admin or a server. */
export function clientProfileOf(input: UserInput, tls: TlsSpec): CertificateProfile {
  const { resource, cluster } = input;
  const uri = clientUri(clusterIdOf(cluster), { type: 'user', name: userOf(input) });
  const commonName = objectName(inClusterNamespace(resource));
  return { commonName, uri, hosts: [], durationMs: tls.durationMs };
}

/**
 * Another namespace uses the cluster's Service, because a Service selects pods only in its own
 * namespace. The client certificate then selects the keyspace.
 */
function addressOf(resource: KubeObject): string {
  if (!isCrossNamespace(resource)) return `${hostOf(resource)}:${ETCD_PORT}`;
  const { name, namespace } = clusterKeyOf(resource);
  return `${name}.${namespace}.svc:${CLIENT_PORT}`;
}

function owned(
  owner: KubeObject,
  parts: {
    readonly kind: Kind;
    readonly named?: Named;
    readonly name?: string;
    readonly body: JsonObject;
  },
): KubeObject {
  const { named = owner, name = objectName(named), body } = parts;
  const { apiVersion, kind } = parts.kind;
  const metadata = {
    name,
    namespace: named.metadata.namespace ?? 'default',
    labels: { ...labelsOf(named), [LABELS.managedBy]: MANAGER },
    ownerReferences: [{ ...referenceTo(owner), controller: true }],
  };
  return { apiVersion, kind, metadata, ...body };
}

function encode(text: string): string {
  return Buffer.from(text).toString('base64');
}
