import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { after, test } from 'node:test';
import { SystemClock } from '../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { Link, LinkEvents } from '../../../lib/wire/streams/link.ts';
import { NOOP_EVENTS } from '../../../lib/wire/streams/link.ts';
import { GrpcWire } from './grpc-wire.ts';
import { findFreeAddress } from './testing/free-address.ts';
import { transportSuite } from './testing/transport-suite.ts';
import type { Acceptor } from './wire-port.ts';

const clock = new SystemClock();

transportSuite('gRPC', () => ({
  address: findFreeAddress,
  wire: () => new GrpcWire({ clock }),
  kill: (_address, wire) => wire.close(),
}));

test('a rejection whose text was truncated inside a character reaches the peer', async () => {
  const server = new GrpcWire({ clock });
  const client = new GrpcWire({ clock });
  after(() => Promise.all([client.close(), server.close()]));
  const cut = 'Peer \u{1f600}'.slice(0, -1);
  const address = await server.listen(await findFreeAddress(), refusingWith(cut));
  const refusalOf = (open: (events: LinkEvents<unknown>) => Link<{ hello: object }>) =>
    new Promise<string | undefined>((resolve) => {
      const link = open({ ...NOOP_EVENTS, onClose: (error) => resolve(error?.message) });
      link.write({ hello: {} });
    });
  const told = [
    await refusalOf((events) => client.openExchange({ address }, events)),
    await refusalOf((events) => client.openSnapshot({ address }, events)),
  ];
  assert.deepEqual(told, Array(2).fill('[STORE_MISMATCH] Peer \ufffd'));
});

test('close() does not wait for a client that never closes its connection', async () => {
  const server = new GrpcWire({ clock });
  const address = await server.listen(await findFreeAddress(), refusingWith(''));
  const port = Number(address.split(':')[1]);
  const client = connect({ host: '127.0.0.1', port, allowHalfOpen: true });
  after(() => client.destroy());
  const emptySettings = Buffer.from('000000040000000000', 'hex');
  client.write(Buffer.concat([Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'), emptySettings]));
  await once(client, 'data');
  await server.close();
  assert.equal(client.writableEnded, false);
});

/** Breaks every stream off at its first frame. */
function refusingWith(text: string): Acceptor {
  const error = new MatrixError('STORE_MISMATCH', text);
  return {
    onExchange: (link) => ({ ...NOOP_EVENTS, onFrame: () => link.destroy(error) }),
    onSnapshot: (link) => ({ ...NOOP_EVENTS, onFrame: () => link.destroy(error) }),
    onOperations: (link) => ({ ...NOOP_EVENTS, onFrame: () => link.destroy(error) }),
  };
}
