// The wire of one simulated process, which delivers incoming data through the process's clock. A
// paused process keeps its connections, as it would with a real kernel, and receives everything
// when it resumes.

import type { LinkEvents } from '../../../src/lib/wire/streams/link.ts';
import type { Acceptor, Wire } from '../../../src/node/core/transport/wire-port.ts';
import type { SimulatedClock } from './simulated-clock.ts';

export function processWire(wire: Wire, clock: SimulatedClock): Wire {
  return {
    // The promises of a process that died during its start still settle.
    listen: async (address, acceptor) =>
      clock.isDead() ? address : wire.listen(address, processAcceptor(acceptor, clock)),
    openExchange: (target, events) =>
      wire.openExchange(
        target,
        processEvents(() => events, clock),
      ),
    openSnapshot: (target, events) =>
      wire.openSnapshot(
        target,
        processEvents(() => events, clock),
      ),
    close: () => wire.close(),
  };
}

function processAcceptor(acceptor: Acceptor, clock: SimulatedClock): Acceptor {
  return {
    onExchange: (link) => accepted(() => acceptor.onExchange(link), clock),
    onSnapshot: (link) => accepted(() => acceptor.onSnapshot(link), clock),
    onOperations: (link) => accepted(() => acceptor.onOperations(link), clock),
  };
}

/** The process accepts the stream when it next runs, and receives the stream's data after that. */
function accepted<Received>(
  accept: () => LinkEvents<Received>,
  clock: SimulatedClock,
): LinkEvents<Received> {
  let events: LinkEvents<Received> | undefined;
  clock.enter(() => {
    events = accept();
  });
  return processEvents(() => events, clock);
}

function processEvents<Received>(
  events: () => LinkEvents<Received> | undefined,
  clock: SimulatedClock,
): LinkEvents<Received> {
  return {
    onFrame: (frame) => clock.enter(() => events()?.onFrame(frame)),
    onDrain: () => clock.enter(() => events()?.onDrain()),
    onEnd: () => clock.enter(() => events()?.onEnd()),
    onClose: (error) => clock.enter(() => events()?.onClose(error)),
  };
}
