import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { createServer as createHttp2Server } from 'node:http2';
import { describe, test } from 'node:test';
import { WINDOW_BYTES } from '../../grpc-server/http2/receive-window.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { Operations } from '../gen/matrixkv/v1/operations_pb.ts';
import { NOOP_EVENTS } from '../streams/link.ts';
import { toMethodDefinition } from './grpc.ts';
import { dialDuplex } from './grpc-streams.ts';

const method = toMethodDefinition<unknown, unknown>(Operations, Operations.methods.operate);

/** Why a stream to this port was closed. */
function reasonOf(port: number): Promise<string | undefined> {
  return new Promise((resolve) => {
    const address = `127.0.0.1:${port}`;
    dialDuplex({ address, method }, { ...NOOP_EVENTS, onClose: (error) => resolve(error?.text) });
  });
}

describe('dialDuplex()', () => {
  test('reports briefly why the connection failed', async (context) => {
    const server = createServer();
    context.after(() => server.close());
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    const address = server.address();
    assert.ok(address !== null && typeof address === 'object');
    assert.equal(await reasonOf(address.port), 'Protocol error; the port may serve only HTTP/1');
    assert.equal(await reasonOf(1), 'connection refused');
  });

  test('uses the same flow-control window as the servers', async (context) => {
    const server = createHttp2Server().listen(0, '127.0.0.1');
    await once(server, 'listening');
    const address = server.address();
    assert.ok(address !== null && typeof address === 'object');
    const link = dialDuplex({ address: `127.0.0.1:${address.port}`, method }, NOOP_EVENTS);
    context.after(() => {
      link.destroy(new MatrixError('UNAVAILABLE', 'The test is over'));
      server.close();
    });
    const [stream] = await once(server, 'stream');
    const { remoteSettings, state } = stream.session;
    assert.equal(remoteSettings.initialWindowSize, WINDOW_BYTES);
    assert.equal(state.remoteWindowSize, WINDOW_BYTES);
  });
});
