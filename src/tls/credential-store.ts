// Holds a node's current credentials and reloads them. It compares the contents of the files,
// because Kubernetes updates a Secret by swapping a symbolic link, which a file watcher misses.

import { type Clock, every, formatTime, type Timer } from '../kernel/clock.ts';
import { MatrixError } from '../kernel/errors.ts';
import type { Logger } from '../kernel/observer.ts';
import { type Credentials, type CredentialsOwner, checkCredentials } from './credentials.ts';
import { readTlsFiles } from './directory.ts';

export interface CredentialStoreOptions extends CredentialsOwner {
  readonly directory: string;
  readonly clock: Clock;
  readonly log: Logger;
}

const RELOAD_INTERVAL_MS = 30_000;

export class CredentialStore {
  readonly #options: CredentialStoreOptions;
  readonly #timer: Timer;
  #current: Credentials;
  #problem: string | undefined;
  #running: Promise<void> = Promise.resolve();
  #queued: Promise<void> | undefined;

  private constructor(options: CredentialStoreOptions, current: Credentials) {
    this.#options = options;
    this.#current = current;
    this.#timer = every(options.clock, RELOAD_INTERVAL_MS, () => void this.reload());
  }

  /** Rejects with INVALID_ARGUMENT unless the directory holds a valid set. */
  static async open(options: CredentialStoreOptions): Promise<CredentialStore> {
    const { directory, clock } = options;
    try {
      const files = await readTlsFiles(directory);
      const current = await checkCredentials(files, { ...options, wallMs: clock.wallNow() });
      return new CredentialStore(options, current);
    } catch (cause) {
      const text = `Cannot use --tls-dir ${directory}: ${MatrixError.from(cause).text}`;
      throw new MatrixError('INVALID_ARGUMENT', text, { cause });
    }
  }

  /** The last valid set. */
  get current(): Credentials {
    return this.#current;
  }

  /** Why the files on disk are not in use, or undefined if they are. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** Never rejects. Reloads run one at a time, and at most one waits. */
  reload(): Promise<void> {
    this.#queued ??= this.#running.then(() => {
      this.#queued = undefined;
      this.#running = this.#load();
      return this.#running;
    });
    return this.#queued;
  }

  close(): void {
    this.#timer.cancel();
  }

  async #load(): Promise<void> {
    const { directory, clock, log } = this.#options;
    try {
      const files = await readTlsFiles(directory);
      const { cert, key, ca } = this.#current.files;
      if (files.cert !== cert || files.key !== key || files.ca !== ca) {
        const wallMs = clock.wallNow();
        this.#current = await checkCredentials(files, { ...this.#options, wallMs });
        const { notAfter, authorities } = this.#current;
        const fields = { notAfter: formatTime(notAfter), authorities: authorities.length };
        log.info(fields, 'TLS files were reloaded');
      }
      this.#problem = undefined;
    } catch (error) {
      const reason = MatrixError.from(error).text;
      if (reason !== this.#problem) {
        log.warn({ directory, reason }, 'Cannot reload the TLS files; keeping the previous ones');
      }
      this.#problem = reason;
    }
  }
}
