// Type aliases for the requests and responses between nodes.

import type { PeerRequestInit, PeerResponseInit } from '../gen/matrixkv/v1/peer_pb.ts';

/** One case of `PeerRequest`. */
export type PeerQuestion = NonNullable<PeerRequestInit['request']>;

/** One case of `PeerResponse`. */
export type PeerResponseBody = NonNullable<PeerResponseInit['response']>;
