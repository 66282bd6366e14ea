// Lets the kernel detect a client whose host is gone. Unlike a ping, its probes are answered for a
// client that is only paused, and never wait behind data.

import type { Socket } from 'node:net';

/** As in etcd. Before 26.4, Node ignores the last two, and sends ten probes a second apart. */
const IDLE_MS = 30_000;
const PROBE_INTERVAL_MS = 30_000;
const PROBES_MAX = 9;

export function enableTcpKeepalive(socket: Socket): void {
  socket.setKeepAlive(true, IDLE_MS, PROBE_INTERVAL_MS, PROBES_MAX);
}
