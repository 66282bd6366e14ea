// Validates the `tls` option, and turns it into the trust for each new connection.

import { types } from 'node:util';
import { invalid } from '../lib/kernel/errors.ts';
import { certificateError, certificatesIn, mentionsCertificate } from '../lib/tls/pem.ts';
import { type Trust, trustOnly } from '../lib/wire/tcp/server-trust.ts';
import type { ClientOptions } from './client.ts';
import { schemeOf } from './endpoint.ts';
import { resolveOption, textOf } from './option-values.ts';

const TLS_ALIAS = /^(?:ssl|tsl|use_?(?:tls|ssl)|(?:tls|ssl)_?options|tls)$/i;
const TLS_FIELDS: readonly string[] = ['ca', 'cert', 'key'];

/** Returns undefined for plain text. Throws INVALID_ARGUMENT for invalid or conflicting options. */
export function toTrust(options: ClientOptions): Trust | undefined {
  const { endpoints, tls } = options;
  const secure = endpoints.find((endpoint) => schemeOf(endpoint) === 'https:');
  if (tls === false && secure !== undefined) {
    throw invalid(`Endpoint ${secure} requires TLS, but the tls option is false: remove one`);
  }
  if (!tls && secure === undefined) {
    if (tls !== false) rejectMisnamedTls(options);
    if (options.token === undefined) return undefined;
    throw invalid('A token is never sent in plain text: use https:// endpoints or the tls option');
  }
  const plain = endpoints.find((endpoint) => schemeOf(endpoint) === 'http:');
  if (plain !== undefined) {
    throw invalid(`Endpoint ${plain} is plain text, but the client uses TLS: use https://`);
  }
  const ca = !tls || tls === true ? undefined : caOf(tls);
  if (typeof ca === 'function') {
    return async (keyPair) => trustOnly(toPem(await resolveOption('tls.ca', ca)), keyPair);
  }
  const pem = ca === undefined ? undefined : toPem(ca);
  const anonymous = trustOnly(pem);
  return async (keyPair) => (keyPair === undefined ? anonymous : trustOnly(pem, keyPair));
}

/** Rejects only an unmistakable request for TLS, because the options may have foreign fields. */
function rejectMisnamedTls(options: object): void {
  for (const [name, value] of Object.entries(options)) {
    const isEnabled = value === true || (typeof value === 'object' && value !== null);
    const isAuthority = name === 'ca' && mentionsCertificate(textOf(value));
    if (isAuthority || (isEnabled && TLS_ALIAS.test(name))) {
      throw invalid(`Field ${JSON.stringify(name)} is unknown: did you mean "tls"?`);
    }
  }
}

/** Every unknown field is rejected, because the caller would rely on a setting without effect. */
function caOf(tls: unknown): unknown {
  if (typeof tls !== 'object' || tls === null || Array.isArray(tls) || types.isUint8Array(tls)) {
    throw invalid("The tls option must be true or an object: use { ca: readFileSync('ca.crt') }");
  }
  const unknown = Object.keys(tls).find((name) => !TLS_FIELDS.includes(name));
  if (unknown === undefined) return 'ca' in tls ? tls.ca : undefined;
  throw invalid(`Field ${JSON.stringify(unknown)} of tls is unknown: use "ca", "cert" and "key"`);
}

function toPem(ca: unknown): string {
  const pem = textOf(ca);
  if (certificatesIn(pem).length > 0) return pem;
  throw invalid(
    `tls.ca is not a list of PEM certificates: pass the content of ca.crt, not its path${certificateError(pem)}`,
  );
}
