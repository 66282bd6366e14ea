// Builds an `EtcdCall` from the headers and the socket of a request, for gRPC and for JSON.

import type {
  AccessControl,
  CertificateState,
  ClientConnection,
} from '../../../../lib/auth/access-control.ts';
import type { ClientSocket } from '../../../../lib/auth/caller.ts';
import type { Credential } from '../../../../lib/auth/credential.ts';
import { authorizeKeyspace } from '../../../../lib/auth/keyspace-access.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import { type Headers, headerOf } from '../../../server/routes/route.ts';
import type { EtcdCall } from '../etcd-call.ts';
import { CODE, EtcdError } from '../etcd-error.ts';
import {
  KEYSPACE_HEADER,
  keyspaceOfHost,
  STRICT_HEADER,
  selectKeyspace,
} from '../select-keyspace.ts';

export interface CallOpenerOptions {
  readonly access: AccessControl;
  /** The ports of `--etcd-listen`, with the keyspaces to which they are bound. */
  readonly boundKeyspaces?: ReadonlyMap<number, string | undefined> | undefined;
}

export interface EtcdSocket extends ClientSocket {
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
  readonly scheme: string;
  readonly address: string;
  readonly bound: string | undefined;
  readonly checkToken: EtcdCall['checkToken'];
  readonly rejectExposed: (token: string) => void;
}

const AUTHENTICATE = 'etcd Authenticate';
/** `MemberList` returns it in a URL. */
const AUTHORITY = /^(?:[\w.-]{1,253}|\[[\da-f:.]{2,45}\])(?::\d{1,5})?$/i;

export class CallOpener {
  readonly #options: CallOpenerOptions;
  readonly #connections = new WeakMap<EtcdSocket, Connection>();
  readonly #opened = new WeakMap<Headers, { credential: Credential; opened: OpenedCall }>();

  constructor(options: CallOpenerOptions) {
    this.#options = options;
  }

  credentialOf(socket: EtcdSocket, headers: Headers): Credential {
    return this.#connectionOf(socket).client.credentialOf(authorizationOf(headers));
  }

  certificateStateOf(socket: EtcdSocket, headers: Headers): CertificateState {
    return this.#connectionOf(socket).client.certificateState(authorizationOf(headers));
  }

  /** Undefined without an accepted certificate. */
  outdatedAtOf(socket: EtcdSocket): number | undefined {
    return this.#connectionOf(socket).client.outdatedAt;
  }

  /** Throws INVALID_ARGUMENT for an invalid name. */
  keyspaceOf(socket: EtcdSocket, headers: Headers): string {
    const { bound } = this.#connectionOf(socket);
    const [header, strict] = [headerOf(headers, KEYSPACE_HEADER), headerOf(headers, STRICT_HEADER)];
    return selectKeyspace({ bound, header, strict, host: hostOf(headers) });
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

  /** It does not authorize the call. Throws INVALID_ARGUMENT for an invalid keyspace name. */
  open({ socket, headers, credential }: IncomingRequest): OpenedCall {
    const { scheme, address, checkToken, rejectExposed } = this.#connectionOf(socket);
    const host = hostOf(headers);
    const keyspace = this.keyspaceOf(socket, headers);
    const hasLeader = headers['hasleader'] ?? headers['grpc-metadata-hasleader'];
    return {
      keyspace,
      origin: `${scheme}://${host !== undefined && AUTHORITY.test(host) ? host : address}`,
      keyspaceHeader: headerOf(headers, KEYSPACE_HEADER),
      requiresLeader: hasLeader === 'true',
      authorize: () => authorizeKeyspace(credential, keyspace),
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
      connection = {
        client,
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

function hostOf(headers: Headers): string | undefined {
  return headerOf(headers, ':authority') ?? headerOf(headers, 'host');
}

/** The request's token as an `authorization` header. etcd's clients send it without `Bearer`. */
function authorizationOf(headers: Headers): string | undefined {
  const token = headerOf(headers, 'token') || headerOf(headers, 'authorization');
  if (token === undefined || token === '') return undefined;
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
