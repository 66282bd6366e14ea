// A node of another cluster that was given this cluster's addresses. It asks every node for the
// access policy, and no node may respond. The simulator has no certificates, so this checks the
// handshake; test/node/cluster/tls-ports.long.test.ts checks the certificate of such a peer.

import { sleep } from '../../../src/lib/kernel/clock.ts';
import { NO_ID } from '../../../src/lib/kernel/ids.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { NodeTransport } from '../../../src/node/core/transport/node-transport.ts';
import { isRejection } from '../clients/rejections.ts';
import { violated } from '../invariants/violation.ts';
import type { Actor, ActorContext } from '../simulation.ts';

const ADDRESS = 'foreign peer';
const INTERVAL_MS = 1_000;

export function foreignPeer({ world, scheduler, clock, random }: ActorContext): Actor {
  const transport = new NodeTransport({
    wire: world.wireAt(ADDRESS),
    clock,
    random,
    observer: NOOP_OBSERVER,
    clusterId: 'another',
    listenAddress: ADDRESS,
    address: ADDRESS,
  });
  let isLeaving = false;
  let isDone = false;

  const ask = async (node: string): Promise<void> => {
    const request = { request: { case: 'readPolicy', value: { minRevision: 0 } } } as const;
    const options = { toStoreId: NO_ID, deadline: clock.now() + INTERVAL_MS };
    try {
      await transport.call(node, request, options);
    } catch (error) {
      if (!isRejection(error)) throw error;
      if (error.text.includes('belongs to cluster another')) world.count('foreign peer rejected');
      return;
    }
    violated(`${node} responded to a peer of another cluster`);
  };

  const run = async (): Promise<void> => {
    await transport.start(SERVES_NOTHING);
    while (!isLeaving) {
      await Promise.all(world.targets().map(({ name }) => ask(name)));
      await sleep(clock, INTERVAL_MS);
    }
    await transport.close();
    isDone = true;
  };

  return {
    start: () => void run().catch((error: unknown) => scheduler.fail(error)),
    leave: () => {
      isLeaving = true;
    },
    isDone: () => isDone,
  };
}

const contacted = (): never => violated('A node contacted a peer of another cluster');

const SERVES_NOTHING = {
  onEnvelope: contacted,
  onCall: contacted,
  onSnapshot: contacted,
  onClient: contacted,
  onUnreachable: () => {},
  onLeftBehind: contacted,
};
