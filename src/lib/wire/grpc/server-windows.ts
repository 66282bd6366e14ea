// Sets the HTTP/2 flow-control windows of a gRPC server. grpc-js applies its window option to
// clients only (grpc-node#3058), so servers keep the default of 64 KiB, and a larger message waits
// one round trip per 64 KiB. This file configures the underlying HTTP/2 servers directly.

import { http2ServersOf } from './server-internals.ts';

/**
 * The window of each stream and each connection. It holds the largest common message: a value, or
 * the appends of one turn. It also bounds the memory that a paused stream buffers.
 */
export const WINDOW_BYTES = 4 * 1024 * 1024;

/** Applies to the ports and connection injectors that the server has so far. */
export function widenWindows(server: object): void {
  for (const http2 of http2ServersOf(server)) {
    http2.updateSettings({ initialWindowSize: WINDOW_BYTES });
    http2.on('session', (session) => {
      if (!session.destroyed) session.setLocalWindowSize(WINDOW_BYTES);
    });
  }
}
