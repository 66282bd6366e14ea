// The errors of the JSON gateway, with the bodies and the HTTP statuses of grpc-gateway.

import { CODE, type EtcdError } from '../etcd-error.ts';

export interface JsonError {
  readonly status: number;
  readonly body: string;
}

/** Any other gRPC code maps to 500. */
const HTTP_STATUS: Readonly<Record<number, number>> = {
  [CODE.cancelled]: 499,
  [CODE.invalidArgument]: 400,
  [CODE.notFound]: 404,
  [CODE.permissionDenied]: 403,
  [CODE.resourceExhausted]: 429,
  [CODE.failedPrecondition]: 400,
  [CODE.outOfRange]: 400,
  [CODE.unimplemented]: 501,
  [CODE.unavailable]: 503,
  [CODE.unauthenticated]: 401,
};

/** In a stream, an error is the last line. */
export function toJsonError({ code, message }: EtcdError, isStream: boolean): JsonError {
  const json = JSON.stringify({ code, message });
  return { status: HTTP_STATUS[code] ?? 500, body: isStream ? `{"error":${json}}\n` : json };
}
