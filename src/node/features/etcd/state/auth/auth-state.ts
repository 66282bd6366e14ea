// The users, roles and client authorities of a keyspace at one moment (ADR 0076). It never changes:
// a command replaces it, so replicas and routing nodes can share one and cache what they derive.

import { createHash } from 'node:crypto';
import { EMPTY } from '../../../../../lib/kernel/bytes.ts';
import { authoritiesIn } from '../../../../../lib/tls/chain.ts';
import type { Role, User } from '../../../../../lib/wire/gen/etcd/auth_pb.ts';
import { KeyspaceAuth } from '../../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import { AUTH_MEMORY_PER_BYTE } from '../../etcd-limits.ts';
import type { Usage } from '../revisions.ts';
import { Permissions } from './permissions.ts';

/** The name of etcd's administrator, and of the role that allows everything. */
export const ROOT = 'root';

/** Bounds the cache, because many users can share a large role and each gets its own ranges. */
const CACHED_RANGES_MAX = 20_000;

export class AuthState {
  static readonly NONE = new AuthState(EMPTY);

  /** An encoded `KeyspaceAuth`. */
  readonly bytes: Uint8Array;
  readonly record: Readonly<KeyspaceAuth>;
  /** A hash of `bytes`. It is 0 if they are empty. */
  readonly tag: number;
  readonly users: ReadonlyMap<string, User>;
  readonly roles: ReadonlyMap<string, Role>;
  readonly usage: Usage;
  readonly #permissions = new Map<string, Permissions>();
  #cachedRanges = 0;
  #fingerprints: string[] | undefined;

  constructor(bytes: Uint8Array) {
    // Copy the bytes, because a view would keep their whole frame or batch in memory.
    this.bytes = Uint8Array.from(bytes);
    this.record = KeyspaceAuth.decode(this.bytes);
    this.tag = bytes.length && createHash('sha256').update(bytes).digest().readUIntBE(0, 6) + 1;
    this.users = new Map(this.record.users.map((user) => [user.name, user]));
    this.roles = new Map(this.record.roles.map((role) => [role.name, role]));
    this.usage = { sizeBytes: bytes.length, indexBytes: bytes.length * AUTH_MEMORY_PER_BYTE };
  }

  get isEnabled(): boolean {
    return this.record.enabled;
  }

  /** The owner is gone, so no password, token or certificate of the keyspace is valid. */
  get isReleased(): boolean {
    return this.record.owner?.released === true;
  }

  get hasUsersOrRoles(): boolean {
    return this.users.size + this.roles.size > 0;
  }

  /** The encoded users and roles for backups and copies. Empty if there are none. */
  get exported(): Uint8Array {
    const { enabled, revision, users, roles } = this.record;
    return this.hasUsersOrRoles ? KeyspaceAuth.encode({ enabled, revision, users, roles }) : EMPTY;
  }

  /** The fingerprints of the client CA certificates. */
  get fingerprints(): string[] {
    this.#fingerprints ??= authoritiesIn(this.record.clientAuthorities).map((a) => a.fingerprint);
    return this.#fingerprints;
  }

  hasRole(user: string, role: string): boolean {
    return this.users.get(user)?.roles.includes(role) === true;
  }

  /** The merged permissions of a user without the role `root`. An unknown user has none. */
  permissionsOf(user: string): Permissions {
    const known = this.#permissions.get(user);
    if (known !== undefined) return known;
    const roles = this.users.get(user)?.roles ?? [];
    const granted = roles.flatMap((name) => this.roles.get(name)?.keyPermission ?? []);
    if (this.#cachedRanges > CACHED_RANGES_MAX) {
      this.#permissions.clear();
      this.#cachedRanges = 0;
    }
    const permissions = new Permissions(granted);
    this.#permissions.set(user, permissions);
    this.#cachedRanges += 1 + granted.length;
    return permissions;
  }
}
