// An adapter's connection to the cluster: the application's client, or one that the adapter opens.

import { type Client, type ClientOptions, connect, MatrixError } from '../client/connect.ts';
import { invalid } from '../lib/kernel/errors.ts';

/** Either a client, which the adapter never closes, or the options of `connect`. */
export type ConnectionOptions =
  | { readonly client: Client; readonly endpoints?: never }
  | (ClientOptions & { readonly client?: never });

/** @internal Connects at the first use, and again at the next use if that fails. */
export class Connection {
  readonly #options: ConnectionOptions;
  #own: Promise<Client> | undefined;
  #isClosed = false;

  constructor(options: ConnectionOptions) {
    if ((options?.client === undefined) === (options?.endpoints === undefined)) {
      throw invalid('An adapter takes either { client } or { endpoints }');
    }
    if (options.client !== undefined && typeof options.client?.scan !== 'function') {
      throw invalid('The client option is not a client: await the result of connect()');
    }
    this.#options = options;
  }

  async client(): Promise<Client> {
    if (this.#isClosed) {
      throw new MatrixError('UNAVAILABLE', 'The adapter is closed', { retry: 'no' });
    }
    if (this.#options.client !== undefined) return this.#options.client;
    this.#own ??= connect(this.#options).catch((error: unknown) => {
      this.#own = undefined;
      throw error;
    });
    return await this.#own;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    // The call that started to connect reports the failure.
    const own = await this.#own?.catch(() => undefined);
    await own?.close();
  }
}
