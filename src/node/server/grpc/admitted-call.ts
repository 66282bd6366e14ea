// Authorizes a gRPC call from its headers and its connection, before any message is read, and
// describes the admitted call to the parts that serve it.

import type { AccessControl } from '../../../lib/auth/access-control.ts';
import type { Credential } from '../../../lib/auth/credential.ts';
import type { Requirement } from '../../../lib/auth/policy.ts';
import type { Call } from '../../../lib/grpc-server/call.ts';
import { type Status, StatusError } from '../../../lib/grpc-server/status.ts';
import { type ErrorCode, MatrixError } from '../../../lib/kernel/errors.ts';
import { toCallStatus } from '../../../lib/wire/grpc/call-messages.ts';
import type { Account } from '../admission.ts';
import type { Meter } from '../request-metrics.ts';
import type { MessageLimit } from './message-limit.ts';

export interface Failure {
  readonly status: Status;
  /** For the request metrics. */
  readonly code: ErrorCode;
}

export interface AdmittedCall {
  readonly call: Call;
  readonly account: Account;
  readonly limit: MessageLimit;
  readonly meter: Meter;
  /** Converts any thrown value to the status that the call's API uses for it. */
  explain(error: unknown): Failure;
}

/** A violation of the protocol is the client's fault, whatever its status. */
export function failureOf(error: unknown, { explain }: AdmittedCall): Failure {
  if (error instanceof StatusError) return { status: error.status, code: 'INVALID_ARGUMENT' };
  return explain(error);
}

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
