// Holds the public keys of `--service-account-keys`, and reloads them. A file that cannot be used
// leaves the previous keys in place, and an empty one removes all keys.

import { type Clock, sleep } from '../../lib/kernel/clock.ts';
import type { Logger } from '../../lib/kernel/observer.ts';
import { readPem } from '../../lib/tls/directory.ts';
import { type SigningKey, signingKeysIn } from '../../lib/tls/key-set.ts';
import { Reloader } from '../../lib/tls/reloader.ts';

export interface ServiceAccountKeysOptions {
  readonly keysFile: string;
  readonly clock: Clock;
  readonly log: Logger;
}

/** An empty file is read again after this delay, because overwriting empties it for a moment. */
const REREAD_AFTER_MS = 100;

export class ServiceAccountKeys {
  readonly #options: ServiceAccountKeysOptions;
  readonly #reloader: Reloader;
  #text = '';
  #keys: readonly SigningKey[] = [];

  /** No keys are loaded until the first `reload`. */
  constructor(options: ServiceAccountKeysOptions) {
    this.#options = options;
    const { keysFile, clock, log } = options;
    this.#reloader = new Reloader({
      clock,
      load: () => this.#load(),
      onProblem: (reason) =>
        log.warn(
          { file: keysFile, reason },
          'Cannot load the service account keys; keeping the previous ones',
        ),
    });
  }

  /** The array is replaced when the file changes. */
  get current(): readonly SigningKey[] {
    return this.#keys;
  }

  /** Why the file on disk is not in use, or undefined if it is. */
  get problem(): string | undefined {
    return this.#reloader.problem;
  }

  /** Never rejects. */
  reload(): Promise<void> {
    return this.#reloader.reload();
  }

  close(): void {
    this.#reloader.close();
  }

  async #load(): Promise<void> {
    const { log } = this.#options;
    const text = await this.#read();
    if (text !== this.#text) {
      this.#keys = await signingKeysIn(text);
      this.#text = text;
      log.info({ keys: this.#keys.length }, 'Service account keys were loaded');
    }
  }

  async #read(): Promise<string> {
    const { keysFile, clock } = this.#options;
    // `readPem` also suits a JSON key set, which is ASCII and is saved by the same tools.
    const text = (await readPem(keysFile)).trim();
    if (text !== '' || this.#text === '') return text;
    await sleep(clock, REREAD_AFTER_MS);
    return (await readPem(keysFile)).trim();
  }
}
