// Reads the JSON Web Key Set that verifies service account tokens. The operator checks a set with
// the same rules as the nodes that it hands the set to.

import {
  calculateJwkThumbprint,
  compactVerify,
  createLocalJWKSet,
  decodeJwt,
  errors,
  type JWK,
  type JWTPayload,
} from 'jose';
import { MatrixError } from '../kernel/errors.ts';

export interface SigningKey {
  /** Identifies the key itself (RFC 7638), whatever its `kid` is. */
  readonly thumbprint: string;
  /** Throws JWKSNoMatchingKey for a token with another `kid` or algorithm. */
  readonly select: ReturnType<typeof createLocalJWKSet>;
}

const KEYS_MAX = 64;
const NOT_A_KEY_SET =
  'it is not a JSON Web Key Set: save the output of `kubectl get --raw /openid/v1/jwks`';

/** Parses a key set, and rejects if it is unusable. An empty text has no keys. */
export async function signingKeysIn(text: string): Promise<readonly SigningKey[]> {
  return await Promise.all(keysIn(text).map(toSigningKey));
}

/** Why no key of the set verifies the token's signature, or undefined if one does. */
export async function signatureProblem(
  token: string,
  { keySet }: { readonly keySet: string },
): Promise<string | undefined> {
  let problem: unknown = new errors.JWKSNoMatchingKey();
  try {
    for (const { select } of await signingKeysIn(keySet)) {
      try {
        await compactVerify(token, select);
        return undefined;
      } catch (error) {
        if (!(error instanceof errors.JWKSNoMatchingKey)) problem = error;
      }
    }
  } catch (error) {
    problem = error;
  }
  return MatrixError.from(problem).text;
}

/** The claims, which are not verified. Undefined if the token is not a JWT. */
export function claimsOf(token: string): JWTPayload | undefined {
  try {
    return decodeJwt(token);
  } catch {
    return undefined; // Kubernetes accepts other kinds of tokens too.
  }
}

function keysIn(text: string): readonly JWK[] {
  if (text === '') return [];
  let keys: readonly JWK[];
  try {
    keys = createLocalJWKSet(JSON.parse(text)).jwks().keys;
  } catch (error) {
    // The JSON parser's message would quote the file, which may hold a private key by mistake.
    const reason = error instanceof errors.JOSEError ? error.message : 'invalid JSON';
    throw new Error(`${NOT_A_KEY_SET} (${reason})`);
  }
  if (keys.length > KEYS_MAX) throw new Error(`it has more than ${KEYS_MAX} keys`);
  if (keys.some((key) => key.kty === 'oct' || 'd' in key)) {
    throw new Error('it contains a secret key: list only public keys');
  }
  return keys;
}

async function toSigningKey(key: JWK): Promise<SigningKey> {
  return {
    thumbprint: await calculateJwkThumbprint(key),
    select: createLocalJWKSet({ keys: [key] }),
  };
}
