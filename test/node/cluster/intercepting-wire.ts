// Lets a test drop, change or delay the peer calls that a node sends.

import type { CallInit } from '../../../src/lib/wire/gen/matrixkv/v1/transport_pb.ts';
import type { Wire } from '../../../src/node/core/transport/wire-port.ts';

/** Returns the calls to send in its place. `send` sends a call later. */
type Interceptor = (
  call: CallInit,
  line: { readonly address: string; send(call: CallInit): void },
) => readonly CallInit[];

export function interceptingWire(wire: Wire, intercept: Interceptor): Wire {
  return {
    listen: (address, acceptor) => wire.listen(address, acceptor),
    openSnapshot: (target, events) => wire.openSnapshot(target, events),
    close: () => wire.close(),
    openExchange: (target, events) => {
      const link = wire.openExchange(target, events);
      const line = {
        address: target.address,
        send: (call: CallInit) => link.write({ calls: [call] }),
      };
      return {
        write: (frame) =>
          link.write({ ...frame, calls: frame.calls?.flatMap((call) => intercept(call, line)) }),
        end: () => link.end(),
        destroy: (error) => link.destroy(error),
        pause: () => link.pause(),
        resume: () => link.resume(),
      };
    },
  };
}
