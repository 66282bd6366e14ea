// Generated from proto/grpc/reflection/v1/reflection.proto by `npm run gen`: do not edit.

import { type MessageCodec, messageCodec } from '../../../../protobuf/message-codec.ts';
import type { MessageReader } from '../../../../protobuf/message-reader.ts';
import type { MessageWriter } from '../../../../protobuf/message-writer.ts';
import type { ProtoFile, Service } from '../../../../protobuf/service.ts';

export interface ServerReflectionRequest {
  host: string;
  messageRequest:
    | { case: 'fileByFilename'; value: string }
    | { case: 'fileContainingSymbol'; value: string }
    | { case: 'fileContainingExtension'; value: ExtensionRequest }
    | { case: 'allExtensionNumbersOfType'; value: string }
    | { case: 'listServices'; value: string }
    | { case: undefined; value?: undefined };
}

export interface ServerReflectionRequestInit {
  readonly host?: string | undefined;
  readonly messageRequest?:
    | { readonly case: 'fileByFilename'; readonly value: string }
    | { readonly case: 'fileContainingSymbol'; readonly value: string }
    | { readonly case: 'fileContainingExtension'; readonly value: ExtensionRequestInit }
    | { readonly case: 'allExtensionNumbersOfType'; readonly value: string }
    | { readonly case: 'listServices'; readonly value: string }
    | { readonly case: undefined; readonly value?: undefined }
    | undefined;
}

export const ServerReflectionRequest: MessageCodec<
  ServerReflectionRequestInit,
  ServerReflectionRequest
> = messageCodec('grpc.reflection.v1.ServerReflectionRequest', {
  write: writeServerReflectionRequest,
  read: readServerReflectionRequest,
});

export function writeServerReflectionRequest(
  writer: MessageWriter,
  message: ServerReflectionRequestInit,
): void {
  switch (message.messageRequest?.case) {
    case 'fileByFilename':
      writer.presentString(3, message.messageRequest.value);
      break;
    case 'fileContainingSymbol':
      writer.presentString(4, message.messageRequest.value);
      break;
    case 'fileContainingExtension':
      writer.message(5, message.messageRequest.value, writeExtensionRequest);
      break;
    case 'allExtensionNumbersOfType':
      writer.presentString(6, message.messageRequest.value);
      break;
    case 'listServices':
      writer.presentString(7, message.messageRequest.value);
      break;
  }
  writer.string(1, message.host);
}

export function readServerReflectionRequest(
  reader: MessageReader,
  end: number,
  message: ServerReflectionRequest = { host: '', messageRequest: { case: undefined } },
): ServerReflectionRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.host = reader.string();
        break;
      case 3:
        message.messageRequest = { case: 'fileByFilename', value: reader.string() };
        break;
      case 4:
        message.messageRequest = { case: 'fileContainingSymbol', value: reader.string() };
        break;
      case 5:
        message.messageRequest = {
          case: 'fileContainingExtension',
          value: readExtensionRequest(
            reader,
            reader.end(),
            message.messageRequest.case === 'fileContainingExtension'
              ? message.messageRequest.value
              : undefined,
          ),
        };
        break;
      case 6:
        message.messageRequest = { case: 'allExtensionNumbersOfType', value: reader.string() };
        break;
      case 7:
        message.messageRequest = { case: 'listServices', value: reader.string() };
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ExtensionRequest {
  containingType: string;
  extensionNumber: number;
}

export interface ExtensionRequestInit {
  readonly containingType?: string | undefined;
  readonly extensionNumber?: number | undefined;
}

export const ExtensionRequest: MessageCodec<ExtensionRequestInit, ExtensionRequest> = messageCodec(
  'grpc.reflection.v1.ExtensionRequest',
  { write: writeExtensionRequest, read: readExtensionRequest },
);

export function writeExtensionRequest(writer: MessageWriter, message: ExtensionRequestInit): void {
  writer.uint32(2, message.extensionNumber);
  writer.string(1, message.containingType);
}

