// Fetches the keys of service account tokens from their issuer, by OpenID Connect discovery. The
// issuer is outside the cluster, so requests carry no credentials and use the public authorities.

import type { Clock } from '../../lib/kernel/clock.ts';
import { excerptOf, reasonOf } from '../../lib/kernel/error-text.ts';
import { type JsonObject, objectsIn, parseObject, stringIn } from '../../lib/kernel/json-reader.ts';
import { startTimeout } from '../kube/timeout.ts';

/** Short, because after a key rotation new tokens fail until the nodes have the new key. */
const AGE_MS_MAX = 60_000;
const TIMEOUT_MS = 5_000;
/** Far more than a set of 64 keys needs, and well within the limit of a ConfigMap. */
const RESPONSE_BYTES_MAX = 256 * 1024;

export class IssuerKeys {
  readonly #clock: Clock;
  #last:
    | { readonly issuer: string; readonly at: number; readonly keys: Promise<string> }
    | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns the key set in JSON. A failure is cached too, because EKS throttles these requests. */
  read(issuer: string): Promise<string> {
    const at = this.#clock.now();
    if (this.#last?.issuer !== issuer || at - this.#last.at >= AGE_MS_MAX) {
      this.#last = { issuer, at, keys: this.#discover(issuer) };
    }
    return this.#last.keys;
  }

  async #discover(issuer: string): Promise<string> {
    const url = `${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`;
    const configuration = await this.#get(url);
    if (configuration['issuer'] !== issuer) throw new Error(`${url} names another issuer`);
    const keySet = await this.#get(stringIn(configuration, 'jwks_uri'));
    return JSON.stringify({ keys: objectsIn(keySet, 'keys') });
  }

  async #get(url: string): Promise<JsonObject> {
    if (!url.startsWith('https://')) throw new Error(`${url} is not an https URL`);
    using limit = startTimeout(this.#clock, TIMEOUT_MS);
    try {
      // Reject redirects, because one could lead to plain HTTP.
      const response = await fetch(url, { redirect: 'error', signal: limit.signal });
      const text = await readBody(response);
      if (response.ok) return parseObject(text);
      throw new Error(`status ${response.status}: ${excerptOf(text)}`);
    } catch (cause) {
      throw new Error(`GET ${url} failed: ${reasonOf(cause)}`, { cause });
    }
  }
}

async function readBody({ body }: Response): Promise<string> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of body ?? []) {
    bytes += chunk.length;
    if (bytes > RESPONSE_BYTES_MAX) throw new Error('the response is too large');
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString();
}
