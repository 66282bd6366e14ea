// Executes the actions that create keys and write Secrets. The plan of a cluster contains no
// private key: it names certificates only by their fingerprints.

import { unreachable } from '../../lib/kernel/assert.ts';
import { type Clock, formatTime } from '../../lib/kernel/clock.ts';
import {
  createAuthority,
  issueCertificate,
  type KeyPair,
  type Validity,
} from '../../lib/tls/issue.ts';
import { certificatesIn } from '../../lib/tls/pem.ts';
import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import { MINUTE_MS } from '../cluster/spec-fields.ts';
import {
  type CertificateProfile,
  issuedSecretName,
  secretName,
  TLS_ANNOTATIONS,
  TLS_KEYS,
} from '../cluster/tls-names.ts';
import type { Holder } from '../cluster/tls-spec.ts';
import { KINDS, type KubeClient } from '../kube/kube-client.ts';
import type { Secret } from '../kube/objects.ts';
import type { TlsAction } from '../model/actions.ts';
import { hashOf } from '../objects/hash.ts';
import { ownedObject } from '../objects/owned-object.ts';
import { keyPairIn, previousKeyPairIn, textIn } from '../observe/certificates.ts';
import { AUTHORITY_LIFETIME_MS } from '../policies/renew-certificates.ts';
import { deleteObject, type ObjectWriter } from './object-writer.ts';

interface ReadContext {
  readonly cluster: MatrixKVCluster;
  readonly clock: Clock;
  readonly kube: KubeClient;
}

interface Context extends ReadContext {
  readonly writer: ObjectWriter;
}

interface Contents {
  readonly holder: Holder | 'ca';
  readonly pair: KeyPair;
  readonly more: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
}

type ActionOf<Type> = Extract<TlsAction, { type: Type }>;

/** A certificate is backdated, because the clocks of its verifiers may be behind. */
const BACKDATE_MS_MAX = 5 * MINUTE_MS;

export async function runTlsAction(action: TlsAction, context: Context): Promise<void> {
  switch (action.type) {
    case 'create-authority':
      return write(await newAuthority(action, context), context);
    case 'issue-certificate':
      return write(await newCertificate(action, context), context);
    case 'copy-certificate':
      return write(await issuedCertificate(action, context), context);
    case 'delete-object':
      return deleteObject(context.kube, action.object);
    default:
      return unreachable(action);
  }
}

/** Signs with the operator's authority that has the fingerprint `authority`. */
export async function signCertificate(
  request: {
    readonly authority: string;
    readonly profile: CertificateProfile;
    readonly isClientOnly?: boolean;
  },
  context: ReadContext,
): Promise<{ readonly pair: KeyPair; readonly ca: string }> {
  const { profile, isClientOnly = false } = request;
  const { commonName, uri, hosts, durationMs } = profile;
  const authority = await signer(request.authority, context);
  const names = { commonName, uris: [uri], hosts, isClientOnly };
  const dates = validity(context.clock, durationMs);
  return { pair: await issueCertificate(authority, { ...names, ...dates }), ca: authority.cert };
}

async function newAuthority(
  action: ActionOf<'create-authority'>,
  context: Context,
): Promise<Contents> {
  const { cluster, clock } = context;
  const previous = action.keep === undefined ? undefined : await signer(action.keep, context);
  const pair = await createAuthority({
    commonName: `${secretName(cluster, 'ca')} ${formatTime(clock.wallNow()).slice(0, 19)}`,
    ...validity(clock, AUTHORITY_LIFETIME_MS),
  });
  return {
    holder: 'ca',
    pair,
    more: previous
      ? { [TLS_KEYS.previousCert]: previous.cert, [TLS_KEYS.previousKey]: previous.key }
      : {},
    annotations: { [TLS_ANNOTATIONS.generation]: String(action.generation) },
  };
}

async function newCertificate(
  action: ActionOf<'issue-certificate'>,
  context: Context,
): Promise<Contents> {
  const { holder, profile } = action;
  const { pair, ca } = await signCertificate(action, context);
  return {
    holder,
    pair,
    more: { [TLS_KEYS.ca]: ca },
    annotations: { [TLS_ANNOTATIONS.profile]: hashOf(profile) },
  };
}

async function issuedCertificate(
  action: ActionOf<'copy-certificate'>,
  context: Context,
): Promise<Contents> {
  const { holder, certificate } = action;
  const name = issuedSecretName(context.cluster, holder);
  const secret = await read(name, context);
  const pair = keyPairIn(secret);
  if (fingerprintOf(pair) !== certificate) throw new Error(`Secret ${name} has just changed`);
  return { holder, pair, more: { [TLS_KEYS.ca]: textIn(secret, TLS_KEYS.ca) }, annotations: {} };
}

async function signer(fingerprint: string, context: ReadContext): Promise<KeyPair> {
  const name = secretName(context.cluster, 'ca');
  const secret = await read(name, context);
  const pairs = [keyPairIn(secret), previousKeyPairIn(secret)];
  const found = pairs.find((pair) => fingerprintOf(pair) === fingerprint);
  if (found === undefined) throw new Error(`Secret ${name} has just changed`);
  return found;
}

function read(name: string, { kube, cluster }: ReadContext): Promise<Secret | undefined> {
  return kube.get(KINDS.secret, { namespace: cluster.metadata.namespace, name });
}

function write({ holder, pair, more, annotations }: Contents, context: Context): Promise<void> {
  const { cluster, writer } = context;
  const texts = { [TLS_KEYS.cert]: pair.cert, [TLS_KEYS.key]: pair.key, ...more };
  const data = Object.fromEntries(
    Object.entries(texts).map(([key, text]) => [key, Buffer.from(text).toString('base64')]),
  );
  const head = { ...KINDS.secret, name: secretName(cluster, holder), annotations };
  return writer.write(ownedObject(cluster, head, { type: 'kubernetes.io/tls', data }), cluster);
}

function fingerprintOf({ cert }: KeyPair): string | undefined {
  return certificatesIn(cert)[0]?.fingerprint256;
}

export function validity(clock: Clock, durationMs: number): Validity {
  const notBefore = clock.wallNow() - Math.min(BACKDATE_MS_MAX, durationMs / 10);
  return { notBefore, notAfter: notBefore + durationMs };
}
