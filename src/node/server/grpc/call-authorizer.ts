// Authorizes a gRPC call from its headers and its connection, before any message is read.

import type { AccessControl } from '../../../lib/auth/access-control.ts';
import type { Credential } from '../../../lib/auth/credential.ts';
import type { Requirement } from '../../../lib/auth/policy.ts';
import type { Call } from '../../../lib/grpc-server/call.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { toCallStatus } from '../../../lib/wire/grpc/call-messages.ts';

export interface CallRule {
  readonly access: AccessControl;
  readonly requirement: Requirement;
  serve(call: Call, credential: Credential): void;
  onDenied?(error: MatrixError): void;
}

export function authorizeCall(call: Call, rule: CallRule): void {
  const authorization = call.headers['authorization'];
  const connection = rule.access.connectionOf(call.connection.socket);
  const credential = connection.credentialOf(authorization);
  whenVerified(call, credential, () => {
    try {
      credential.authorize(rule.requirement, call.path);
    } catch (error) {
      if (!(error instanceof MatrixError)) throw error;
      call.end(toCallStatus(error));
      rule.onDenied?.(error);
      if (connection.certificateState(authorization) !== 'current') call.connection.goAway();
      return;
    }
    rule.serve(call, credential);
  });
}

/** Proceeds as soon as the credential can be checked, unless the call has ended by then. */
export function whenVerified(call: Call, credential: Credential, proceed: () => void): void {
  const { verification } = credential;
  if (verification !== undefined) {
    void verification.then(() => call.isOpen && whenVerified(call, credential, proceed));
    return;
  }
  if (credential.hasPermissions) call.markAuthorized();
  proceed();
}
