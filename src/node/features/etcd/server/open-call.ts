// Builds an `EtcdCall` from the headers and the socket of a request, for gRPC and for JSON.

import { checkKeyspaceName, DEFAULT_KEYSPACE } from '../../../../lib/api/keyspace/keyspace-name.ts';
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
import { invalid, MatrixError } from '../../../../lib/kernel/errors.ts';
import { type Certificate, commonNameOf } from '../../../../lib/tls/client-authority.ts';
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
  type Names,
  type Selection,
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

export interface EtcdSocket extends ClientSocket {
  getPeerX509Certificate?(): Certificate | undefined;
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

interface Cached {
  readonly credential: Credential;
  readonly granted: Credential['keyspaces'];
  readonly opened: OpenedCall;
}

const MOVED = `The permissions have changed, and would select another keyspace than before on this connection: send the header ${KEYSPACE_HEADER}, or restart the client to use the new one`;
const AUTHENTICATE = 'etcd Authenticate';
/** A valid host and port. The client's value is checked because `MemberList` puts it in a URL. */
const AUTHORITY = /^(?:[\w.-]{1,253}|\[[\da-f:.]{2,45}\])(?::\d{1,5})?$/i;

export class CallOpener {
  readonly #options: CallOpenerOptions;
  readonly #connections = new WeakMap<EtcdSocket, Connection>();
  readonly #opened = new WeakMap<Headers, Cached>();
  /** What a credential has selected implicitly. Each credential belongs to one connection. */
  readonly #pins = new WeakMap<Credential, Pick<Names, 'host'> & { readonly keyspace: string }>();

  constructor(options: CallOpenerOptions) {
    this.#options = options;
  }

  credentialOf(socket: EtcdSocket, headers: Headers): Credential {
    const { client, tenants, foreign } = this.#connectionOf(socket);
    const authorization = authorizationOf(headers);
    if (tenants === undefined) return client.credentialOf(authorization);
    // Only a keyspace can verify its own token, or a certificate of its own authority.
    if (authorization !== undefined) {
      const issuer = keyspaceIn(authorization);
      if (issuer !== undefined) return tenants.of(tokenIn(authorization) ?? '', issuer);
    } else if (foreign !== undefined) {
      const granted = foreign.keyspace === undefined ? [] : [foreign.keyspace];
      const selection = ifValid(() => select(this.#namesOf(socket, headers, granted)));
      if (selection !== undefined) {
        // The name of an authority may end in `-etcd` by chance.
        const { keyspace, isImplicit, rival } = selection;
        return tenants.of(foreign.certificate, keyspace, isImplicit ? rival : undefined);
      }
    }
    return client.credentialOf(authorization);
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

  /** Undefined if the request selects none, which `open` reports later. */
  validKeyspaceOf({ socket, headers, credential }: IncomingRequest): string | undefined {
    return ifValid(() => select(this.#namesOf(socket, headers, credential.keyspaces)))?.keyspace;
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
    const granted = credential.keyspaces;
    const known = this.#opened.get(headers);
    if (known?.credential === credential && known.granted === granted) return known.opened;
    const opened = this.open(request);
    this.#opened.set(headers, { credential, granted, opened });
    return opened;
  }

  /** Does not authorize the call. Throws INVALID_ARGUMENT unless it selects one keyspace. */
  open(request: IncomingRequest): OpenedCall {
    const { socket, headers, credential } = request;
    const names = this.#namesOf(socket, headers, credential.keyspaces);
    return this.#callOf(request, names, this.#select(credential, names));
  }

  /** Like `open`, but leaves the selection to the login, whose body may name the keyspace. */
  openLogin(request: IncomingRequest): OpenedCall {
    const { socket, headers, credential } = request;
    const names = this.#namesOf(socket, headers, credential.keyspaces);
    const keyspace = this.validKeyspaceOf(request) ?? DEFAULT_KEYSPACE;
    return {
      ...this.#callOf(request, names, { keyspace, isImplicit: false, rival: undefined }),
      select: (login = names.login) => this.#select(credential, { ...names, login }).keyspace,
    };
  }

  /** Throws INVALID_ARGUMENT for an invalid name. */
  #namesOf(socket: EtcdSocket, headers: Headers, granted: Names['granted']): Names {
    const header = headerOf(headers, KEYSPACE_HEADER);
    const token = tokenOf(headers) ?? '';
    const login = keyspaceOfSelector(token) ?? keyspaceIn(token);
    return {
      port: this.#connectionOf(socket).bound,
      header: header === undefined ? undefined : checkKeyspaceName(header),
      login: login === undefined ? undefined : checkKeyspaceName(login),
      host: keyspaceOfHost(hostOf(headers)),
      granted,
    };
  }

  #select(credential: Credential, names: Names): Selection {
    const { host, granted } = names;
    const selection = select(names);
    const { keyspace, isImplicit } = selection;
    if (!isImplicit || granted?.includes(keyspace) !== true) return selection;
    const pin = this.#pins.get(credential);
    if (pin === undefined || pin.host !== host) this.#pins.set(credential, { host, keyspace });
    else if (pin.keyspace !== keyspace) throw invalid(MOVED);
    return selection;
  }

  #callOf(
    { socket, headers, credential }: IncomingRequest,
    names: Names,
    { keyspace, isImplicit, rival }: Selection,
  ): OpenedCall {
    const { scheme, address, tenants, checkToken, rejectExposed } = this.#connectionOf(socket);
    const host = hostOf(headers);
    const { port, header } = names;
    const isAddressed =
      header === undefined && selectsKeyspace(keyspace, { port, host: names.host });
    const token = tokenIn(authorizationOf(headers));
    const { logins } = this.#options.auth;
    const ofToken =
      tenants || token === undefined ? undefined : tokenIdentity(token, keyspace, logins);
    return {
      keyspace,
      rival,
      origin: `${scheme}://${host !== undefined && AUTHORITY.test(host) ? host : address}`,
      // If the credentials select the keyspace, they act as the header: other nodes get them too.
      keyspaceHeader: isAddressed ? undefined : keyspace,
      requiresLeader: requiresLeader(headers),
      authorize: () => authorizeKeyspace(credential, keyspace),
      authorizeRival: isImplicit && rival ? () => authorizeKeyspace(credential, rival) : undefined,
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
      const certificate = access.isEnabled ? socket.getPeerX509Certificate?.() : undefined;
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

export function requiresLeader(headers: Headers): boolean {
  return (headers['hasleader'] ?? headers['grpc-metadata-hasleader']) === 'true';
}

function select(names: Names): Selection {
  const selection = selectKeyspace(names);
  if (typeof selection === 'string') throw invalid(selection);
  return selection;
}

function ifValid(attempt: () => Selection): Selection | undefined {
  try {
    return attempt();
  } catch (error) {
    if (error instanceof MatrixError) return undefined;
    throw error;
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
 * Rejects an API token on an unencrypted connection, and any call to a node that is locked out.
 * These are the only checks of a public method.
 * The text is not `invalid auth token`, after which the Go client would authenticate endlessly.
 */
export function rejectExposed(credential: Credential): void {
  credential.rejectIfLockedOut(AUTHENTICATE);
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
