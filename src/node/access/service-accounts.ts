// Verifies the tokens of Kubernetes service accounts with the issuer's public keys, and without
// calling the API server. Each token is verified once, and is valid until it expires or its key
// leaves the file.

import { errors, type JWTPayload, jwtVerify } from 'jose';
import {
  type Denial,
  denial,
  type Proof,
  type ServiceAccountVerifier,
} from '../../lib/auth/caller.ts';
import { expired } from '../../lib/auth/credential.ts';
import { nameProblem, SERVICE_ACCOUNT_PREFIX } from '../../lib/auth/policy.ts';
import { hashToken } from '../../lib/auth/token-secret.ts';
import { forgetOldest } from '../../lib/collections/forget-oldest.ts';
import type { Clock } from '../../lib/kernel/clock.ts';
import { excerptOf, reasonOf } from '../../lib/kernel/error-text.ts';
import { Semaphore } from '../../lib/kernel/semaphore.ts';
import type { SigningKey } from '../../lib/tls/key-set.ts';
import type { ServiceAccountKeys } from './service-account-keys.ts';

export interface ServiceAccountsOptions {
  readonly keys: ServiceAccountKeys;
  readonly issuer: string;
  readonly audience: string;
  readonly clock: Clock;
}

/** No HMAC, because its secret would be the public key. */
const ALGORITHMS = [
  'RS256',
  'RS384',
  'RS512',
  'PS256',
  'PS384',
  'PS512',
  'ES256',
  'ES384',
  'ES512',
];
/** How far the issuer's clock may be ahead. A token still ends exactly at its `exp`. */
const CLOCK_TOLERANCE_SECONDS = 30;
/** The latest time that a Date can hold. */
const TIME_MS_MAX = 8.64e15;
/** Beyond this limit, the oldest token is evicted, and is verified again if it returns. */
const PROOFS_MAX = 10_000;
/** Limits verifications, so that forged tokens cannot take the storage engine's thread pool. */
const RUNNING_MAX = 1;
/** Further tokens are rejected with UNAVAILABLE. */
const WAITING_MAX = 512;
const WAITING_MS_MAX = 3000;

const METHOD = 'service-account';
const BUSY = denial('unavailable', 'This node is verifying too many tokens: try again');
const UNKNOWN_KEY =
  'The service account token is not signed by a key in --service-account-keys: use a token of that Kubernetes cluster, or update the file';

export class ServiceAccounts implements ServiceAccountVerifier {
  readonly #options: ServiceAccountsOptions;
  readonly #permits: Semaphore;
  /** Both maps are keyed by the hash of the token. */
  readonly #proofs = new Map<string, Proof>();
  readonly #verifying = new Map<string, Promise<Proof | Denial>>();

  constructor(options: ServiceAccountsOptions) {
    this.#options = options;
    this.#permits = new Semaphore({ clock: options.clock, callsMax: RUNNING_MAX });
  }

  get problem(): string | undefined {
    return this.#options.keys.problem;
  }

  verify(token: string): Proof | Denial | Promise<Proof | Denial> {
    const hash = hashToken(token);
    const known = this.#proofs.get(hash) ?? this.#verifying.get(hash);
    if (known !== undefined) return known;
    if (this.#permits.waiting >= WAITING_MAX) return BUSY;
    const verifying = this.#verifyInTurn(token).then((result) => {
      this.#verifying.delete(hash);
      if (result.type === 'proof') forgetOldest(this.#proofs.set(hash, result), PROOFS_MAX);
      return result;
    });
    this.#verifying.set(hash, verifying);
    return verifying;
  }

  async #verifyInTurn(token: string): Promise<Proof | Denial> {
    try {
      await this.#permits.acquire(this.#options.clock.now() + WAITING_MS_MAX);
    } catch {
      return BUSY;
    }
    try {
      return await this.#verifyWithAnyKey(token);
    } finally {
      this.#permits.release();
    }
  }

  async #verifyWithAnyKey(token: string): Promise<Proof | Denial> {
    let failure: unknown = new errors.JWKSNoMatchingKey();
    for (const key of this.#options.keys.current) {
      try {
        return await this.#verifyWith(key, token);
      } catch (error) {
        if (!isCausedByKey(error)) return denialOf(error, this.#options);
        if (!(error instanceof errors.JWKSNoMatchingKey)) failure = error;
      }
    }
    return denial('invalid', `${UNKNOWN_KEY} (${excerptOf(reasonOf(failure))})`);
  }

  async #verifyWith(key: SigningKey, token: string): Promise<Proof | Denial> {
    const { issuer, audience, clock } = this.#options;
    const { payload } = await jwtVerify(token, key.select, {
      issuer,
      audience,
      algorithms: ALGORITHMS,
      requiredClaims: ['exp', 'sub'],
      clockTolerance: CLOCK_TOLERANCE_SECONDS,
      currentDate: new Date(clock.wallNow()),
    });
    return this.#proofOf(payload, key);
  }

  #proofOf(payload: JWTPayload, { thumbprint }: SigningKey): Proof | Denial {
    const { keys } = this.#options;
    const user: unknown = payload.sub;
    // Accept only service account subjects, or the issuer could act as any user.
    const isAccount = typeof user === 'string' && user.startsWith(SERVICE_ACCOUNT_PREFIX);
    if (!isAccount || nameProblem(user) !== undefined) {
      return invalid(`its subject is not ${SERVICE_ACCOUNT_PREFIX}NAMESPACE:NAME`);
    }
    let checked: readonly SigningKey[] | undefined;
    let isListed = false;
    const isTrusted = (): boolean => {
      if (checked !== keys.current) {
        checked = keys.current;
        isListed = checked.some((key) => key.thumbprint === thumbprint);
      }
      return isListed;
    };
    return { type: 'proof', method: METHOD, user, expiresAt: expiryOf(payload), isTrusted };
  }
}

/** An error that is not jose's comes from a key that Web Crypto cannot use. */
function isCausedByKey(error: unknown): boolean {
  return (
    !(error instanceof errors.JOSEError) ||
    error instanceof errors.JWKSNoMatchingKey ||
    error instanceof errors.JWSSignatureVerificationFailed
  );
}

/** jose checks the claims after the signature, so only a real token learns the expected values. */
function denialOf(error: unknown, { issuer, audience }: ServiceAccountsOptions): Denial {
  const reason = excerptOf(reasonOf(error));
  if (error instanceof errors.JWTExpired) {
    return expired({ method: METHOD, expiresAt: expiryOf(error.payload) });
  }
  if (error instanceof errors.JOSEAlgNotAllowed) {
    return invalid(`its algorithm is not one of ${ALGORITHMS.join(', ')}`);
  }
  if (error instanceof errors.JWTClaimValidationFailed) {
    if (error.claim === 'iss') return invalid(`its issuer is not ${issuer}`);
    if (error.claim === 'nbf') return invalid('it is not valid yet: check the clocks');
    if (error.claim !== 'aud')
      return invalid(`its claim ${error.claim} is missing or invalid (${reason})`);
    return invalid(`it is for another audience: request one for the audience ${audience}`);
  }
  return denial(
    'invalid',
    `The token is neither an API token nor a JWT: check that it is complete (${reason})`,
  );
}

function expiryOf({ exp = 0 }: JWTPayload): number {
  return Math.max(0, Math.min(exp * 1000, TIME_MS_MAX));
}

function invalid(reason: string): Denial {
  return denial('invalid', `The service account token is rejected because ${reason}`);
}
