// Converts the errors of etcd calls into gRPC statuses.

import type { MatrixError } from '../../../../lib/kernel/errors.ts';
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
