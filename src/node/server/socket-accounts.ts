// Gives each HTTP connection its memory budget account, and selects the account for a request.

import type { Socket } from 'node:net';
import type { Account, Admission } from './admission.ts';
import type { Caller, Route } from './routes/route.ts';

interface PaidRequest extends Caller {
  readonly route: Route;
}

/** Selects the account that pays for a request. Only a keyspace's users can charge it. */
export function payerOf(own: Account, request: PaidRequest): Account {
  const { route, credential } = request;
  if (route.keyspaceOf === undefined)
    return credential.hasPermissions ? own.ofUser(credential.user) : own.anonymous;
  const keyspace = route.keyspaceOf(request);
  const isUser = keyspace !== undefined && credential.mayUseKeyspace(keyspace);
  return isUser ? own.of(keyspace) : own.anonymous;
}

/** Returns the account of a socket, which is opened on first use and closed with the socket. */
export function socketAccounts(admission: Admission): (socket: Socket) => Account {
  const accounts = new Map<Socket, Account>();
  return (socket) => {
    const known = accounts.get(socket);
    if (known !== undefined) return known;
    const account = admission.openClient(() => socket.destroy());
    const close = (): void => {
      accounts.delete(socket);
      account.close();
    };
    accounts.set(socket, account);
    if (socket.destroyed) close();
    else socket.once('close', close);
    return account;
  };
}
