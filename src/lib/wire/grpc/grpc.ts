// Adapts the generated services in src/lib/wire/gen to the client of grpc-js.

import type { MethodDefinition, ServiceError } from '@grpc/grpc-js';
import { view } from '../../kernel/bytes.ts';
import { MatrixError } from '../../kernel/errors.ts';
import type { Method, Service } from '../protobuf/service.ts';
import { ERROR_TRAILER, fromStatus } from '../protobuf/status.ts';

export function toMethodDefinition<Request, Response>(
  { typeName }: Pick<Service, 'typeName'>,
  { name, request, response, isRequestStream, isResponseStream }: Method<Request, Response>,
): MethodDefinition<Request, Response> {
  return {
    path: `/${typeName}/${name}`,
    requestStream: isRequestStream,
    responseStream: isResponseStream,
    requestSerialize: (message) => view(request.encode(message)),
    requestDeserialize: (bytes) => request.decode(bytes),
    responseSerialize: (message) => view(response.encode(message)),
    responseDeserialize: (bytes) => response.decode(bytes),
  };
}

/** Converts the error of a failed call, whether from the peer, a proxy or grpc-js itself. */
export function fromServiceError(error: Error & Partial<ServiceError>): MatrixError {
  if (error.code === undefined) return MatrixError.from(error);
  const value = error.metadata?.get(ERROR_TRAILER)[0];
  const trailer = value instanceof Buffer ? value : undefined;
  return fromStatus({ code: error.code, details: error.details ?? error.message, trailer });
}
