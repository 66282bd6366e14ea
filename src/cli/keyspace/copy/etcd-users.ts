// Reads the users and roles of a running etcd.

import { StreamedUsers } from '../../../lib/etcd-snapshot/streamed-users.ts';
import { EMPTY } from '../../../lib/kernel/bytes.ts';
import { Auth, type AuthStatusResponse } from '../../../lib/wire/gen/etcd/rpc_pb.ts';
import { CliError } from '../../exit-codes.ts';
import { SKIP_USERS_ADVICE } from './carried-users.ts';
import { type EtcdClient, ignore, isDenied } from './etcd-client.ts';
import { explainUsers } from './snapshot-file.ts';

const { methods } = Auth;

/** Only a snapshot has the password hashes. The reader streams one after each auth change. */
export function usersReaderOf(etcd: EtcdClient): () => Promise<Uint8Array> {
  let last: { readonly state: string; readonly users: Uint8Array } | undefined;
  const read = async (): Promise<Uint8Array> => {
    const { users, roles } = await namesIn(etcd);
    if (users.length + roles.length === 0) return EMPTY;
    const status = await authStatusOf(etcd);
    const state = `${status?.enabled} ${status?.authRevision}`;
    if (status === undefined || state !== last?.state)
      last = { state, users: await download(etcd) };
    return last.users;
  };
  return () =>
    read().catch((error: unknown) => {
      if (!isDenied(error)) throw explainUsers(error, etcd.description);
      const text = `${error.message}. Only an --etcd-user with the role root can read the users and roles. ${SKIP_USERS_ADVICE}`;
      throw new CliError(error.kind, text, error.code);
    });
}

export async function namesIn(
  etcd: EtcdClient,
): Promise<Readonly<Record<'users' | 'roles', readonly string[]>>> {
  const { users } = await etcd.auth(methods.userList, {});
  return { users, roles: (await etcd.auth(methods.roleList, {})).roles };
}

/** Undefined for etcd 3.4, which lacks this call. */
export function authStatusOf(etcd: EtcdClient): Promise<AuthStatusResponse | undefined> {
  return etcd.auth(methods.authStatus, {}).catch(ignore('UNSUPPORTED'));
}

/** Whether the server checks logins, with etcd's users or with those of a MatrixKV cluster. */
export async function checksLogins(etcd: EtcdClient): Promise<boolean> {
  try {
    return (await etcd.isLoggedIn()) || (await authStatusOf(etcd))?.enabled === true;
  } catch (error) {
    if (isDenied(error)) return true;
    throw error;
  }
}

async function download(etcd: EtcdClient): Promise<Uint8Array> {
  const users = new StreamedUsers();
  await etcd.snapshot((blob) => users.add(blob));
  return users.finish();
}
