// The client's injected dependencies. `connect` passes the real ones, and the simulator its own.

import type { Clock } from '../kernel/clock.ts';
import { MatrixError } from '../kernel/errors.ts';
import type { Random } from '../kernel/random.ts';
import {
  type OperateRequest,
  type OperateRequestInit,
  type OperateResponse,
  Operations,
} from '../wire/gen/matrixkv/v1/operations_pb.ts';
import { LateLink } from '../wire/streams/late-link.ts';
import type { Link, LinkEvents } from '../wire/streams/link.ts';
import { dialTcp, toStreamMethod } from '../wire/tcp/tcp-streams.ts';

/** Opens a stream to the node at `host:port`. A failure is reported through `onClose`. */
export type Dial = (
  address: string,
  events: LinkEvents<OperateResponse>,
) => Link<OperateRequestInit>;

export interface ClientPorts {
  readonly clock: Clock;
  readonly random: Random;
  readonly dial: Dial;
}

/**
 * Dials with gRPC only. grpc-js is loaded on first use, because few programs need it, and an ES
 * module bundle without `require` cannot load it.
 */
export const dialGrpc: Dial = (address, events) => {
  const link = new LateLink<OperateRequestInit>({ events, giveUp: () => {} });
  import('./grpc-dial.ts')
    .then(({ dialOperations }) => link.carryBy(() => dialOperations(address, events)))
    .catch((cause: unknown) => {
      const text =
        'the address does not speak the native protocol, and gRPC cannot be loaded ' +
        '(in a bundle, mark @grpc/grpc-js as external)';
      link.fail(new MatrixError('UNAVAILABLE', text, { cause }));
    });
  return link;
};

const STREAM = toStreamMethod<OperateRequest, OperateResponse>(
  Operations,
  Operations.methods.operate,
);
/**
 * How long to wait for a reply before falling back to gRPC, because a proxy may silently drop an
 * unknown protocol. Shorter than the handshake timeout.
 */
const FALLBACK_DELAY_MS = 1000;

/** Dials with the native protocol, and falls back to gRPC if the other end does not speak it. */
export function dialTcpOn(clock: Clock): Dial {
  return (address, events) => {
    const dial = (own: typeof events) => dialGrpc(address, own);
    const target = {
      address,
      stream: STREAM,
      clock,
      prefaceTimeoutMs: FALLBACK_DELAY_MS,
      dialGrpc: dial,
    };
    return dialTcp(target, events);
  };
}
