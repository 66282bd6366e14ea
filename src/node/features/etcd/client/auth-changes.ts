// Sends the commands that change the users, roles and client authorities of a keyspace.

import { generateBytes, type Random } from '../../../../lib/kernel/random.ts';
import type { ResponseHeader } from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import type { KeyspaceAuth } from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import type { Change } from '../state/auth/change-auth.ts';
import type { Action } from '../state/commands.ts';
import type { KeyspaceContext, KeyspaceRouter } from './keyspace-router.ts';

export interface AuthChangesOptions {
  /** Real randomness, for the key that signs tokens. */
  readonly random: Random;
  readonly router: KeyspaceRouter;
}

export interface Headed {
  readonly header: ResponseHeader;
}
const TOKEN_KEY_BYTES = 32;

export class AuthChanges {
  readonly #options: AuthChangesOptions;

  constructor(options: AuthChangesOptions) {
    this.#options = options;
  }

  apply(change: Change, context: KeyspaceContext): Promise<Headed> {
    return this.#send({ case: 'auth', value: { change, tokenKey: this.#newKey() } }, context);
  }

  /** Opens a loaded keyspace with these users. The tokens of its source are not valid in it. */
  open(source: string, imported: KeyspaceAuth, context: KeyspaceContext): Promise<Headed> {
    const auth = { ...imported, tokenKey: this.#newKey() };
    return this.#send({ case: 'openWithAuth', value: { source, auth } }, context);
  }

  #newKey(): Uint8Array {
    return generateBytes(this.#options.random, TOKEN_KEY_BYTES);
  }

  async #send(action: Action, context: KeyspaceContext): Promise<Headed> {
    const { header } = await this.#options.router.command(action, context);
    return { header };
  }
}
