// What all parts that serve an authorized gRPC call need to know about it.

import type { Call } from '../../../lib/grpc-server/call.ts';
import { type Status, StatusError } from '../../../lib/grpc-server/status.ts';
import type { ErrorCode } from '../../../lib/kernel/errors.ts';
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
