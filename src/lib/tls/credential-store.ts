// Holds a node's current credentials, and replaces them when the contents of the files change.

import { type Clock, formatTime } from '../kernel/clock.ts';
import { MatrixError } from '../kernel/errors.ts';
import type { Logger } from '../kernel/observer.ts';
import { type Credentials, type CredentialsOwner, checkCredentials } from './credentials.ts';
import { readTlsFiles } from './directory.ts';
import { Reloader } from './reloader.ts';

export interface CredentialStoreOptions extends CredentialsOwner {
  readonly directory: string;
  readonly clock: Clock;
  readonly log: Logger;
}

export class CredentialStore {
  readonly #options: CredentialStoreOptions;
  readonly #reloader: Reloader;
  #current: Credentials;

  private constructor(options: CredentialStoreOptions, current: Credentials) {
    this.#options = options;
    this.#current = current;
    const { directory, clock, log } = options;
    this.#reloader = new Reloader({
      clock,
      load: () => this.#load(),
      onProblem: (reason) =>
        log.warn({ directory, reason }, 'Cannot reload the TLS files; keeping the previous ones'),
    });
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
    return this.#reloader.problem;
  }

  /** Reads the files again now. Never rejects: a failure shows in `problem`. */
  reload(): Promise<void> {
    return this.#reloader.reload();
  }

  close(): void {
    this.#reloader.close();
  }

  async #load(): Promise<void> {
    const { directory, clock, log } = this.#options;
    const files = await readTlsFiles(directory);
    const { cert, key, ca } = this.#current.files;
    if (files.cert !== cert || files.key !== key || files.ca !== ca) {
      const wallMs = clock.wallNow();
      this.#current = await checkCredentials(files, { ...this.#options, wallMs });
      const { notAfter, authorities } = this.#current;
      const fields = { notAfter: formatTime(notAfter), authorities: authorities.length };
      log.info(fields, 'TLS files were reloaded');
    }
  }
}
