// Turns the certificate of a client's connection into a proof of identity. OpenSSL has verified it
// during the handshake. The proof stays valid while an authority in ca.crt signs its chain, so
// removing one authority ends only the access of the certificates that it has issued.

import type { TLSSocket } from 'node:tls';
import { type Denial, denial, type Proof } from '../../../lib/auth/caller.ts';
import { expired } from '../../../lib/auth/credential.ts';
import { type Clock, parseTime } from '../../../lib/kernel/clock.ts';
import { peerProblem } from '../../../lib/tls/certificate-problems.ts';
import type { CredentialStore } from '../../../lib/tls/credential-store.ts';
import type { Credentials } from '../../../lib/tls/credentials.ts';
import {
  type ClientCheck,
  checkClientIdentity,
  clientUri,
  nodeUri,
} from '../../../lib/tls/identity.ts';
import { issueTimeOf } from '../../../lib/tls/issue-time.ts';
import { isAnchoredIn, presentedChain } from '../../../lib/tls/presented-chain.ts';

export interface ClientCertificateOptions {
  readonly clusterId: string;
  readonly store: CredentialStore;
  readonly clock: Clock;
}

/** Undefined if the client has presented no certificate. */
export function checkClientCertificate(
  socket: TLSSocket,
  { clusterId, store, clock }: ClientCertificateOptions,
): Proof | Denial | undefined {
  const chain = presentedChain(socket);
  const [own] = chain;
  if (own === undefined) return undefined;
  const method = 'certificate';
  const expiresAt = parseTime(own.validTo) ?? 0;
  if (clock.wallNow() >= expiresAt) return expired({ method, expiresAt });
  const problem = peerProblem(socket, { anchors: store.current.anchors, wallMs: clock.wallNow() });
  if (problem !== undefined) return rejected(problem);
  const check = checkClientIdentity(own, clusterId);
  if (check.type === 'rejected') return rejected(check.reason);
  let checked: Credentials | undefined;
  let isAnchored = false;
  const isTrusted = (): boolean => {
    if (checked !== store.current) {
      checked = store.current;
      isAnchored = isAnchoredIn(chain, checked);
    }
    return isAnchored;
  };
  const issuedAt = issueTimeOf(own);
  return { type: 'proof', method, issuedAt, expiresAt, isTrusted, ...holderOf(check, clusterId) };
}

function rejected(reason: string): Denial {
  return denial('invalid', `The client certificate is rejected. ${reason}`);
}

function holderOf(
  check: Exclude<ClientCheck, { type: 'rejected' }>,
  clusterId: string,
): Pick<Proof, 'user' | 'builtIn'> {
  if (check.type === 'node') return { user: nodeUri(check.identity), builtIn: 'superuser' };
  const { identity } = check;
  if (identity.type === 'user') return { user: identity.name };
  const builtIn = identity.type === 'admin' ? 'superuser' : 'monitor';
  return { user: clientUri(clusterId, identity), builtIn };
}
