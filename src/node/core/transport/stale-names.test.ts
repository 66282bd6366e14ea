// A restarted peer has a new IP address, while DNS still resolves its name to the old one.

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { MemoryNetwork } from './testing/memory-wire.ts';
import {
  CLOCK,
  clusterRequest,
  heartbeat,
  isUnavailable,
  soon,
  startNode,
  type TestNode,
  until,
} from './testing/transport-harness.ts';
import type { Wire } from './wire-port.ts';

const [NAME, OLD, NEW, OWN] = ['peer:9080', '10.0.0.1:9080', '10.0.0.2:9080', '10.0.0.3:9080'];
const SILENT = '10.0.0.4:9080';
/** No test may wait for the timeout of a dial. */
const limits = { handshakeTimeoutMs: 600_000, staleNameMs: 1 };

/** Starts nodes that listen at `at`, advertise `address`, and resolve NAME as `dns` says. */
function networkWith(context: TestContext, dns = { resolved: OLD }) {
  const network = new MemoryNetwork({
    clock: CLOCK,
    policy: ({ to }) =>
      to === SILENT ? { type: 'stall', retryMs: 5 } : { type: 'deliver', delayMs: 0 },
  });
  return async (at: string, address = at): Promise<TestNode> => {
    const real = network.wire(at);
    const wire: Wire = {
      listen: (_, acceptor) =>
        real.listen(at, {
          ...acceptor,
          onExchange: (link) =>
            acceptor.onExchange(
              Object.assign(link, { socket: { remoteAddress: '::ffff:10.0.0.2' } }),
            ),
        }),
      openExchange: (target, events) =>
        real.openExchange(
          target.address === NAME ? { ...target, address: dns.resolved } : target,
          events,
        ),
      openSnapshot: (target, events) => real.openSnapshot(target, events),
      close: () => real.close(),
    };
    const ground = { address: async () => address, wire: () => wire, kill: () => wire.close() };
    const node = await startNode(ground, { limits });
    context.after(() => node.transport.close());
    return node;
  };
}

async function untilReached(from: TestNode, peer: TestNode): Promise<void> {
  await peer.transport.call(OWN, clusterRequest(), soon());
  await until('the peer receives a message', () => {
    from.transport.send(NAME, heartbeat(1));
    return peer.received.length > 0;
  });
}

test('a peer is reached where it has connected from, if its name leads nowhere', async (context) => {
  const start = networkWith(context);
  await untilReached(await start(OWN), await start(NEW, NAME));
});

test('a dial that hangs at the old address is abandoned when the peer connects', async (context) => {
  const dns = { resolved: OLD };
  const start = networkWith(context, dns);
  const own = await start(OWN);
  await assert.rejects(own.transport.call(NAME, clusterRequest(), soon()), isUnavailable);
  dns.resolved = SILENT;
  await until('it dials again', () => {
    own.transport.send(NAME, heartbeat(1));
    return own.frames.length > 1;
  });
  await untilReached(own, await start(NEW, NAME));
});

test('a lane leaves another node that has taken the old address', async (context) => {
  const start = networkWith(context);
  const [own] = [await start(OWN), await start(OLD)];
  await own.transport.call(NAME, clusterRequest(), soon());
  await untilReached(own, await start(NEW, NAME));
});

test('another node at the source address, as behind a NAT, gets no message', async (context) => {
  const start = networkWith(context);
  const [own, , peer] = [await start(OWN), await start(NEW), await start('10.9.9.9:9080', NAME)];
  await peer.transport.call(OWN, clusterRequest(), soon());
  await assert.rejects(own.transport.call(NAME, clusterRequest(), soon()), isUnavailable);
});
