// Authorizes a gRPC call from its headers and its connection, before any message is read.

import type { Http2Session } from 'node:http2';
import type { ServerListener } from '@grpc/grpc-js';
import type { AccessControl, ClientConnection } from '../../../lib/auth/access-control.ts';
import type { Credential } from '../../../lib/auth/credential.ts';
import type { Requirement } from '../../../lib/auth/policy.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { toServiceError } from '../../../lib/wire/grpc/grpc.ts';
import type { NewCall } from '../../../lib/wire/grpc/grpc-host.ts';
import { filterRequestBytes } from '../../../lib/wire/grpc/server-internals.ts';

export interface CallRule {
  readonly requirement: Requirement;
  /** Sets up an authorized call, like a `CallGuard`. */
  admit(credential: Credential): ServerListener | undefined;
  onDenied?(error: MatrixError): void;
}

/** The handler starts, and messages are read, only if the metadata is passed on. */
const NEVER_STARTS: ServerListener = { onReceiveMetadata: () => {} };

export class CallAuthorizer {
  readonly #access: AccessControl;
  readonly #connections = new WeakMap<Http2Session, ClientConnection>();

  constructor(access: AccessControl) {
    this.#access = access;
  }

  guard(call: NewCall, rule: CallRule): ServerListener | undefined {
    const { stream, headers } = call;
    const connection = this.#connectionOf(stream.session);
    if (connection === undefined) return NEVER_STARTS;
    const credential = connection.credentialOf(headers.authorization);
    const decide = (): ServerListener | undefined => {
      const error = denialOf(call, { credential, requirement: rule.requirement });
      if (error === undefined) return rule.admit(credential);
      rule.onDenied?.(error);
      // Only a new connection can present the certificate that the client may have renewed.
      if (headers.authorization === undefined && connection.certificateState() !== 'current') {
        stream.session?.close();
      }
      return discardRequest(call);
    };
    return whenVerified(call, { credential, decide });
  }

  /** A destroyed stream has no session, and a destroyed session has no socket. */
  #connectionOf(session: Http2Session | undefined): ClientConnection | undefined {
    if (session === undefined || session.destroyed) return undefined;
    let connection = this.#connections.get(session);
    if (connection === undefined) {
      connection = this.#access.connect(session.socket);
      this.#connections.set(session, connection);
    }
    return connection;
  }
}

/** Calls `decide` as soon as the credential can be checked, unless the call has ended by then. */
export function whenVerified(
  { stream, markAuthorized }: NewCall,
  { credential, decide }: { readonly credential: Credential; decide(): ServerListener | undefined },
): ServerListener | undefined {
  const open = (): ServerListener | undefined => {
    if (credential.hasPermissions) markAuthorized();
    return decide();
  };
  const { verification } = credential;
  if (verification === undefined) return open();
  return listenAfter(verification, () =>
    stream.closed || stream.destroyed || stream.writableEnded ? NEVER_STARTS : open(),
  );
}

/** The result of a guard that has ended its call. */
export function discardRequest({ stream }: NewCall): ServerListener {
  filterRequestBytes(stream, () => {});
  stream.resume();
  return NEVER_STARTS;
}

/** Ends the call with the denial, if there is one, and returns it. */
export function denialOf(
  { call, path }: NewCall,
  { credential, requirement }: { readonly credential: Credential } & Pick<CallRule, 'requirement'>,
): MatrixError | undefined {
  try {
    credential.authorize(requirement, path);
    return undefined;
  } catch (error) {
    if (!(error instanceof MatrixError)) throw error;
    call.sendStatus(toServiceError(error));
    return error;
  }
}

/** Delays the start of a call, and then passes its events to the listener that `open` returns. */
function listenAfter(ready: Promise<void>, open: () => ServerListener | undefined): ServerListener {
  let listener: ServerListener | undefined;
  return {
    onReceiveMetadata: (metadata, next) => {
      void ready.then(() => {
        listener = open();
        if (listener?.onReceiveMetadata === undefined) next(metadata);
        else listener.onReceiveMetadata(metadata, next);
      });
    },
    onReceiveMessage: (message, next) => {
      if (listener?.onReceiveMessage === undefined) next(message);
      else listener.onReceiveMessage(message, next);
    },
    onReceiveHalfClose: (next) => {
      if (listener?.onReceiveHalfClose === undefined) next();
      else listener.onReceiveHalfClose(next);
    },
    onCancel: () => listener?.onCancel?.(),
  };
}
