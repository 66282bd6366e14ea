// What the wire needs from TLS (`server/tls`). Without it, the wire uses plain text and serves
// the peer service to every connection on the peer port.

import type { Socket } from 'node:net';
import type { MatrixError } from '../../../lib/kernel/errors.ts';
import type { Connector } from '../../../lib/wire/tcp/connector.ts';
import type { ProtocolDetector } from '../../../lib/wire/tcp/first-bytes.ts';

export interface PeerSecurity {
  readonly detectOnPeerPort: ProtocolDetector;
  /** Resolves with a TLS connection to a verified node, or with a plain one if that is allowed. */
  readonly connect: Connector;
  /** Why this connection must not call the peer service, or undefined if it may. */
  peerRejection(socket: Socket): MatrixError | undefined;
}
