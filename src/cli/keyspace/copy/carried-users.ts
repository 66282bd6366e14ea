// The users and roles that a copy carries. It decides that before it copies anything.

import { EMPTY } from '../../../lib/kernel/bytes.ts';
import { KeyspaceAuth } from '../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';

export interface UsersSummary {
  readonly users: number;
  readonly roles: number;
  readonly enabled: boolean;
}

export interface UsersOptions {
  readonly skipUsers?: boolean | undefined;
  /** For a copy that succeeds, but whose clients may fail. */
  readonly warn: (text: string) => void;
}

interface Route {
  /** The current ones, as `KeyspaceService.users` returns them. */
  read(): Promise<Uint8Array>;
  /** Why the target cannot take any. */
  findObstacle(): Promise<string | undefined>;
}

/** Its message completes "The copy leaves out users and roles, because …". */
export class UsersDeniedError extends Error {}

export class CarriedUsers {
  /** As of the last `refresh`. */
  encoded: Uint8Array = EMPTY;
  readonly #warn: UsersOptions['warn'];
  #route: Route | undefined;

  constructor({ skipUsers, warn }: UsersOptions, route: Route) {
    this.#warn = warn;
    this.#route = skipUsers === true ? undefined : route;
  }

  /** For the result of the copy. */
  get result(): { readonly auth?: UsersSummary } {
    if (this.encoded.length === 0) return {};
    const { users, roles, enabled } = KeyspaceAuth.decode(this.encoded);
    return { auth: { users: users.length, roles: roles.length, enabled } };
  }

  /** It only warns if they cannot be carried, because such a copy has always been allowed. */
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
