// A gRPC server on a free local port, for tests.

import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { SystemClock } from '../../kernel/clock.ts';
import { GrpcServer, type ServerOptions } from '../server.ts';

export interface GrpcListener {
  readonly server: GrpcServer;
  readonly port: number;
  close(): Promise<void>;
}

export async function startGrpcListener(options?: Partial<ServerOptions>): Promise<GrpcListener> {
  const server = new GrpcServer({ clock: new SystemClock(), ...options });
  const listener = createServer({ noDelay: true }, (connection) => server.accept(connection));
  await once(listener.listen(0, '127.0.0.1'), 'listening');
  // A TCP server always reports its address in this form.
  const { port } = listener.address() as AddressInfo;
  const close = (): Promise<void> => {
    listener.close();
    return server.close();
  };
  return { server, port, close };
}
