// Wraps a `Wire` so that a test can observe and modify what a node sends on its exchange streams.

import type {
  ExchangeRequestInit,
  ExchangeResponseInit,
} from '../../src/lib/wire/gen/matrixkv/v1/transport_pb.ts';
import type { Link } from '../../src/lib/wire/streams/link.ts';
import type { Wire } from '../../src/node/core/transport/wire-port.ts';

/** Each function returns the frame to send instead of the original. */
export interface Taps {
  readonly request: (frame: ExchangeRequestInit) => ExchangeRequestInit;
  readonly response: (frame: ExchangeResponseInit) => ExchangeResponseInit;
}

export function tappedWire(wire: Wire, { request, response }: Taps): Wire {
  return {
    listen: (address, acceptor) =>
      wire.listen(address, {
        onExchange: (link) => acceptor.onExchange(tapped(link, response)),
        onSnapshot: (link) => acceptor.onSnapshot(link),
        onOperations: (link) => acceptor.onOperations(link),
      }),
    openExchange: (target, events) => tapped(wire.openExchange(target, events), request),
    openSnapshot: (target, events) => wire.openSnapshot(target, events),
    close: () => wire.close(),
  };
}

function tapped<Sent>(link: Link<Sent>, sentFor: (frame: Sent) => Sent): Link<Sent> {
  return {
    write: (frame) => link.write(sentFor(frame)),
    end: () => link.end(),
    destroy: (error) => link.destroy(error),
    pause: () => link.pause(),
    resume: () => link.resume(),
  };
}
