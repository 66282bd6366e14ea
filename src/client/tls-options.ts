// Validates the `tls` option, and turns it into the trust for each new connection.

import { types } from 'node:util';
import { MatrixError } from '../kernel/errors.ts';
import { certificatesIn } from '../tls/pem.ts';
import { type Trust, trustOnly } from '../wire/tcp/server-trust.ts';
import type { ClientOptions } from './client.ts';
import { schemeOf } from './endpoint.ts';
import { rejectMisnamedTls } from './misnamed-fields.ts';

/** Returns undefined for plain text. Throws INVALID_ARGUMENT for invalid or conflicting options. */
export function toTrust(options: ClientOptions): Trust | undefined {
  rejectMisnamedTls(options);
  const { endpoints, tls } = options;
  const secure = endpoints.find((endpoint) => schemeOf(endpoint) === 'https:');
  if (tls === false && secure !== undefined) {
    throw invalid(`Endpoint ${secure} requires TLS, but the tls option is false: remove one`);
  }
  if (tls === false || (tls === undefined && secure === undefined)) return undefined;
  const plain = endpoints.find((endpoint) => schemeOf(endpoint) === 'http:');
  if (plain !== undefined) {
    throw invalid(`Endpoint ${plain} is plain text, but the client uses TLS: use https://`);
  }
  const ca = tls === undefined || tls === true ? undefined : caOf(tls);
  if (typeof ca === 'function') return async () => trustOnly(toPem(await load(() => ca())));
  const context = trustOnly(ca === undefined ? undefined : toPem(ca));
  return () => Promise.resolve(context);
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
  const pem = types.isUint8Array(ca) ? Buffer.from(ca).toString() : ca;
  if (typeof pem === 'string' && certificatesIn(pem).length > 0) return pem;
  throw invalid(
    'tls.ca is not a list of PEM certificates: pass the content of ca.crt, not its path',
  );
}

function invalid(text: string): MatrixError {
  return new MatrixError('INVALID_ARGUMENT', text);
}
