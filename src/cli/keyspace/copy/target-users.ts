// Protects the target etcd of a copy with the source's users before it gets any key (ADR 0076).
// Until the end, the copy has a user of its own there, which also marks the others as its work.

import { createHash } from 'node:crypto';
import { isValidPermission } from '../../../lib/api/keyspace/keyspace-users.ts';
import { EMPTY, equalBytes, toHex, view } from '../../../lib/kernel/bytes.ts';
import { generateBytes } from '../../../lib/kernel/random.ts';
import {
  type Permission,
  Permission_Type,
  type Role,
  type User,
} from '../../../lib/wire/gen/etcd/auth_pb.ts';
import { Auth } from '../../../lib/wire/gen/etcd/rpc_pb.ts';
import { KeyspaceAuth } from '../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import { CliError } from '../../exit-codes.ts';
import { CarriedUsers } from './carried-users.ts';
import type { Copy } from './copy-from-etcd.ts';
import { type EtcdClient, inGroups, isDenied } from './etcd-client.ts';
import { authStatusOf, checksLogins, namesIn } from './etcd-users.ts';

const { methods } = Auth;
const ROOT = 'root';
const COPY_USER = 'matrixkv-unfinished-copy';
/** The highest cost that bcrypt has. */
const HASH_COST_MAX = 31;

export class TargetUsers {
  readonly #copy: Copy<EtcdClient>;
  readonly #source: CarriedUsers;
  /** What the etcd has of the source's users. Undefined while a change is incomplete. */
  #applied: Uint8Array | undefined = EMPTY;
  #isUnfinished = false;