export function readExtensionRequest(
  reader: MessageReader,
  end: number,
  message: ExtensionRequest = { containingType: '', extensionNumber: 0 },
): ExtensionRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.containingType = reader.string();
        break;
      case 2:
        message.extensionNumber = reader.uint32();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ServerReflectionResponse {
  validHost: string;
  originalRequest: ServerReflectionRequest | undefined;
  messageResponse:
    | { case: 'fileDescriptorResponse'; value: FileDescriptorResponse }
    | { case: 'listServicesResponse'; value: ListServiceResponse }
    | { case: 'errorResponse'; value: ErrorResponse }
    | { case: undefined; value?: undefined };
}

export interface ServerReflectionResponseInit {
  readonly validHost?: string | undefined;
  readonly originalRequest?: ServerReflectionRequestInit | undefined;
  readonly messageResponse?:
    | { readonly case: 'fileDescriptorResponse'; readonly value: FileDescriptorResponseInit }
    | { readonly case: 'listServicesResponse'; readonly value: ListServiceResponseInit }
    | { readonly case: 'errorResponse'; readonly value: ErrorResponseInit }
    | { readonly case: undefined; readonly value?: undefined }
    | undefined;
}

export const ServerReflectionResponse: MessageCodec<
  ServerReflectionResponseInit,
  ServerReflectionResponse
> = messageCodec('grpc.reflection.v1.ServerReflectionResponse', {
  write: writeServerReflectionResponse,
  read: readServerReflectionResponse,
});

export function writeServerReflectionResponse(
  writer: MessageWriter,
  message: ServerReflectionResponseInit,
): void {
  switch (message.messageResponse?.case) {
    case 'fileDescriptorResponse':
      writer.message(4, message.messageResponse.value, writeFileDescriptorResponse);
      break;
    case 'listServicesResponse':
      writer.message(6, message.messageResponse.value, writeListServiceResponse);
      break;
    case 'errorResponse':
      writer.message(7, message.messageResponse.value, writeErrorResponse);
      break;
  }
  writer.message(2, message.originalRequest, writeServerReflectionRequest);
  writer.string(1, message.validHost);
}

export function readServerReflectionResponse(
  reader: MessageReader,
  end: number,
  message: ServerReflectionResponse = {
    validHost: '',
    originalRequest: undefined,
    messageResponse: { case: undefined },
  },
): ServerReflectionResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.validHost = reader.string();
        break;
      case 2:
        message.originalRequest = readServerReflectionRequest(
          reader,
          reader.end(),
          message.originalRequest,
        );
        break;
      case 4:
        message.messageResponse = {
          case: 'fileDescriptorResponse',
          value: readFileDescriptorResponse(
            reader,
            reader.end(),
            message.messageResponse.case === 'fileDescriptorResponse'
              ? message.messageResponse.value
              : undefined,
          ),
        };
        break;
      case 6:
        message.messageResponse = {
          case: 'listServicesResponse',
          value: readListServiceResponse(
            reader,
            reader.end(),
            message.messageResponse.case === 'listServicesResponse'
              ? message.messageResponse.value
              : undefined,
          ),
        };
        break;
      case 7:
        message.messageResponse = {
          case: 'errorResponse',
          value: readErrorResponse(
            reader,
            reader.end(),
            message.messageResponse.case === 'errorResponse'
              ? message.messageResponse.value
              : undefined,
          ),
        };
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface FileDescriptorResponse {
  fileDescriptorProto: Uint8Array[];
}

export interface FileDescriptorResponseInit {
  readonly fileDescriptorProto?: readonly Uint8Array[] | undefined;
}

export const FileDescriptorResponse: MessageCodec<
  FileDescriptorResponseInit,
  FileDescriptorResponse
> = messageCodec('grpc.reflection.v1.FileDescriptorResponse', {
  write: writeFileDescriptorResponse,
  read: readFileDescriptorResponse,
});

