// The client's stream over gRPC. This is the client's only path to grpc-js, and it is imported on
// demand.

import type { SecureContext } from 'node:tls';
import {
  type OperateRequestInit,
  type OperateResponse,
  Operations,
} from '../lib/wire/gen/matrixkv/v1/operations_pb.ts';
import { toMethodDefinition } from '../lib/wire/grpc/grpc.ts';
import { dialDuplex } from '../lib/wire/grpc/grpc-streams.ts';
import type { Link, LinkEvents } from '../lib/wire/streams/link.ts';

/**
 * On a slow link a keepalive ping waits behind the data. The client finds dead connections with
 * pings of its own, which do not abort a transfer.
 */
const KEEPALIVE_TIMEOUT_MS = 60_000;

export function dialOperations(
  target: { readonly address: string; readonly secureContext: SecureContext | undefined },
  events: LinkEvents<OperateResponse>,
): Link<OperateRequestInit> {
  const method = toMethodDefinition(Operations, Operations.methods.operate);
  return dialDuplex({ ...target, method, keepaliveTimeoutMs: KEEPALIVE_TIMEOUT_MS }, events);
}
