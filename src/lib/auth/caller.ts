// The result of authentication: a caller, or the reason why there is none. The checks that need
// cryptography and files are behind `Verifiers`, so that the simulator runs everything else.

import type { Grants } from './grants.ts';

export interface Caller {
  readonly type: 'caller';
  /** A user name, or the URI of a built-in certificate. */
  readonly user: string;
  readonly method: 'token' | 'service-account' | 'certificate';
  /** Milliseconds since 1970. */
  readonly expiresAt: number;
  readonly roles: readonly string[];
  readonly grants: Grants;
  /** An admin or node certificate, which no change of the policy can restrict. */
  readonly isSuperuser?: true;
}

export const DENIAL_REASONS = [
  'missing',
  'invalid',
  'expired',
  'plaintext',
  'permission',
  'unavailable',
] as const;

export interface Denial {
  readonly type: 'denial';
  readonly reason: (typeof DENIAL_REASONS)[number];
  /** The cause and the remedy. It never contains a secret. */
  readonly text: string;
}

export function denial(reason: Denial['reason'], text: string): Denial {
  return { type: 'denial', reason, text };
}

/** A certificate or a token whose signature has been verified. */
export interface Proof {
  readonly type: 'proof';
  readonly method: Caller['method'];
  readonly user: string;
  /** Set if the permissions do not come from the policy. */
  readonly builtIn?: 'superuser' | 'monitor';
  /** Set if a keyspace authenticated the caller, who may then use only that keyspace. */
  readonly keyspace?: string;
  /** Set for a certificate of the cluster's authorities. Milliseconds since 1970. */
  readonly issuedAt?: number;
  readonly expiresAt: number;
  /** Whether the signer is still trusted. It is called for every operation, and must be fast. */
  isTrusted(): boolean;
}

/** What authentication reads of a connection. Node's sockets have these properties. */
export interface ClientSocket {
  readonly remoteAddress?: string | undefined;
  readonly encrypted?: boolean;
}

export interface Verifiers {
  /** Verifies the client's certificate. Returns undefined if the client presented none. */
  readonly certificate?: ((socket: ClientSocket) => Proof | Denial | undefined) | undefined;
  /** Absent without `--service-account-keys`. */
  readonly serviceAccounts?: ServiceAccountVerifier | undefined;
}

export interface ServiceAccountVerifier {
  /** Returns synchronously if it has verified the token before. Never rejects. */
  verify(token: string): Proof | Denial | Promise<Proof | Denial>;
  /** Why the key file on disk is not in use, or undefined if it is. */
  readonly problem: string | undefined;
}
