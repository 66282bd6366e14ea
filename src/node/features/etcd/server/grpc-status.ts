// Converts the errors of etcd calls into gRPC statuses and into the codes of the request metrics.

import { type ErrorCode, MatrixError } from '../../../../lib/kernel/errors.ts';
import type { Status } from '../../../../lib/wire/protobuf/status.ts';
import { CODE, type EtcdError, toEtcdError } from '../etcd-error.ts';

export const OK: Status = { code: 0, details: '' };
/** The status that grpc-js uses. */
export const NO_REQUEST: Status = {
  code: CODE.unimplemented,
  details: 'Received no request message',
};

export function statusOf(error: EtcdError | MatrixError): Status {
  const { code, message } = toEtcdError(error);
  return { code, details: message };
}

export function requestCodeOf(error: EtcdError | MatrixError): ErrorCode {
  if (error instanceof MatrixError) return error.code;
  if (error.failure === 'noSpace') return 'DISK_FULL';
  if (error.failure === 'tooManyRequests') return 'OVERLOADED';
  switch (error.code) {
    case CODE.notFound:
      return 'NOT_FOUND';
    case CODE.resourceExhausted:
      return 'TOO_LARGE';
    case CODE.failedPrecondition:
      return 'PRECONDITION_FAILED';
    case CODE.unavailable:
      return 'UNAVAILABLE';
    default:
      return 'INVALID_ARGUMENT';
  }
}
