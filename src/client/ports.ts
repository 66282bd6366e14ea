// The client's injected dependencies. `connect` passes the real ones, and the simulator its own.

import type { Clock } from '../lib/kernel/clock.ts';
import { reasonOf } from '../lib/kernel/error-text.ts';
import { MatrixError } from '../lib/kernel/errors.ts';
import type { Random } from '../lib/kernel/random.ts';
import type { KeyPair } from '../lib/tls/pem.ts';
import {
  type OperateRequest,
  type OperateRequestInit,
  type OperateResponse,
  Operations,
} from '../lib/wire/gen/matrixkv/v1/operations_pb.ts';
import { LateLink } from '../lib/wire/streams/late-link.ts';
import type { Link, LinkEvents } from '../lib/wire/streams/link.ts';
import type { Connector } from '../lib/wire/tcp/connector.ts';
import { type Trust, verifyingConnector } from '../lib/wire/tcp/server-trust.ts';
import { dialTcp, toStreamMethod } from '../lib/wire/tcp/tcp-streams.ts';

/** Opens a stream to the node at `host:port`. A failure is reported through `onClose`. */
export type Dial = (
  address: string,
  events: LinkEvents<OperateResponse>,
  keyPair?: KeyPair,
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
export function dialGrpc(
  address: string,
  events: LinkEvents<OperateResponse>,
): Link<OperateRequestInit> {
  return openGrpc({ address, trust: undefined }, events);
}

function openGrpc(
  { address, trust }: { readonly address: string; readonly trust: Trust | undefined },
  events: LinkEvents<OperateResponse>,
): Link<OperateRequestInit> {
  const link = new LateLink<OperateRequestInit>({ events, giveUp: () => {} });
  Promise.all([import('./grpc-dial.ts'), trust?.()])
    .then(([{ dialOperations }, secureContext]) =>
      link.carryBy(() => dialOperations({ address, secureContext }, events)),
    )
    .catch((cause: unknown) => {
      const text =
        'the address does not speak the native protocol, and gRPC cannot be loaded ' +
        `(in a bundle, mark @grpc/grpc-js as external): ${reasonOf(cause)}`;
      link.fail(
        cause instanceof MatrixError ? cause : new MatrixError('UNAVAILABLE', text, { cause }),
      );
    });
  return link;
}

const STREAM = toStreamMethod<OperateRequest, OperateResponse>(
  Operations,
  Operations.methods.operate,
);
/**
 * How long to wait for a reply before falling back to gRPC, because a proxy may silently drop an
 * unknown protocol. Shorter than the handshake timeout.
 */
const FALLBACK_DELAY_MS = 1000;

/**
 * Dials with the native protocol, and falls back to gRPC if the other end does not speak it. With
 * `trust`, both use TLS.
 */
export function dialTcpOn(clock: Clock, trust?: Trust): Dial {
  return (address, events, keyPair) => {
    const secure = trust && (() => trust(keyPair));
    const connect: Connector | undefined =
      secure && (async (place, signal) => verifyingConnector(await secure(), clock)(place, signal));
    const target = {
      address,
      stream: STREAM,
      clock,
      connect,
      prefaceTimeoutMs: FALLBACK_DELAY_MS,
      dialGrpc: (own: typeof events) => openGrpc({ address, trust: secure }, own),
    };
    return dialTcp(target, events);
  };
}
