import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Scheduler } from '../../../../test/sim/world/scheduler.ts';
import { SimulatedClock } from '../../../../test/sim/world/simulated-clock.ts';
import {
  SUPPORTED_CLUSTER_VERSION as NEW,
  OLDEST_CLUSTER_VERSION as OLD,
} from '../../../lib/kernel/cluster/cluster-version.ts';
import { NEVER_STARTED } from '../../../lib/kernel/cluster/incarnation.ts';
import { NOOP_OBSERVER } from '../../../lib/kernel/observer.ts';
import { SeededRandom } from '../../../lib/kernel/random.ts';
import { NodeTransport } from './node-transport.ts';
import { MemoryNetwork } from './testing/memory-wire.ts';
import { append } from './testing/transport-harness.ts';

test('a silent peer of an older release receives nothing after the version is raised', async () => {
  const scheduler = new Scheduler();
  const clock = new SimulatedClock({ scheduler });
  const network = new MemoryNetwork({ clock, policy: () => ({ type: 'deliver', delayMs: 1 }) });
  let received = 0;
  // It sends one hello, and never ends the stream itself.
  await network.wire('old').listen('old', {
    onExchange: (link) => ({
      onFrame: ({ hello, envelopes }) => {
        if (hello)
          link.write({ hello: { clusterId: 'c', protocolVersion: 1, supportedVersion: OLD } });
        received += envelopes.length;
      },
      onDrain() {},
      onEnd() {},
      onClose() {},
    }),
    onSnapshot: () => assert.fail(),
    onOperations: () => assert.fail(),
  });
  const transport = new NodeTransport({
    wire: network.wire('new'),
    clock,
    random: new SeededRandom(1),
    observer: NOOP_OBSERVER,
    clusterId: 'c',
    listenAddress: 'new',
    address: 'new',
  });
  transport.send('old', append(0, 10));
  await scheduler.run({ untilMs: 100 });
  assert.equal(received, 1);
  const facts = { clusterVersion: NEW, membership: undefined };
  transport.identify({ storeId: 0, ...NEVER_STARTED, facts });
  transport.send('old', append(0, 10));
  await scheduler.run({ untilMs: 2_000 });
  assert.equal(received, 1);
});
