// Says who may read which data. Names are reused, so the model refers to things by identity.

/** One incarnation of a name. A backup is a copy of it. */
export interface Keyspace {
  readonly name: string;
  /** The value of its only key, which no other write uses. */
  data: string;
  /** By etcd user. No password is used twice. */
  passwords: Map<string, string>;
  /** The certificate of the client authority. */
  authority?: string | undefined;
  owner?: Resource | undefined;
  firstOwner?: Resource | undefined;
}

/** One incarnation of a MatrixKVKeyspace. */
export interface Resource {
  readonly uid: string;
  readonly clientAuthority: boolean;
  readonly reclaimPolicy: string;
  hasStored: boolean;
}

/** One incarnation of a user of the cluster, with the keyspaces that it was granted. */
export type User = Set<Keyspace>;

export type Credential =
  | { readonly type: 'nothing' }
  | { readonly type: 'API token'; readonly user: User }
  | { readonly type: 'certificate'; readonly resource: Resource }
  | { readonly type: 'signed certificate'; readonly authority: string }
  | { readonly type: 'password'; readonly user: string; readonly password: string }
  | {
      readonly type: 'login token';
      readonly user: string;
      readonly password: string;
      readonly keyspace: Keyspace;
    };

export class Model {
  /** Resources have the names of their keyspaces. */
  readonly resources = new Map<string, Resource>();
  readonly keyspaces = new Map<string, Keyspace>();
  readonly users = new Map<string, User>();
  /** The names whose resources the cluster does not allow at the moment. */
  readonly disallowed = new Set<string>();

  /** The data that the credential reads under this name. Undefined if it must read nothing. */
  read(credential: Credential, name: string): string | undefined {
    const keyspace = this.keyspaces.get(name);
    return keyspace && this.#mayRead(credential, keyspace) ? keyspace.data : undefined;
  }

  /** A user who has no other keyspace loses its tokens, so a later grant makes it a new one. */
  deleteKeyspace(name: string): void {
    const keyspace = this.keyspaces.get(name);
    this.keyspaces.delete(name);
    for (const [userName, user] of this.users)
      if (keyspace && user.delete(keyspace) && user.size === 0) this.users.delete(userName);
  }

  /** The reason of the resource's condition Ready. */
  reasonOf(name: string): string {
    const keyspace = this.keyspaces.get(name);
    if (this.disallowed.has(name)) return 'ClusterNotFound';
    if (keyspace === undefined) return 'KeyspaceLost';
    return keyspace.owner === this.resources.get(name) ? 'Available' : 'KeyspaceRetained';
  }

  isReleased({ name, owner }: Keyspace): boolean {
    return owner !== undefined && (owner !== this.resources.get(name) || this.disallowed.has(name));
  }

  #mayRead(credential: Credential, keyspace: Keyspace): boolean {
    // The grants of an administrator outlast the owner, but not the keyspace.
    if (credential.type === 'API token') return credential.user.has(keyspace);
    if (credential.type === 'nothing' || this.isReleased(keyspace)) return false;
    if (credential.type === 'certificate') return credential.resource === keyspace.owner;
    if (credential.type === 'signed certificate')
      return credential.authority === keyspace.authority;
    if (credential.type === 'login token' && credential.keyspace !== keyspace) return false;
    return keyspace.passwords.get(credential.user) === credential.password;
  }
}