  private constructor(copy: Copy<EtcdClient>) {
    const { name, etcd, keyspaces, isClusterProtected = false } = copy;
    this.#copy = copy;
    this.#source = new CarriedUsers(copy, {
      hashCostMax: HASH_COST_MAX,
      read: () => keyspaces.service.users(name, keyspaces.limit()),
      findObstacle: (auth) => this.#findObstacle(auth),
      // The copy's own login proves nothing, because it ends with the copy.
      losesClusterUsers: async () =>
        isClusterProtected &&
        !etcd.hasCertificate &&
        (this.#isUnfinished || !(await checksLogins(etcd))),
    });
  }

  /** Writes nothing. Call it before any other call to the etcd, which may need the copy's login. */
  static async open(copy: Copy<EtcdClient>): Promise<TargetUsers> {
    const users = new TargetUsers(copy);
    await users.#source.refresh();
    return users;
  }

  get result(): CarriedUsers['result'] {
    return this.#source.result;
  }

  /** Whether the etcd has the user of this or an interrupted copy. */
  get isUnfinished(): boolean {
    return this.#isUnfinished;
  }

  /** Gives the etcd the source's current users and roles. It can be repeated after any failure. */
  async sync(): Promise<void> {
    await this.#source.refresh();
    const { encoded } = this.#source;
    if (this.#applied !== undefined && equalBytes(encoded, this.#applied)) return;
    this.#applied = undefined;
    await this.#replaceAll(KeyspaceAuth.decode(encoded));
    this.#applied = encoded;
  }

  /** The etcd may reject all later calls. */
  async finish(): Promise<void> {
    if (this.#isUnfinished) await this.#copy.etcd.auth(methods.userDelete, { name: COPY_USER });
  }

  async #findObstacle(auth: KeyspaceAuth): Promise<string | undefined> {
    const { etcd } = this.#copy;
    if (auth.users.some(({ name }) => name === COPY_USER))
      return `the source has the user ${COPY_USER}, so it is itself an unfinished copy`;
    if ([...auth.users, ...auth.roles].some(({ name }) => name === ''))
      return 'one has an empty name, which etcd rejects';
    this.#addLogin(auth);
    const { users, roles } = await namesIn(etcd).catch((error: unknown) => {
      if (!isDenied(error)) throw error;
      const text = `${error.message}. It has users of its own, or those of a finished copy: to add only the keys, pass --skip-users and its credentials. If the passwords have changed since a copy was interrupted, log in as root`;
      throw new CliError(error.kind, text, error.code);
    });
    this.#isUnfinished = users.includes(COPY_USER);
    if (users.length + roles.length > 0 && !this.#isUnfinished)
      return 'the etcd has some already: use an etcd without any';
    // etcd 3.4 would ignore a hash, and set an empty password.
    return (await authStatusOf(etcd)) ? undefined : 'etcd 3.4 accepts no password hashes';
  }

  /**
   * Returns the password of the copy's user. It is derived from a salted hash of the source, so a
   * later run finds it again, and only those who may read the whole source can compute it.
   */
  #addLogin({ users }: KeyspaceAuth): string {
    const withHash = users.filter(({ password }) => password.length > 0);
    const secret = (withHash.find(({ name }) => name === ROOT) ?? withHash[0])?.password;
    const hash = createHash('sha256').update(COPY_USER);
    const password = hash.update(secret ?? generateBytes(this.#copy.random, 32)).digest('hex');
    this.#copy.etcd.addLogin({ name: COPY_USER, password });
    return password;
  }

  async #replaceAll(auth: KeyspaceAuth): Promise<void> {
    const { etcd } = this.#copy;
    const found = await namesIn(etcd);
    const login = { name: COPY_USER, password: this.#addLogin(auth) };
    if (found.users.includes(COPY_USER)) await etcd.auth(methods.userChangePassword, login);
    else await etcd.auth(methods.userAdd, login);
    this.#isUnfinished = true;
    if (!auth.enabled) await etcd.auth(methods.authDisable, {});
    // etcd keeps the user and the role `root` while authentication is enabled.
    const stays = (name: string): boolean => auth.enabled && name === ROOT;
    await inGroups(found.users, async (name) => {
      if (name !== COPY_USER && !stays(name)) await etcd.auth(methods.userDelete, { name });
    });
    await inGroups(found.roles, async (role) => {
      if (!stays(role)) await etcd.auth(methods.roleDelete, { role });
    });
    await inGroups(auth.roles, async (role) => {
      const { name } = role;
      if (!(stays(name) && found.roles.includes(name))) await etcd.auth(methods.roleAdd, { name });
      for (const perm of grantsOf(role))
        await etcd.auth(methods.roleGrantPermission, { name, perm });
    });
    const roles = new Set([ROOT, ...auth.roles.map(({ name }) => name)]);
    await inGroups(auth.users, async (user) => {
      await this.#putUser(user, { exists: stays(user.name) && found.users.includes(ROOT) });
      for (const role of user.roles.filter((name) => roles.has(name)))
        await etcd.auth(methods.userGrantRole, { user: user.name, role });
    });
    if (!auth.enabled) return;
    await etcd.auth(methods.userGrantRole, { user: COPY_USER, role: ROOT });
    await etcd.auth(methods.authEnable, {});
  }

  async #putUser(user: User, { exists }: { readonly exists: boolean }): Promise<void> {
    const [{ etcd, random }, { name, password: hash }] = [this.#copy, user];
    const noPassword = user.options?.noPassword === true;
    // `UserAdd` takes no hash, and an empty password would be a valid one.
    const password = noPassword ? '' : toHex(generateBytes(random, 16));
    if (!exists) await etcd.auth(methods.userAdd, { name, password, options: { noPassword } });
    const hashedPassword = view(hash).toString('base64');
    if (!noPassword) await etcd.auth(methods.userChangePassword, { name, hashedPassword });
  }
}

/**
 * An old etcd may have stored invalid permissions, which grant nothing and which a newer one
 * rejects. It may also have stored a range twice, and a second grant would replace the first.
 */
function grantsOf({ keyPermission }: Role): Permission[] {
  const grants = new Map<string, Permission>();
  for (const one of keyPermission.filter(isValidPermission)) {
    const range = `${toHex(one.key)} ${toHex(one.rangeEnd)}`;
    const isSame = (grants.get(range) ?? one).permType === one.permType;
    grants.set(range, isSame ? one : { ...one, permType: Permission_Type.READWRITE });
  }
  return [...grants.values()];
}
