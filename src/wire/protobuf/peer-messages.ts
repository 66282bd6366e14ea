// What nodes ask each other, by the names that the rooms use for it.

import type { PeerRequestInit, PeerResponseInit } from '../gen/matrixkv/v1/peer_pb.ts';

/** One of the questions of `PeerRequest`, by its case. */
export type PeerQuestion = NonNullable<PeerRequestInit['request']>;

/** One of the answers of `PeerResponse`, by its case. */
export type PeerResponseBody = NonNullable<PeerResponseInit['response']>;
