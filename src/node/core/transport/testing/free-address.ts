// Finds a free address for wires that use real sockets.

import { createServer } from 'node:net';

/** Asks the system for a port that is free right now. */
export function findFreeAddress(): Promise<string> {
  return new Promise((resolve, reject) => {
    const server = createServer();
    server.on('error', reject);
    server.listen(0, '127.0.0.1', () => {
      const place = server.address();
      server.close(() => {
        if (place === null || typeof place === 'string') reject(new Error('No port'));
        else resolve(`127.0.0.1:${place.port}`);
      });
    });
  });
}
