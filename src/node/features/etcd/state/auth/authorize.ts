// What each command and read requires of a user without the role `root` (etcd: authApplierV3). The
// replica that executes it decides, with the permissions and leases that it has at that point.

import { toMapKey } from '../../../../../lib/kernel/bytes.ts';
import { ITEM_COST, type Steps } from '../../../../../lib/kernel/steps.ts';
import { type EtcdError, etcdError } from '../../etcd-error.ts';
import type { Action } from '../commands.ts';
import type { Lease } from '../leases.ts';
import type { KeyspaceView } from '../plan-transaction.ts';
import { type IndexRange, rangeOf } from '../positions.ts';
import type { Transaction } from '../transaction.ts';
import type { AuthState } from './auth-state.ts';
import type { Access, Permissions } from './permissions.ts';

/** Each method throws EtcdError unless the user is allowed. */
export class Authorizer {
  readonly #keyspace: KeyspaceView & { readonly auth: AuthState };
  readonly #user: string;
  readonly #permissions: Permissions;

  constructor(keyspace: KeyspaceView & { readonly auth: AuthState }, user: string) {
    this.#keyspace = keyspace;
    this.#user = user;
    this.#permissions = keyspace.auth.permissionsOf(user);
  }

  /** Checks any command but a transaction. All but grant, renew and revoke need the role `root`. */
  *command({ case: type, value }: Action): Steps<void> {
    if (type === 'renew' || type === 'revoke') yield* this.#lease(value);
    else if (type !== 'grant') throw notRoot(this.#keyspace.auth, this.#user);
  }

  /** Checks all branches, so that the result reveals nothing about the comparisons. */
  *transaction(transaction: Transaction): Steps<void> {
    const leaseIds = new Set<bigint>();
    yield* this.#branches(transaction, leaseIds);
    // Attaching a key to the lease of others could keep them from renewing or revoking it.
    for (const id of leaseIds) yield* this.#lease(id);
  }

  range(request: { readonly key: Uint8Array; readonly rangeEnd: Uint8Array }): void {
    this.#permissions.require('read', rangeOf(request));
  }

  *keys(keys: readonly Uint8Array[]): Steps<void> {
    for (const key of keys) yield this.#key('read', toMapKey(key));
  }

  /** Requires read access to all leased keys, as a lease id lets a user revoke or inspect it. */
  *allLeases(): Steps<void> {
    for (const lease of this.#keyspace.leases.all()) yield* this.#keysOf(lease, 'read');
  }

  *#branches({ compare, success, failure }: Transaction, leaseIds: Set<bigint>): Steps<void> {
    for (const one of compare) yield this.#range('read', rangeOf(one));
    for (const { case: type, value } of [...success, ...failure]) {
      if (type === 'requestTxn') {
        yield* this.#branches(value, leaseIds);
        continue;
      }
      const range = rangeOf(value);
      if (type !== 'requestRange') yield this.#range('write', range);
      if (type === 'requestRange' || value.prevKv) yield this.#range('read', range);
      if (type === 'requestPut' && value.lease !== 0n) leaseIds.add(value.lease);
    }
  }

  *#lease(id: bigint): Steps<void> {
    const lease = this.#keyspace.leases.get(id);
    if (lease !== undefined) yield* this.#keysOf(lease, 'write');
  }

  *#keysOf({ keys }: Lease, access: Access): Steps<void> {
    const { index } = this.#keyspace.revisions;
    yield ITEM_COST;
    for (const keyId of keys) yield this.#key(access, index.latestOf(keyId).key);
  }

  #key(access: Access, key: string): number {
    return this.#range(access, { start: key, end: `${key}\0` });
  }

  /** Checks the permission, and returns the cost of the check. */
  #range(access: Access, range: IndexRange): number {
    this.#permissions.require(access, range);
    return ITEM_COST + range.start.length;
  }
}

/** etcd's error for a user who calls what only `root` may. */
export function notRoot(auth: AuthState, user: string): EtcdError {
  return etcdError(auth.users.has(user) ? 'permissionDenied' : 'userNotFound');
}
