// Generated from proto/grpc/health/v1/health.proto by `npm run gen`: do not edit.

import {
  type MessageCodec,
  type UnknownEnum,
  messageCodec,
} from '../../../../protobuf/message-codec.ts';
import type { MessageReader } from '../../../../protobuf/message-reader.ts';
import type { MessageWriter } from '../../../../protobuf/message-writer.ts';
import type { ProtoFile, Service } from '../../../../protobuf/service.ts';

export const HealthCheckResponse_ServingStatus = {
  UNKNOWN: 0,
  SERVING: 1,
  NOT_SERVING: 2,
  SERVICE_UNKNOWN: 3,
} as const;
export type HealthCheckResponse_ServingStatus =
  | (typeof HealthCheckResponse_ServingStatus)[keyof typeof HealthCheckResponse_ServingStatus]
  | UnknownEnum;

export interface HealthCheckRequest {
  service: string;
}

export interface HealthCheckRequestInit {
  readonly service?: string | undefined;
}

export const HealthCheckRequest: MessageCodec<HealthCheckRequestInit, HealthCheckRequest> =
  messageCodec('grpc.health.v1.HealthCheckRequest', {
    write: writeHealthCheckRequest,
    read: readHealthCheckRequest,
  });

export function writeHealthCheckRequest(
  writer: MessageWriter,
  message: HealthCheckRequestInit,
): void {
  writer.string(1, message.service);
}

export function readHealthCheckRequest(
  reader: MessageReader,
  end: number,
  message: HealthCheckRequest = { service: '' },
): HealthCheckRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.service = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface HealthCheckResponse {
  status: HealthCheckResponse_ServingStatus;
}

export interface HealthCheckResponseInit {
  readonly status?: HealthCheckResponse_ServingStatus | undefined;
}

export const HealthCheckResponse: MessageCodec<HealthCheckResponseInit, HealthCheckResponse> =
  messageCodec('grpc.health.v1.HealthCheckResponse', {
    write: writeHealthCheckResponse,
    read: readHealthCheckResponse,
  });

export function writeHealthCheckResponse(
  writer: MessageWriter,
  message: HealthCheckResponseInit,
): void {
  writer.uint32(1, message.status);
}

export function readHealthCheckResponse(
  reader: MessageReader,
  end: number,
  message: HealthCheckResponse = { status: 0 },
): HealthCheckResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.status = reader.uint32() as HealthCheckResponse_ServingStatus;
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface HealthListRequest {}

export interface HealthListRequestInit {}

export const HealthListRequest: MessageCodec<HealthListRequestInit, HealthListRequest> =
  messageCodec('grpc.health.v1.HealthListRequest', {
    write: writeHealthListRequest,
    read: readHealthListRequest,
  });

export function writeHealthListRequest(): void {}

export function readHealthListRequest(
  reader: MessageReader,
  end: number,
  message: HealthListRequest = {},
): HealthListRequest {
  while (reader.isBefore(end)) {
    reader.field();
    reader.skip();
  }
  return message;
}

export interface HealthListResponse {
  statuses: ServiceStatus[];
}

export interface HealthListResponseInit {
  readonly statuses?: readonly ServiceStatusInit[] | undefined;
}

export const HealthListResponse: MessageCodec<HealthListResponseInit, HealthListResponse> =
  messageCodec('grpc.health.v1.HealthListResponse', {
    write: writeHealthListResponse,
    read: readHealthListResponse,
  });

export function writeHealthListResponse(
  writer: MessageWriter,
  message: HealthListResponseInit,
): void {
  writer.messages(1, message.statuses, writeServiceStatus);
}

