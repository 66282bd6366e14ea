// Converts the errors of etcd calls into gRPC statuses.

import type { Status } from '../../../../lib/grpc-server/status.ts';
import type { MatrixError } from '../../../../lib/kernel/errors.ts';
import { type FailureOptions, toFailure } from '../../../server/failure.ts';
import type { Failure } from '../../../server/grpc/admitted-call.ts';
import { EtcdError, toEtcdError } from '../etcd-error.ts';
import { requestCodeOf } from './request-meters.ts';

export function statusOf(error: EtcdError | MatrixError): Status {
  const { code, message } = toEtcdError(error);
  return { code, details: message };
}

/** Like `toFailure`, but keeps an error of etcd's API. */
export function toEtcdFailure(error: unknown, options: FailureOptions): EtcdError | MatrixError {
  return error instanceof EtcdError ? error : toFailure(error, options);
}

export function etcdFailureOf(error: unknown, options: FailureOptions): Failure {
  const failure = toEtcdFailure(error, options);
  return { status: statusOf(failure), code: requestCodeOf(failure) };
}
