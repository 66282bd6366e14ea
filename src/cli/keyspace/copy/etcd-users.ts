// Reads the users and roles of a running etcd, and adds them to one.

import { closeSync, mkdtempSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { EMPTY, toHex, view } from '../../../lib/kernel/bytes.ts';
import { generateBytes } from '../../../lib/kernel/random.ts';
import { Auth } from '../../../lib/wire/gen/etcd/rpc_pb.ts';
import { KeyspaceAuth } from '../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import { CliError } from '../../exit-codes.ts';
import { CarriedUsers, UsersDeniedError } from './carried-users.ts';
import type { Copy } from './copy-from-etcd.ts';
import { type EtcdClient, ignore, inGroups } from './etcd-client.ts';
import { readerOf, usersInSnapshot } from './snapshot-file.ts';

const { methods } = Auth;

/** Only a snapshot has the password hashes. The reader downloads one after each auth change. */
export function usersReaderOf(etcd: EtcdClient): () => Promise<Uint8Array> {
  let last: { readonly state: string; readonly users: Uint8Array } | undefined;
  const read = async (): Promise<Uint8Array> => {
    if (!(await hasUsersOrRoles(etcd))) return EMPTY;
    // etcd 3.4 lacks this call.
    const status = await etcd.auth(methods.authStatus, {}).catch(ignore('UNSUPPORTED'));
    const state = `${status?.enabled} ${status?.authRevision}`;
    if (status === undefined || state !== last?.state)
      last = { state, users: await download(etcd) };
    return last.users;
  };
  return () =>
    read().catch((error: unknown) => {
      if (!isDenied(error)) throw error;
      throw new UsersDeniedError('only a user with the role root can read those of the source');
    });
}

export function usersForEtcd(copy: Copy<EtcdClient>): CarriedUsers {
  const { name, etcd, keyspaces } = copy;
  return new CarriedUsers(copy, {
    read: () => keyspaces.service.users(name, keyspaces.limit()),
    async findObstacle() {
      const hasOwn = await hasUsersOrRoles(etcd).catch((error: unknown) => {
        if (isDenied(error)) return true;
        throw error;
      });
      if (hasOwn) return 'the etcd has some already (delete those of an interrupted copy)';
      // etcd 3.4 lacks this call. It would also ignore a hash, and set an empty password.
      const status = await etcd.auth(methods.authStatus, {}).catch(ignore('UNSUPPORTED'));
      return status ? undefined : 'etcd 3.4 accepts password hashes only in a snapshot';
    },
  });
}

/** Runs `finish` before it enables authentication, after which the etcd would reject our calls. */
export async function addUsers(
  { etcd, random }: Pick<Copy<EtcdClient>, 'etcd' | 'random'>,
  encoded: Uint8Array,
  finish?: () => Promise<void>,
): Promise<void> {
  const { users, roles, enabled } = KeyspaceAuth.decode(encoded);
  await inGroups(roles, async ({ name, keyPermission }) => {
    await etcd.auth(methods.roleAdd, { name });
    for (const perm of keyPermission) await etcd.auth(methods.roleGrantPermission, { name, perm });
  });
  await inGroups(users, async ({ name, password: hash, options, roles: granted }) => {
    // `UserAdd` takes no hash, and an empty password would be a valid one.
    const noPassword = options?.noPassword === true;
    const password = noPassword ? '' : toHex(generateBytes(random, 16));
    await etcd.auth(methods.userAdd, { name, password, options: { noPassword } });
    const hashedPassword = view(hash).toString('base64');
    if (hash.length > 0) await etcd.auth(methods.userChangePassword, { name, hashedPassword });
    for (const role of granted) await etcd.auth(methods.userGrantRole, { user: name, role });
  });
  await finish?.();
  if (enabled) await etcd.auth(methods.authEnable, {});
}

/** Returns false for an older MatrixKV cluster, which lacks etcd's auth calls. */
async function hasUsersOrRoles(etcd: EtcdClient): Promise<boolean> {
  const listed = await etcd.auth(methods.userList, {}).catch(ignore('UNSUPPORTED'));
  if (listed === undefined) return false;
  return listed.users.length > 0 || (await etcd.auth(methods.roleList, {})).roles.length > 0;
}

async function download(etcd: EtcdClient): Promise<Uint8Array> {
  const directory = mkdtempSync(join(tmpdir(), 'mkv-'));
  const descriptor = openSync(join(directory, 'snapshot'), 'wx+', 0o600);
  using _ = { [Symbol.dispose]: () => closeSync(descriptor) };
  // The file has all keys, so it must not outlive even a process that is killed.
  rmSync(directory, { recursive: true });
  await etcd.snapshot((blob) => writeFileSync(descriptor, blob));
  return usersInSnapshot(readerOf(descriptor), etcd.description);
}

function isDenied(error: unknown): boolean {
  return error instanceof CliError && error.code === 'ETCD_DENIED';
}
