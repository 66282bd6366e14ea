// Adapts the generated services in src/lib/wire/gen to grpc-js. Each service is defined once, in
// proto/, and both its server and its client derive from that definition.

import type { MethodDefinition, ServiceDefinition, ServiceError } from '@grpc/grpc-js';
import { Metadata } from '@grpc/grpc-js';
import { view } from '../../kernel/bytes.ts';
import { MatrixError } from '../../kernel/errors.ts';
import type { Method, Service } from '../protobuf/service.ts';
import { ERROR_TRAILER, fromStatus, toStatus } from '../protobuf/status.ts';

/**
 * The definition for `server.addService`. If a request cannot be decoded, grpc-js fails the call
 * with INTERNAL before a handler sees it.
 */
export function toServiceDefinition(service: Service): ServiceDefinition {
  const methods = Object.entries(service.methods);
  return Object.fromEntries(
    methods.map(([name, method]) => [name, toMethodDefinition(service, method)]),
  );
}

/**
 * Like `toServiceDefinition`, but handlers receive the encoded request as a Buffer. A handler that
 * decodes it can report a precise error to the client.
 */
export function toServiceOfBytes(service: Service): ServiceDefinition {
  const methods = Object.entries(toServiceDefinition(service));
  return Object.fromEntries(
    methods.map(([name, method]) => [
      name,
      { ...method, requestDeserialize: (bytes: Buffer) => bytes },
    ]),
  );
}

/** The definition of a single method, for a client. */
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

/** The error that a handler passes to grpc-js to fail a call. */
export function toServiceError(error: MatrixError): ServiceError {
  const { code, details, trailer } = toStatus(error);
  const metadata = new Metadata();
  if (trailer !== undefined) metadata.set(ERROR_TRAILER, Buffer.from(trailer));
  return Object.assign(new Error(details), { code, details, metadata });
}

/**
 * Converts the error of a failed call, whether it came from the peer, a proxy or grpc-js itself.
 */
export function fromServiceError(error: Error & Partial<ServiceError>): MatrixError {
  if (error.code === undefined) return MatrixError.from(error);
  const value = error.metadata?.get(ERROR_TRAILER)[0];
  const trailer = value instanceof Buffer ? value : undefined;
  return fromStatus({ code: error.code, details: error.details ?? error.message, trailer });
}
