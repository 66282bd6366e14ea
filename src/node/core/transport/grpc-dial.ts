// Dials the peer service over gRPC. This file is imported on demand, because grpc-js takes memory
// and is needed only to reach a node behind a proxy.

import {
  type ExchangeRequestInit,
  type ExchangeResponse,
  type InstallSnapshotRequestInit,
  type InstallSnapshotResponse,
  Peer,
} from '../../../lib/wire/gen/matrixkv/v1/transport_pb.ts';
import { toMethodDefinition } from '../../../lib/wire/grpc/grpc.ts';
import { dialDuplex, dialUpload } from '../../../lib/wire/grpc/grpc-streams.ts';
import type { Link, LinkEvents } from '../../../lib/wire/streams/link.ts';

const EXCHANGE = toMethodDefinition(Peer, Peer.methods.exchange);
const INSTALL = toMethodDefinition(Peer, Peer.methods.installSnapshot);

export const PEER_DIALER = {
  exchange: (address: string, events: LinkEvents<ExchangeResponse>): Link<ExchangeRequestInit> =>
    dialDuplex({ address, method: EXCHANGE }, events),
  snapshot: (
    address: string,
    events: LinkEvents<InstallSnapshotResponse>,
  ): Link<InstallSnapshotRequestInit> => dialUpload({ address, method: INSTALL }, events),
};
