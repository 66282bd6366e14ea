// Builds an `EtcdCall` from the headers and the socket of a request, for gRPC and for JSON.

import {
  type AccessControl,
  type CertificateState,
  type ClientConnection,
  outdatedAtOf,
} from '../../../../lib/auth/access-control.ts';
import type { ClientSocket } from '../../../../lib/auth/caller.ts';
import type { Credential } from '../../../../lib/auth/credential.ts';
import { authorizeKeyspace } from '../../../../lib/auth/keyspace-access.ts';
import { TOKEN_LENGTH_MAX } from '../../../../lib/kernel/bearer-token.ts';
import { type Clock, parseTime } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import { type Certificate, commonNameOf } from '../../../../lib/tls/client-authority.ts';
import {
  type PresentingSocket,
  presentedCertificate,
} from '../../../../lib/tls/presented-chain.ts';
import { type Headers, headerOf } from '../../../server/routes/route.ts';
import { optionalIdentity, tokenIdentity } from '../auth/identities.ts';
import { identityOf, TenantCredentials } from '../auth/tenant-credentials.ts';
import { keyspaceOfToken } from '../auth/tokens.ts';
import type { AuthCopies } from '../client/auth-copies.ts';
import type { EtcdCall } from '../etcd-call.ts';
import { CODE, EtcdError } from '../etcd-error.ts';
import {
  KEYSPACE_HEADER,
  keyspaceOfHost,
  keyspaceOfSelector,
  STRICT_HEADER,
  selectKeyspace,
  selectsKeyspace,
} from '../select-keyspace.ts';

export interface CallOpenerOptions {
  readonly clock: Clock;
  readonly access: AccessControl;
  readonly auth: AuthCopies;
  /** The ports of `--etcd-listen`, with the keyspaces to which they are bound. */
  readonly boundKeyspaces?: ReadonlyMap<number, string | undefined> | undefined;
}

export interface EtcdSocket extends ClientSocket, PresentingSocket {
  readonly localAddress?: string | undefined;
  readonly localPort?: number | undefined;
}

export interface IncomingRequest {
  readonly socket: EtcdSocket;
  readonly headers: Headers;
  /** From `credentialOf`. Its `verification` must have finished. */
  readonly credential: Credential;
}

/** The server adds the signal, and for a unary call the deadline and the budget. */
export type OpenedCall = Omit<EtcdCall, 'signal'>;

interface Connection {
  readonly client: ClientConnection;
  /** Undefined without `--auth`. */
  readonly tenants: TenantCredentials | undefined;
  /** The expiry of the client's certificate, verified or not. 0 without one or without `--auth`. */
  readonly expiresAt: number;
  /** A certificate that the cluster rejects, and the keyspace that its issuer's name selects. */
  readonly foreign:
    | { readonly certificate: Certificate; readonly keyspace: string | undefined }
    | undefined;
  readonly scheme: string;
  readonly address: string;
  readonly bound: string | undefined;
  readonly checkToken: EtcdCall['checkToken'];
  readonly rejectExposed: (token: string) => void;
}

const AUTHENTICATE = 'etcd Authenticate';
/** A valid host and port. The client's value is checked because `MemberList` puts it in a URL. */
const AUTHORITY = /^(?:[\w.-]{1,253}|\[[\da-f:.]{2,45}\])(?::\d{1,5})?$/i;

export class CallOpener {
  readonly #options: CallOpenerOptions;
  readonly #connections = new WeakMap<EtcdSocket, Connection>();
  readonly #opened = new WeakMap<Headers, { credential: Credential; opened: OpenedCall }>();

  constructor(options: CallOpenerOptions) {
    this.#options = options;
  }

  credentialOf(socket: EtcdSocket, headers: Headers): Credential {
    const { client, tenants, foreign } = this.#connectionOf(socket);
    const authorization = authorizationOf(headers);
    // Only the selected keyspace can verify its own token, or a certificate of its own authority.
    const presented =
      authorization === undefined
        ? foreign?.certificate
        : keyspaceIn(authorization) && tokenIn(authorization);
    const keyspace = tenants && presented && this.validKeyspaceOf(socket, headers);
    return keyspace ? tenants.of(presented, keyspace) : client.credentialOf(authorization);
  }

  certificateStateOf(socket: EtcdSocket, headers: Headers): CertificateState {
    return this.#connectionOf(socket).client.certificateState(authorizationOf(headers));
  }

  /** When the client's certificate becomes outdated. Undefined if it is absent or has expired. */
  outdatedAtOf(socket: EtcdSocket): number | undefined {
    const { clock } = this.#options;
    const { expiresAt } = this.#connectionOf(socket);
    return expiresAt > clock.wallNow() ? outdatedAtOf(expiresAt, clock) : undefined;
  }

  /** Throws INVALID_ARGUMENT for an invalid name. */
  keyspaceOf(socket: EtcdSocket, headers: Headers): string {
    const { bound, client, foreign } = this.#connectionOf(socket);
    const ofCredentials = (): string | undefined => {
      const authorization = authorizationOf(headers);
      const own = authorization === undefined ? foreign?.keyspace : keyspaceIn(authorization);
      return own ?? client.credentialOf(authorization).onlyKeyspace;
    };
    const selected = keyspaceOfSelector(tokenOf(headers));
    const header = headerOf(headers, KEYSPACE_HEADER) ?? selected;
    const strict = selected === undefined ? headerOf(headers, STRICT_HEADER) : 'true';
    return selectKeyspace({ bound, header, strict, host: hostOf(headers), ofCredentials });
  }

