// Holds the users and roles of a copy, and fails it if they cannot protect the target (ADR 0076).

import { isUsableHash } from '../../../lib/api/keyspace/password-hash.ts';
import { EMPTY, equalBytes } from '../../../lib/kernel/bytes.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { KeyspaceAuth } from '../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';

export interface UsersSummary {
  readonly users: number;
  readonly roles: number;
  readonly enabled: boolean;
}

export interface UsersOptions {
  readonly skipUsers?: boolean | undefined;
  /** Whether the command's own cluster runs with `--auth`. */
  readonly isClusterProtected?: boolean;
}

interface Route {
  /** The highest bcrypt cost with which a user can log in to the target. */
  readonly hashCostMax: number;
  /** Reads the source's users and roles, in the encoding of `KeyspaceService.users`. */
  read(): Promise<Uint8Array>;
  /** Returns why the target cannot accept these users and roles, or undefined if it can. */
  findObstacle?(auth: KeyspaceAuth): Promise<string | undefined>;
  /** Whether users that the copy lacks protect the source, and the target requires no login. */
  losesClusterUsers(): Promise<boolean>;
}

export const SKIP_USERS_ADVICE =
  'To copy only the keys, which the users then do not protect, pass --skip-users';
const NAMES_MAX = 100;

export class CarriedUsers {
  /** The users and roles that the last `refresh` read. Empty if the copy has none. */
  encoded: Uint8Array = EMPTY;
  readonly #route: Route | undefined;
  #isChecked = false;

  constructor({ skipUsers }: UsersOptions, route: Route) {
    this.#route = skipUsers === true ? undefined : route;
  }

  get result(): { readonly auth?: UsersSummary } {
    if (this.encoded.length === 0) return {};
    const { users, roles, enabled } = KeyspaceAuth.decode(this.encoded);
    return { auth: { users: users.length, roles: roles.length, enabled } };
  }

  /** Reads the users, and throws if they cannot be copied. Call it before the first write. */
  async refresh(): Promise<void> {
    const route = this.#route;
    if (route === undefined) return;
    const read = await route.read();
    if (this.#isChecked && equalBytes(read, this.encoded)) return;
    const auth = KeyspaceAuth.decode(read);
    const obstacle =
      findUnusableHashes(auth, route.hashCostMax) ??
      (read.length > 0 ? await route.findObstacle?.(auth) : undefined);
    if (obstacle !== undefined) throw cannotCopy(obstacle);
    if (!auth.enabled && (await route.losesClusterUsers()))
      throw cannotCopy(
        "they belong to the source's cluster, and the target requires no credentials",
      );
    [this.encoded, this.#isChecked] = [read, true];
  }
}

/** A user without a hash logs in with a certificate. */
function findUnusableHashes({ users }: KeyspaceAuth, costMax: number): string | undefined {
  const names = users
    .filter(({ password }) => password.length > 0 && !isUsableHash(password, costMax))
    .map(({ name }) => JSON.stringify(name));
  if (names.length === 0) return undefined;
  const rest = names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : '';
  return `${names.slice(0, NAMES_MAX).join(', ')}${rest} could never log in: set passwords with a valid bcrypt hash of cost ${costMax} or less in the source`;
}

function cannotCopy(reason: string): MatrixError {
  const text = `Cannot copy the users and roles, because ${reason}. ${SKIP_USERS_ADVICE}`;
  return new MatrixError('PRECONDITION_FAILED', text);
}
