// How clients verify a node or a proxy: by its authority and by the host name that was dialed.
// Nodes verify each other differently, by the identity in the certificate.

import { createSecureContext, type SecureContext, type TLSSocket } from 'node:tls';
import type { Clock } from '../../kernel/clock.ts';
import { verificationProblem } from '../../tls/certificate-problems.ts';
import type { KeyPair } from '../../tls/pem.ts';
import { trustOptions } from '../../tls/trust-anchors.ts';
import { type Connector, connectTls } from './connector.ts';

const ADVICE_FOR_CLIENTS =
  "pass the cluster's ca.crt with --tls-dir, or with the tls.ca option of the client library";

/** Called for each new connection, with the client certificate. Rejects with a MatrixError. */
export type Trust = (keyPair?: KeyPair) => Promise<SecureContext>;

/**
 * Trusts only the authorities in `ca` (PEM), or else the default authorities of Node. `keyPair` is
 * presented to a server that requests a certificate.
 */
export function trustOnly(ca: string | undefined, keyPair?: KeyPair): SecureContext {
  // Nodes require TLS 1.3, but a proxy in front of them may offer only 1.2.
  return createSecureContext({
    minVersion: 'TLSv1.2',
    ...(ca !== undefined && trustOptions(ca)),
    ...keyPair,
  });
}

export function verifyingConnector(secureContext: SecureContext, clock: Clock): Connector {
  const verify = (socket: TLSSocket): string | undefined =>
    verificationProblem(socket, { wallMs: clock.wallNow(), authorityAdvice: ADVICE_FOR_CLIENTS });
  return (place, signal) => connectTls(place, { options: { secureContext }, verify, signal });
}
