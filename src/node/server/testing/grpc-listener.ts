// A `GrpcHost` on a free local port, for tests.

import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { GrpcHost } from '../../../lib/wire/grpc/grpc-host.ts';
import { STREAM_OPTIONS } from '../../../lib/wire/grpc/grpc-streams.ts';

export interface GrpcListener {
  readonly host: GrpcHost;
  readonly port: number;
  close(): Promise<void>;
}

export async function startGrpcListener(): Promise<GrpcListener> {
  const host = new GrpcHost(STREAM_OPTIONS);
  const server = createServer({ noDelay: true }, (connection) => host.accept(connection));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  // A TCP server always reports its address in this form.
  const { port } = server.address() as AddressInfo;
  const close = (): Promise<void> => {
    server.close();
    return host.close();
  };
  return { host, port, close };
}
