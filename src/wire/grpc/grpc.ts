// Joins the services of src/wire/gen to grpc-js: a service is described once, in proto/, and both a
// server and a client come from that description.

import type {
  MethodDefinition,
  ServiceClientConstructor,
  ServiceDefinition,
  ServiceError,
} from '@grpc/grpc-js';
import { Metadata, makeClientConstructor } from '@grpc/grpc-js';
import { view } from '../../kernel/bytes.ts';
import { MatrixError } from '../../kernel/errors.ts';
import type { Method, Service } from '../protobuf/service.ts';
import { ERROR_TRAILER, fromStatus, toStatus } from '../protobuf/status.ts';

/**
 * The service as grpc-js wants it, for `server.addService`. A request that is no such message fails
 * the call before a handler sees it, with INTERNAL: gRPC has no other word for it.
 */
export function toServiceDefinition(service: Service): ServiceDefinition {
  const methods = Object.entries(service.methods);
  return Object.fromEntries(
    methods.map(([name, method]) => [name, toMethodDefinition(service, method)]),
  );
}

/**
 * The same for handlers that are given the bytes of a request, as a Buffer. Who reads them himself
 * can tell a client what is wrong with them.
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

/** One method alone, for who calls it. */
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

/**
 * A client class for the service; `new` it with an address and credentials. Closing is the owner's
 * duty.
 */
export function toClientConstructor(service: Service): ServiceClientConstructor {
  return makeClientConstructor(toServiceDefinition(service), service.typeName);
}

/** What a handler hands to grpc-js in order to fail a call. */
export function toServiceError(error: MatrixError): ServiceError {
  const { code, details, trailer } = toStatus(error);
  const metadata = new Metadata();
  if (trailer !== undefined) metadata.set(ERROR_TRAILER, Buffer.from(trailer));
  return Object.assign(new Error(details), { code, details, metadata });
}

/**
 * What a failed call means to its caller, whoever failed it: the peer, a proxy or grpc-js itself.
 */
export function fromServiceError(error: Error & Partial<ServiceError>): MatrixError {
  if (error.code === undefined) return MatrixError.from(error);
  const value = error.metadata?.get(ERROR_TRAILER)[0];
  const trailer = value instanceof Buffer ? value : undefined;
  return fromStatus({ code: error.code, details: error.details ?? error.message, trailer });
}