export function writeFileDescriptorResponse(
  writer: MessageWriter,
  message: FileDescriptorResponseInit,
): void {
  writer.bytesList(1, message.fileDescriptorProto);
}

export function readFileDescriptorResponse(
  reader: MessageReader,
  end: number,
  message: FileDescriptorResponse = { fileDescriptorProto: [] },
): FileDescriptorResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        reader.bytesList(message.fileDescriptorProto);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ListServiceResponse {
  service: ServiceResponse[];
}

export interface ListServiceResponseInit {
  readonly service?: readonly ServiceResponseInit[] | undefined;
}

export const ListServiceResponse: MessageCodec<ListServiceResponseInit, ListServiceResponse> =
  messageCodec('grpc.reflection.v1.ListServiceResponse', {
    write: writeListServiceResponse,
    read: readListServiceResponse,
  });

export function writeListServiceResponse(
  writer: MessageWriter,
  message: ListServiceResponseInit,
): void {
  writer.messages(1, message.service, writeServiceResponse);
}

export function readListServiceResponse(
  reader: MessageReader,
  end: number,
  message: ListServiceResponse = { service: [] },
): ListServiceResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.service.push(readServiceResponse(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ServiceResponse {
  name: string;
}

export interface ServiceResponseInit {
  readonly name?: string | undefined;
}

export const ServiceResponse: MessageCodec<ServiceResponseInit, ServiceResponse> = messageCodec(
  'grpc.reflection.v1.ServiceResponse',
  { write: writeServiceResponse, read: readServiceResponse },
);

export function writeServiceResponse(writer: MessageWriter, message: ServiceResponseInit): void {
  writer.string(1, message.name);
}

export function readServiceResponse(
  reader: MessageReader,
  end: number,
  message: ServiceResponse = { name: '' },
): ServiceResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.name = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ErrorResponse {
  errorCode: number;
  errorMessage: string;
}

export interface ErrorResponseInit {
  readonly errorCode?: number | undefined;
  readonly errorMessage?: string | undefined;
}

export const ErrorResponse: MessageCodec<ErrorResponseInit, ErrorResponse> = messageCodec(
  'grpc.reflection.v1.ErrorResponse',
  { write: writeErrorResponse, read: readErrorResponse },
);

export function writeErrorResponse(writer: MessageWriter, message: ErrorResponseInit): void {
  writer.string(2, message.errorMessage);
  writer.uint32(1, message.errorCode);
}

export function readErrorResponse(
  reader: MessageReader,
  end: number,
  message: ErrorResponse = { errorCode: 0, errorMessage: '' },
): ErrorResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.errorCode = reader.uint32();
        break;
      case 2:
        message.errorMessage = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export const REFLECTION_PROTO: ProtoFile = {
  descriptor:
    'CiNncnBjL3JlZmxlY3Rpb24vdjEvcmVmbGVjdGlvbi5wcm90bxISZ3JwYy5yZWZsZWN0aW9uLnYxIvMCChdTZXJ2ZXJSZWZsZWN0aW9uUmVxdWVzdBISCgRob3N0GAEgASgJUgRob3N0EioKEGZpbGVfYnlfZmlsZW5hbWUYAyABKAlIAFIOZmlsZUJ5RmlsZW5hbWUSNgoWZmlsZV9jb250YWluaW5nX3N5bWJvbBgEIAEoCUgAUhRmaWxlQ29udGFpbmluZ1N5bWJvbBJiChlmaWxlX2NvbnRhaW5pbmdfZXh0ZW5zaW9uGAUgASgLMiQuZ3JwYy5yZWZsZWN0aW9uLnYxLkV4dGVuc2lvblJlcXVlc3RIAFIXZmlsZUNvbnRhaW5pbmdFeHRlbnNpb24SQgodYWxsX2V4dGVuc2lvbl9udW1iZXJzX29mX3R5cGUYBiABKAlIAFIZYWxsRXh0ZW5zaW9uTnVtYmVyc09mVHlwZRIlCg1saXN0X3NlcnZpY2VzGAcgASgJSABSDGxpc3RTZXJ2aWNlc0IRCg9tZXNzYWdlX3JlcXVlc3QiZgoQRXh0ZW5zaW9uUmVxdWVzdBInCg9jb250YWluaW5nX3R5cGUYASABKAlSDmNvbnRhaW5pbmdUeXBlEikKEGV4dGVuc2lvbl9udW1iZXIYAiABKA1SD2V4dGVuc2lvbk51bWJlciK6AwoYU2VydmVyUmVmbGVjdGlvblJlc3BvbnNlEh0KCnZhbGlkX2hvc3QYASABKAlSCXZhbGlkSG9zdBJWChBvcmlnaW5hbF9yZXF1ZXN0GAIgASgLMisuZ3JwYy5yZWZsZWN0aW9uLnYxLlNlcnZlclJlZmxlY3Rpb25SZXF1ZXN0Ug9vcmlnaW5hbFJlcXVlc3QSZgoYZmlsZV9kZXNjcmlwdG9yX3Jlc3BvbnNlGAQgASgLMiouZ3JwYy5yZWZsZWN0aW9uLnYxLkZpbGVEZXNjcmlwdG9yUmVzcG9uc2VIAFIWZmlsZURlc2NyaXB0b3JSZXNwb25zZRJfChZsaXN0X3NlcnZpY2VzX3Jlc3BvbnNlGAYgASgLMicuZ3JwYy5yZWZsZWN0aW9uLnYxLkxpc3RTZXJ2aWNlUmVzcG9uc2VIAFIUbGlzdFNlcnZpY2VzUmVzcG9uc2USSgoOZXJyb3JfcmVzcG9uc2UYByABKAsyIS5ncnBjLnJlZmxlY3Rpb24udjEuRXJyb3JSZXNwb25zZUgAUg1lcnJvclJlc3BvbnNlQhIKEG1lc3NhZ2VfcmVzcG9uc2UiTAoWRmlsZURlc2NyaXB0b3JSZXNwb25zZRIyChVmaWxlX2Rlc2NyaXB0b3JfcHJvdG8YASADKAxSE2ZpbGVEZXNjcmlwdG9yUHJvdG8iVAoTTGlzdFNlcnZpY2VSZXNwb25zZRI9CgdzZXJ2aWNlGAEgAygLMiMuZ3JwYy5yZWZsZWN0aW9uLnYxLlNlcnZpY2VSZXNwb25zZVIHc2VydmljZSIlCg9TZXJ2aWNlUmVzcG9uc2USEgoEbmFtZRgBIAEoCVIEbmFtZSJTCg1FcnJvclJlc3BvbnNlEh0KCmVycm9yX2NvZGUYASABKA1SCWVycm9yQ29kZRIjCg1lcnJvcl9tZXNzYWdlGAIgASgJUgxlcnJvck1lc3NhZ2UyiQEKEFNlcnZlclJlZmxlY3Rpb24SdQoUU2VydmVyUmVmbGVjdGlvbkluZm8SKy5ncnBjLnJlZmxlY3Rpb24udjEuU2VydmVyUmVmbGVjdGlvblJlcXVlc3QaLC5ncnBjLnJlZmxlY3Rpb24udjEuU2VydmVyUmVmbGVjdGlvblJlc3BvbnNlKAEwAWIGcHJvdG8z',
  imports: [],
};

export const ServerReflection = {
  typeName: 'grpc.reflection.v1.ServerReflection',
  file: REFLECTION_PROTO,
  methods: {
    serverReflectionInfo: {
      name: 'ServerReflectionInfo',
      request: ServerReflectionRequest,
      response: ServerReflectionResponse,
      isRequestStream: true,
      isResponseStream: true,
    },
  },
} as const satisfies Service;
