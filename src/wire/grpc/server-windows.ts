// How much a client may send ahead of what a gRPC server has read. grpc-js heeds its option for
// that at clients only (grpc-node#3058), and servers keep the 64 KiB of HTTP/2: a larger message
// then waits for a round trip at each 64 KiB of it. So the HTTP/2 servers inside are told by
// themselves.

import { portsOf } from './server-ports.ts';

/**
 * Of a stream, and of a connection. Room for the largest message that is sent often: a value, or
 * the appends of one turn. It bounds what waits in memory of a stream that is not read, too.
 */
export const WINDOW_BYTES = 4 * 1024 * 1024;

/** For the ports that the server has by now. */
export function widenWindows(server: object): void {
  for (const port of portsOf(server)) {
    port.updateSettings({ initialWindowSize: WINDOW_BYTES });
    port.on('session', (session) => {
      if (!session.destroyed) session.setLocalWindowSize(WINDOW_BYTES);
    });
  }
}
