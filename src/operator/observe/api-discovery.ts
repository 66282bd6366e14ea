// Caches what the API server publishes about itself: the optional kinds that it serves, and the
// keys of service account tokens. Nothing is requested until a cluster with TLS needs it.

import type { Clock } from '../../lib/kernel/clock.ts';
import { messageOf } from '../../lib/kernel/error-text.ts';
import { type JsonObject, objectsIn, stringIn } from '../../lib/kernel/json-reader.ts';
import { type Kind, type KubeClient, KubeError } from '../kube/kube-client.ts';
import type { AccountKeys } from '../objects/tls-objects.ts';

const KINDS_AGE_MS_MAX = 60_000;
const KEYS_AGE_MS_MAX = 300_000;

export class ApiDiscovery {
  readonly #kube: Pick<KubeClient, 'getDocument'>;
  readonly #clock: Clock;
  /** The cached documents by path. There are only four paths, and a failure is not cached. */
  readonly #documents = new Map<string, { readonly at: number; readonly value: JsonObject }>();

  constructor({ kube, clock }: { kube: Pick<KubeClient, 'getDocument'>; clock: Clock }) {
    this.#kube = kube;
    this.#clock = clock;
  }

  async serves({ apiVersion, plural }: Kind): Promise<boolean> {
    const path = `/apis/${apiVersion}`;
    const group = await this.#cached({ path, ageMsMax: KINDS_AGE_MS_MAX }, () =>
      this.#kube.getDocument(path).catch((error: unknown) => {
        if (error instanceof KubeError && error.status === 404) return { resources: [] };
        throw error;
      }),
    );
    return objectsIn(group, 'resources').some(({ name }) => name === plural);
  }

  /** Returns the keys, or why they are unavailable. */
  async accountKeys(): Promise<AccountKeys | string> {
    const read = (path: string): Promise<JsonObject> =>
      this.#cached({ path, ageMsMax: KEYS_AGE_MS_MAX }, () => this.#kube.getDocument(path));
    try {
      // The document's `jwks_uri` is ignored, because it may name a host outside the cluster.
      const issuer = stringIn(await read('/.well-known/openid-configuration'), 'issuer');
      const keys = objectsIn(await read('/openid/v1/jwks'), 'keys');
      return { issuer, keys: JSON.stringify({ keys }) };
    } catch (error) {
      return messageOf(error);
    }
  }

  async #cached(
    { path, ageMsMax }: { readonly path: string; readonly ageMsMax: number },
    read: () => Promise<JsonObject>,
  ): Promise<JsonObject> {
    const known = this.#documents.get(path);
    if (known !== undefined && this.#clock.now() - known.at < ageMsMax) return known.value;
    const value = await read();
    this.#documents.set(path, { at: this.#clock.now(), value });
    return value;
  }
}
