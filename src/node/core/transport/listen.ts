// Opens and closes a node's peer port.

import type { AddressInfo, Server } from 'node:net';
import { MatrixError } from '../../../lib/kernel/errors.ts';

/** Resolves with the bound address (port 0 picks a free port). Rejects with UNAVAILABLE. */
export function listenOn(server: Server, address: string): Promise<string> {
  const at = address.lastIndexOf(':');
  const name = address.slice(0, at);
  // Strips IPv6 brackets. `localhost` has two addresses, and users expect the IPv4 one.
  const host = name === 'localhost' ? '127.0.0.1' : name.replace(/^\[(.*)\]$/, '$1');
  return new Promise((resolve, reject) => {
    // The listener stays attached: later errors concern a failed accept and are ignored.
    server.on('error', (cause) => {
      const remedy = 'stop the process that uses it, or choose another address';
      const text = `Cannot listen on ${address} (${cause.message}): ${remedy}`;
      reject(new MatrixError('UNAVAILABLE', text, { cause }));
    });
    server.listen({ host, port: Number(address.slice(at + 1)) }, () => {
      // A server that listens on a TCP port always returns an AddressInfo.
      const { port } = server.address() as AddressInfo;
      resolve(`${name}:${port}`);
    });
  });
}

/** Resolves when all connections have closed. It does not close them itself. */
export function closeServer(server: Server): Promise<void> {
  return new Promise((resolve) => server.close(() => resolve()));
}