  /** Undefined for an invalid name, which `open` reports later. */
  validKeyspaceOf(socket: EtcdSocket, headers: Headers): string | undefined {
    try {
      return this.keyspaceOf(socket, headers);
    } catch (error) {
      if (error instanceof MatrixError) return undefined;
      throw error;
    }
  }

  isBound(socket: EtcdSocket): boolean {
    return this.#connectionOf(socket).bound !== undefined;
  }

  /** Whether the port, the header or the host shows that a request is meant for a keyspace. */
  isForEtcd({ localPort = 0 }: EtcdSocket, headers: Headers): boolean {
    if (this.#options.boundKeyspaces?.has(localPort) === true) return true;
    return (headers[KEYSPACE_HEADER] ?? keyspaceOfHost(hostOf(headers))) !== undefined;
  }

  /** Like `open`, for gRPC, where the calls of a connection share headers that repeat. */
  openCached(request: IncomingRequest): OpenedCall {
    const { headers, credential } = request;
    const known = this.#opened.get(headers);
    if (known?.credential === credential) return known.opened;
    const opened = this.open(request);
    this.#opened.set(headers, { credential, opened });
    return opened;
  }

  /** Does not authorize the call. Throws INVALID_ARGUMENT for an invalid keyspace name. */
  open({ socket, headers, credential }: IncomingRequest): OpenedCall {
    const { scheme, address, bound, tenants, checkToken, rejectExposed } =
      this.#connectionOf(socket);
    const host = hostOf(headers);
    const keyspace = this.keyspaceOf(socket, headers);
    const header = headerOf(headers, KEYSPACE_HEADER);
    const token = tokenIn(authorizationOf(headers));
    const { logins } = this.#options.auth;
    const ofToken =
      tenants || token === undefined ? undefined : tokenIdentity(token, keyspace, logins);
    const hasLeader = headers['hasleader'] ?? headers['grpc-metadata-hasleader'];
    return {
      keyspace,
      origin: `${scheme}://${host !== undefined && AUTHORITY.test(host) ? host : address}`,
      // If the credentials select the keyspace, they act as the header: other nodes get them too.
      keyspaceHeader: selectsKeyspace(keyspace, { bound, header, host }) ? header : keyspace,
      isBound: bound !== undefined,
      requiresLeader: hasLeader === 'true',
      authorize: () => authorizeKeyspace(credential, keyspace),
      identity:
        tenants === undefined ? optionalIdentity(ofToken) : identityOf(credential, keyspace),
      checkToken,
      rejectExposed,
    };
  }

  #connectionOf(socket: EtcdSocket): Connection {
    let connection = this.#connections.get(socket);
    if (connection === undefined) {
      const { access, boundKeyspaces } = this.#options;
      const { localAddress = '', localPort = 0 } = socket;
      const client = access.connectionOf(socket);
      const certificate = access.isEnabled ? presentedCertificate(socket) : undefined;
      connection = {
        client,
        tenants: access.isEnabled ? new TenantCredentials({ ...this.#options, client }) : undefined,
        expiresAt: (certificate && parseTime(certificate.validTo)) ?? 0,
        foreign: client.certificateState() === 'rejected' ? foreignOf(certificate) : undefined,
        scheme: socket.encrypted === true ? 'https' : 'http',
        address: `${localAddress.includes(':') ? `[${localAddress}]` : localAddress}:${localPort}`,
        bound: boundKeyspaces?.get(localPort),
        checkToken: access.isEnabled ? (token) => checkToken(client, token) : undefined,
        rejectExposed: (token) => rejectExposed(client.credentialOf(`Bearer ${token}`)),
      };
      this.#connections.set(socket, connection);
    }
    return connection;
  }
}

function foreignOf(certificate: Certificate | undefined): Connection['foreign'] {
  if (certificate === undefined) return undefined;
  return { certificate, keyspace: keyspaceOfHost(commonNameOf(certificate, 'issuer')) };
}

function tokenIn(authorization: string | undefined): string | undefined {
  return authorization?.replace(/^bearer +/i, '');
}

/** The keyspace that the token names. Undefined unless a keyspace has issued the token. */
function keyspaceIn(authorization: string): string | undefined {
  const isShort = authorization.length <= TOKEN_LENGTH_MAX;
  return isShort ? keyspaceOfToken(tokenIn(authorization) ?? '') : undefined;
}

function hostOf(headers: Headers): string | undefined {
  return headerOf(headers, ':authority') ?? headerOf(headers, 'host');
}

function tokenOf(headers: Headers): string | undefined {
  return headerOf(headers, 'token') || headerOf(headers, 'authorization');
}

/** The request's token as an `authorization` header. etcd's clients send it without `Bearer`. */
function authorizationOf(headers: Headers): string | undefined {
  const token = tokenOf(headers);
  if (!token || keyspaceOfSelector(token) !== undefined) return undefined;
  return token.includes(' ') ? token : `Bearer ${token}`;
}

/**
 * Rejects an API token on an unencrypted connection, which is the only check of a public method.
 * The text is not `invalid auth token`, after which the Go client would authenticate endlessly.
 */
export function rejectExposed(credential: Credential): void {
  try {
    credential.authorize('none', AUTHENTICATE);
  } catch (error) {
    throw error instanceof MatrixError ? new EtcdError(CODE.unauthenticated, error.text) : error;
  }
}

async function checkToken(client: ClientConnection, token: string): Promise<void> {
  const credential = client.credentialOf(`Bearer ${token}`);
  await credential.verification;
  credential.authenticate(AUTHENTICATE);
}
