// Validates the options `token`, `tls.cert` and `tls.key`. No message quotes their values.

import { isBearerToken, TOKEN_LENGTH_MAX } from '../lib/kernel/bearer-token.ts';
import { invalid } from '../lib/kernel/errors.ts';
import { type KeyPair, keyPairProblem } from '../lib/tls/pem.ts';
import type { Credentials } from './credentials.ts';
import { resolveOption, textOf } from './option-values.ts';

interface CredentialOptions {
  readonly token?: unknown;
  readonly tls?: boolean | { readonly cert?: unknown; readonly key?: unknown } | undefined;
}

/** Matches neither an API token nor a JWT. */
const PATH = /[/\\]|\.token$/;

/** Returns undefined if there are no credentials. Throws INVALID_ARGUMENT for invalid values. */
export function toCredentialLoader(
  options: CredentialOptions,
): (() => Promise<Credentials>) | undefined {
  const { token, tls } = options;
  const { cert, key } = (typeof tls === 'object' && tls) || {};
  if ((cert === undefined) !== (key === undefined)) {
    throw invalid('A client certificate needs both tls.cert and tls.key');
  }
  if (token === undefined && cert === undefined) return undefined;
  const loadToken = loaderOf({ token }, (values) => toToken(values.token));
  const loadKeyPair = loaderOf({ 'tls.cert': cert, 'tls.key': key }, (values) =>
    toKeyPair({ cert: textOf(values['tls.cert']), key: textOf(values['tls.key']) }),
  );
  return async () => ({ token: await loadToken(), keyPair: await loadKeyPair() });
}

/** Values are validated once and immediately, and the results of functions at each load. */
function loaderOf<Name extends string, Value>(
  options: Readonly<Record<Name, unknown>>,
  validate: (values: Readonly<Record<Name, unknown>>) => Value,
): () => Promise<Value | undefined> {
  const given = Object.values(options);
  if (given.every((value) => value === undefined)) return async () => undefined;
  if (given.every((value) => typeof value !== 'function')) {
    const value = validate(options);
    return async () => value;
  }
  return async () => {
    const values: Record<Name, unknown> = { ...options };
    for (const name in options) values[name] = await resolveOption(name, options[name]);
    return validate(values);
  };
}

function toToken(value: unknown): string {
  // A token that was read from a file often ends with a newline.
  const token = textOf(value).trim();
  if (PATH.test(token)) {
    throw invalid('The token looks like a path: pass the content of the file, not its path');
  }
  if (isBearerToken(token)) return token;
  throw invalid(
    token === ''
      ? 'The token is empty or not a string'
      : `The token must be one word of at most ${TOKEN_LENGTH_MAX} ASCII characters, without "Bearer"`,
  );
}

function toKeyPair(pair: KeyPair): KeyPair {
  const problem = keyPairProblem(pair, { cert: 'tls.cert', key: 'tls.key' });
  if (problem === undefined) return pair;
  const isPath = !pair.cert.includes('-----') || !pair.key.includes('-----');
  throw invalid(`${problem}${isPath ? ': pass the content of the file, not its path' : ''}`);
}
