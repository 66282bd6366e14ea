// One account for each HTTP/1 connection, which the fast path and Node's server share.

import type { Socket } from 'node:net';
import type { Account, Admission } from '../admission.ts';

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
