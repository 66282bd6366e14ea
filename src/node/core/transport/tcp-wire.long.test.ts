import { SystemClock } from '../../../lib/kernel/clock.ts';
import { GrpcWire } from './grpc-wire.ts';
import { TcpWire } from './tcp-wire.ts';
import { findFreeAddress } from './testing/free-address.ts';
import { transportSuite } from './testing/transport-suite.ts';

const clock = new SystemClock();

transportSuite('frames', () => ({
  address: findFreeAddress,
  wire: () => new TcpWire({ clock }),
  kill: (_address, wire) => wire.close(),
}));

// As in an upgrade: nodes of older releases speak gRPC alone, whoever calls.
let processes = 0;
transportSuite('frames and gRPC, alternating', () => ({
  address: findFreeAddress,
  wire: () => {
    processes += 1;
    return processes % 2 === 0 ? new TcpWire({ clock }) : new GrpcWire({ clock });
  },
  kill: (_address, wire) => wire.close(),
}));