export function readHealthListResponse(
  reader: MessageReader,
  end: number,
  message: HealthListResponse = { statuses: [] },
): HealthListResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.statuses.push(readServiceStatus(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** An entry of `statuses`, for the generated code. */
export interface ServiceStatus {
  key: string;
  value: HealthCheckResponse | undefined;
}

export interface ServiceStatusInit {
  readonly key?: string | undefined;
  readonly value?: HealthCheckResponseInit | undefined;
}

export const ServiceStatus: MessageCodec<ServiceStatusInit, ServiceStatus> = messageCodec(
  'grpc.health.v1.ServiceStatus',
  { write: writeServiceStatus, read: readServiceStatus },
);

export function writeServiceStatus(writer: MessageWriter, message: ServiceStatusInit): void {
  writer.message(2, message.value, writeHealthCheckResponse);
  writer.string(1, message.key);
}

export function readServiceStatus(
  reader: MessageReader,
  end: number,
  message: ServiceStatus = { key: '', value: undefined },
): ServiceStatus {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.key = reader.string();
        break;
      case 2:
        message.value = readHealthCheckResponse(reader, reader.end(), message.value);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export const HEALTH_PROTO: ProtoFile = {
  descriptor:
    'ChtncnBjL2hlYWx0aC92MS9oZWFsdGgucHJvdG8SDmdycGMuaGVhbHRoLnYxIi4KEkhlYWx0aENoZWNrUmVxdWVzdBIYCgdzZXJ2aWNlGAEgASgJUgdzZXJ2aWNlIrEBChNIZWFsdGhDaGVja1Jlc3BvbnNlEkkKBnN0YXR1cxgBIAEoDjIxLmdycGMuaGVhbHRoLnYxLkhlYWx0aENoZWNrUmVzcG9uc2UuU2VydmluZ1N0YXR1c1IGc3RhdHVzIk8KDVNlcnZpbmdTdGF0dXMSCwoHVU5LTk9XThAAEgsKB1NFUlZJTkcQARIPCgtOT1RfU0VSVklORxACEhMKD1NFUlZJQ0VfVU5LTk9XThADIhMKEUhlYWx0aExpc3RSZXF1ZXN0IsQBChJIZWFsdGhMaXN0UmVzcG9uc2USTAoIc3RhdHVzZXMYASADKAsyMC5ncnBjLmhlYWx0aC52MS5IZWFsdGhMaXN0UmVzcG9uc2UuU3RhdHVzZXNFbnRyeVIIc3RhdHVzZXMaYAoNU3RhdHVzZXNFbnRyeRIQCgNrZXkYASABKAlSA2tleRI5CgV2YWx1ZRgCIAEoCzIjLmdycGMuaGVhbHRoLnYxLkhlYWx0aENoZWNrUmVzcG9uc2VSBXZhbHVlOgI4ASJcCg1TZXJ2aWNlU3RhdHVzEhAKA2tleRgBIAEoCVIDa2V5EjkKBXZhbHVlGAIgASgLMiMuZ3JwYy5oZWFsdGgudjEuSGVhbHRoQ2hlY2tSZXNwb25zZVIFdmFsdWUy/QEKBkhlYWx0aBJQCgVDaGVjaxIiLmdycGMuaGVhbHRoLnYxLkhlYWx0aENoZWNrUmVxdWVzdBojLmdycGMuaGVhbHRoLnYxLkhlYWx0aENoZWNrUmVzcG9uc2USUgoFV2F0Y2gSIi5ncnBjLmhlYWx0aC52MS5IZWFsdGhDaGVja1JlcXVlc3QaIy5ncnBjLmhlYWx0aC52MS5IZWFsdGhDaGVja1Jlc3BvbnNlMAESTQoETGlzdBIhLmdycGMuaGVhbHRoLnYxLkhlYWx0aExpc3RSZXF1ZXN0GiIuZ3JwYy5oZWFsdGgudjEuSGVhbHRoTGlzdFJlc3BvbnNlYgZwcm90bzM=',
  imports: [],
};

export const Health = {
  typeName: 'grpc.health.v1.Health',
  file: HEALTH_PROTO,
  methods: {
    check: {
      name: 'Check',
      request: HealthCheckRequest,
      response: HealthCheckResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    watch: {
      name: 'Watch',
      request: HealthCheckRequest,
      response: HealthCheckResponse,
      isRequestStream: false,
      isResponseStream: true,
    },
    list: {
      name: 'List',
      request: HealthListRequest,
      response: HealthListResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
  },
} as const satisfies Service;
