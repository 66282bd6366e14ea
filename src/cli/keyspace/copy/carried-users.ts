// Decides, before a copy starts, whether it includes the users and roles, and holds them.

import { EMPTY } from '../../../lib/kernel/bytes.ts';
import { KeyspaceAuth } from '../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';

export interface UsersSummary {
  readonly users: number;
  readonly roles: number;
  readonly enabled: boolean;
}

export interface UsersOptions {
  readonly skipUsers?: boolean | undefined;
  /** Reports a problem that does not fail the copy, but may break its clients. */
  readonly warn: (text: string) => void;
}

interface Route {
  /** Reads the source's users and roles, in the encoding of `KeyspaceService.users`. */
  read(): Promise<Uint8Array>;
  /** Returns why the target cannot accept users and roles, or undefined if it can. */
  findObstacle(): Promise<string | undefined>;
}

/** The message must complete "The copy leaves out users and roles, because …". */
export class UsersDeniedError extends Error {}

export class CarriedUsers {
  /** The users and roles that the last `refresh` read. Empty if the copy has none. */
  encoded: Uint8Array = EMPTY;
  readonly #warn: UsersOptions['warn'];
  #route: Route | undefined;

  constructor({ skipUsers, warn }: UsersOptions, route: Route) {
    this.#warn = warn;
    this.#route = skipUsers === true ? undefined : route;
  }

  get result(): { readonly auth?: UsersSummary } {
    if (this.encoded.length === 0) return {};
    const { users, roles, enabled } = KeyspaceAuth.decode(this.encoded);
    return { auth: { users: users.length, roles: roles.length, enabled } };
  }

  /** Reads the users. If they cannot be copied, it only warns, as such a copy was always valid. */
  async refresh(): Promise<void> {
    const route = this.#route;
    if (route === undefined) return;
    const isFirst = this.encoded.length === 0;
    const read = await route.read().catch((error: unknown) => {
      if (isFirst && error instanceof UsersDeniedError) return error;
      throw error;
    });
    if (read instanceof UsersDeniedError) return this.#leaveOut(read.message);
    const obstacle = isFirst && read.length > 0 ? await route.findObstacle() : undefined;
    if (obstacle !== undefined) return this.#leaveOut(obstacle);
    this.encoded = read;
  }

  #leaveOut(reason: string): void {
    this.#route = undefined;
    this.#warn(
      `The copy leaves out users and roles, because ${reason}. They will not protect the target. Pass --skip-users if you intend that`,
    );
  }
}
