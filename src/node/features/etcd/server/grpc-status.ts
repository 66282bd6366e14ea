// Converts the errors of etcd calls into gRPC statuses.

import type { Status } from '../../../../lib/grpc-server/status.ts';
import type { MatrixError } from '../../../../lib/kernel/errors.ts';
import { type FailureOptions, toFailure } from '../../../server/failure.ts';
import type { Failure } from '../../../server/grpc/admitted-call.ts';
import { CODE, EtcdError, toEtcdError } from '../etcd-error.ts';
import { requestCodeOf } from './request-meters.ts';

export function statusOf(error: EtcdError | MatrixError): Status {
  const { code, message } = toEtcdError(error);
  return { code, details: message };
}

/** Like `toFailure`, but keeps an error of etcd's API. */
export function toEtcdFailure(error: unknown, options: FailureOptions): EtcdError | MatrixError {
  return error instanceof EtcdError ? error : toFailure(error, options);
}

/**
 * Like `etcdFailureOf`, for a watch, a keep-alive stream, and the login that precedes each stream.
 * etcd's Go client closes its watches after any code but UNAVAILABLE, after `no leader`, and after
 * a login that fails with any of etcd's exact texts. A transient failure therefore gets another.
 */
export function retriedFailureOf(
  error: unknown,
  options: FailureOptions & { readonly requiresLeader: boolean },
): Failure {
  const failure = toEtcdFailure(error, options);
  const code = requestCodeOf(failure);
  const { failure: reason, message } = toEtcdError(failure);
  // The node may also have failed at once, for example because it is shutting down.
  const isLeaderless = reason === 'noLeader' && code === 'TIMEOUT';
  const isFinal = failure instanceof EtcdError || (options.requiresLeader && isLeaderless);
  const isTransient = reason === 'noLeader' || reason === 'timeout' || reason === 'tooManyRequests';
  if (isFinal || !isTransient) return { status: statusOf(failure), code };
  return { status: { code: CODE.unavailable, details: `${message}: try again` }, code };
}

export function etcdFailureOf(error: unknown, options: FailureOptions): Failure {
  const failure = toEtcdFailure(error, options);
  return { status: statusOf(failure), code: requestCodeOf(failure) };
}
