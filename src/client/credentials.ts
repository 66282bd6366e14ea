// The client's token and certificate. Both expire, so the application may supply them through
// functions. Those are called again for each new connection, periodically while the client is in
// use, and when a node rejects their result. Only the first connection and rejected calls wait for
// them. If they fail, the previous credentials stay in use, and calls fail if there are none.

import type { Clock } from '../lib/kernel/clock.ts';
import type { KeyPair } from '../lib/tls/pem.ts';
import type { ClientLimits } from './limits.ts';

export interface Credentials {
  readonly token: string | undefined;
  readonly keyPair: KeyPair | undefined;
}

export interface LoadedCredentials extends Credentials {
  /** Starts at 1, and grows whenever the token or the certificate changes. */
  readonly generation: number;
}

export interface CredentialCacheOptions {
  /** Rejects with a MatrixError. */
  readonly load: () => Promise<Credentials>;
  readonly clock: Clock;
  readonly limits: ClientLimits;
}

export class CredentialCache {
  readonly #options: CredentialCacheOptions;
  #current: LoadedCredentials | undefined;
  #loading: Promise<LoadedCredentials> | undefined;
  #loadStartedAt = Number.NEGATIVE_INFINITY;

  constructor(options: CredentialCacheOptions) {
    this.#options = options;
  }

  /** Undefined until a load has succeeded. */
  get current(): LoadedCredentials | undefined {
    return this.#current;
  }

  /** The credentials for a new connection. Rejects with a MatrixError. */
  forConnection(): Promise<LoadedCredentials> {
    if (this.#current === undefined) return this.reload();
    this.#reloadInBackground();
    return Promise.resolve(this.#current);
  }

  /** Runs for each frame, because a reload timer would keep an idle client's process alive. */
  reloadIfDue(): void {
    const { clock, limits } = this.#options;
    if (clock.now() - this.#loadStartedAt >= limits.credentialsReloadMs) this.#reloadInBackground();
  }

  /** Concurrent callers share one load, unless it appears to hang. Rejects with a MatrixError. */
  reload(): Promise<LoadedCredentials> {
    const { clock, limits, load } = this.#options;
    const isRecent = clock.now() - this.#loadStartedAt < limits.credentialsLoadMs;
    if (this.#loading !== undefined && isRecent) return this.#loading;
    this.#loadStartedAt = clock.now();
    const loading: Promise<LoadedCredentials> = load()
      .then((loaded) => {
        // The result of an abandoned load may be older than the current credentials.
        const newer = this.#loading === loading ? undefined : this.#current;
        return newer ?? this.#adopt(loaded);
      })
      .finally(() => {
        if (this.#loading === loading) this.#loading = undefined;
      });
    this.#loading = loading;
    return loading;
  }

  #reloadInBackground(): void {
    // The failure is reported if a node rejects the previous credentials.
    this.reload().catch(() => {});
  }

  #adopt(loaded: Credentials): LoadedCredentials {
    const old = this.#current;
    if (old !== undefined && old.token === loaded.token && hasSameCertificate(old, loaded)) {
      return old;
    }
    this.#current = { ...loaded, generation: (old?.generation ?? 0) + 1 };
    return this.#current;
  }
}

export function hasSameCertificate(a: Credentials, b: Credentials): boolean {
  return a.keyPair?.cert === b.keyPair?.cert;
}
