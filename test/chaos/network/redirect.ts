// Loaded into a node with `--import`. It redirects connections to peers to this node's proxy ports,
// and leaves all others unchanged. CHAOS_REDIRECTS is JSON: {"host:port": port}.

import { Socket } from 'node:net';
import { isObject } from '../../../src/lib/kernel/json-reader.ts';

const ports = new Map<string, number>();
const given: unknown = JSON.parse(process.env['CHAOS_REDIRECTS'] ?? '{}');
if (isObject(given)) {
  for (const [address, port] of Object.entries(given)) ports.set(address, Number(port));
}

const connect = Socket.prototype.connect;
Socket.prototype.connect = function redirected(this: Socket, ...args: unknown[]): Socket {
  // `net.connect` passes its arguments as one array, whose first element is the options.
  const first = Array.isArray(args[0]) ? args[0][0] : args[0];
  if (isObject(first)) {
    const port = ports.get(`${String(first['host'])}:${String(first['port'])}`);
    if (port !== undefined) Object.assign(first, { port });
  }
  return Reflect.apply(connect, this, args);
};
