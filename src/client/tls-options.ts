// Validates the `tls` option, and turns it into the trust for each new connection.

import { types } from 'node:util';
import { MatrixError } from '../kernel/errors.ts';
import { certificatesIn, mentionsCertificate } from '../tls/pem.ts';
import { type Trust, trustOnly } from '../wire/tcp/server-trust.ts';
import type { ClientOptions } from './client.ts';
import { schemeOf } from './endpoint.ts';

const TLS_ALIAS = /^(?:ssl|tsl|use_?(?:tls|ssl)|(?:tls|ssl)_?options|tls)$/i;

/** Returns undefined for plain text. Throws INVALID_ARGUMENT for invalid or conflicting options. */
export function toTrust(options: ClientOptions): Trust | undefined {
  const { endpoints, tls } = options;
  const secure = endpoints.find((endpoint) => schemeOf(endpoint) === 'https:');
  if (tls === false && secure !== undefined) {
    throw invalid(`Endpoint ${secure} requires TLS, but the tls option is false: remove one`);
  }
  if (!tls && secure === undefined) {
    if (tls !== false) rejectMisnamedTls(options);
    return undefined;
  }
  const plain = endpoints.find((endpoint) => schemeOf(endpoint) === 'http:');
  if (plain !== undefined) {
    throw invalid(`Endpoint ${plain} is plain text, but the client uses TLS: use https://`);
  }
  const ca = !tls || tls === true ? undefined : caOf(tls);
  if (typeof ca === 'function') return async () => trustOnly(toPem(await load(() => ca())));
  const context = trustOnly(ca === undefined ? undefined : toPem(ca));
  return () => Promise.resolve(context);
}

/** Applications pass their own objects, so only an unmistakable request for TLS is rejected. */
function rejectMisnamedTls(options: object): void {
  for (const [name, value] of Object.entries(options)) {
    const isEnabled = value === true || (typeof value === 'object' && value !== null);
    const isAuthority = name === 'ca' && mentionsCertificate(textOf(value));
    if (isAuthority || (isEnabled && TLS_ALIAS.test(name))) {
      throw invalid(`Field ${JSON.stringify(name)} is unknown: did you mean "tls"?`);
    }
  }
}

function textOf(value: unknown): string {
  if (types.isUint8Array(value)) return Buffer.from(value).toString();
  return typeof value === 'string' ? value : '';
}

/** Every unknown field is rejected, because the caller would rely on a setting without effect. */
function caOf(tls: unknown): unknown {
  if (typeof tls !== 'object' || tls === null || Array.isArray(tls) || types.isUint8Array(tls)) {
    throw invalid("The tls option must be true or an object: use { ca: readFileSync('ca.crt') }");
  }
  const unknown = Object.keys(tls).find((name) => name !== 'ca');
  if (unknown === undefined) return 'ca' in tls ? tls.ca : undefined;
  throw invalid(`Field ${JSON.stringify(unknown)} of tls is unknown: the only field is "ca"`);
}

async function load(ca: () => unknown): Promise<unknown> {
  try {
    return await ca();
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    throw new MatrixError('UNAVAILABLE', `The tls.ca function failed: ${reason}`, { cause });
  }
}

function toPem(ca: unknown): string {
  const pem = textOf(ca);
  if (certificatesIn(pem).length > 0) return pem;
  throw invalid(
    'tls.ca is not a list of PEM certificates: pass the content of ca.crt, not its path',
  );
}

function invalid(text: string): MatrixError {
  return new MatrixError('INVALID_ARGUMENT', text);
}
