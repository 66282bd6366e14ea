// Authorizes a gRPC call from its headers and its connection, before any message is read.

import type { ServerListener } from '@grpc/grpc-js';
import type { AccessControl } from '../../../lib/auth/access-control.ts';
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

  constructor(access: AccessControl) {
    this.#access = access;
  }

  guard(call: NewCall, rule: CallRule): ServerListener | undefined {
    const { stream, headers } = call;
    const { session } = stream;
    // A destroyed stream has no session, and a destroyed session has no socket.
    if (session === undefined || session.destroyed) return NEVER_STARTS;
    const connection = this.#access.connectionOf(session.socket);
    const credential = connection.credentialOf(headers.authorization);
    const decide = (): ServerListener | undefined => {
      const error = denialOf(call, { credential, requirement: rule.requirement });
      if (error === undefined) return rule.admit(credential);
      rule.onDenied?.(error);
      if (connection.certificateState(headers.authorization) !== 'current') stream.session?.close();
      return discardRequest(call);
    };
    return whenVerified(call, { credential, decide });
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
