// Describes services to tools such as grpcurl. It is loaded at the first call, because few nodes
// ever need its library.

import { createFileRegistry, type DescFile, fromBinary } from '@bufbuild/protobuf';
import { FileDescriptorProtoSchema } from '@bufbuild/protobuf/wkt';
import { STATUS } from '../../../lib/grpc-server/status.ts';
import type {
  ServerReflectionRequest,
  ServerReflectionResponseInit,
} from '../../../lib/wire/gen/grpc/reflection/v1/reflection_pb.ts';
import { fileDescriptorsOf, type Service } from '../../../lib/wire/protobuf/service.ts';

export type Reflector = (request: ServerReflectionRequest) => ServerReflectionResponseInit;

type Result = NonNullable<ServerReflectionResponseInit['messageResponse']>;

export function reflectionOf(services: readonly Service[]): Reflector {
  const descriptors = fileDescriptorsOf(...services.map(({ file }) => file));
  const encoded = new Map(
    descriptors.map((one) => [fromBinary(FileDescriptorProtoSchema, one), one]),
  );
  const $typeName = 'google.protobuf.FileDescriptorSet';
  const registry = createFileRegistry({ $typeName, file: [...encoded.keys()] });
  const describe = (file: DescFile | undefined, missing: string): Result => {
    if (file === undefined) return failure(STATUS.notFound, missing);
    const files = new Set([file]);
    // The loop also visits the files that it adds.
    for (const { dependencies } of files) for (const one of dependencies) files.add(one);
    const fileDescriptorProto = [...files].flatMap(({ proto }) => encoded.get(proto) ?? []);
    return { case: 'fileDescriptorResponse', value: { fileDescriptorProto } };
  };
  const resultOf = ({ messageRequest: asked }: ServerReflectionRequest): Result => {
    switch (asked.case) {
      case 'listServices': {
        const service = services.map(({ typeName }) => ({ name: typeName }));
        return { case: 'listServicesResponse', value: { service } };
      }
      case 'fileByFilename':
        return describe(registry.getFile(asked.value), `Proto file not found: ${asked.value}`);
      case 'fileContainingSymbol': {
        // The registry knows a method or a field only through its parent.
        const parent = asked.value.slice(0, Math.max(0, asked.value.lastIndexOf('.')));
        const found = registry.get(asked.value) ?? registry.get(parent);
        return describe(found?.file, `Symbol not found: ${asked.value}`);
      }
      case undefined:
        return failure(STATUS.unimplemented, 'Unknown kind of request');
      default:
        return failure(STATUS.notFound, 'No message has extensions');
    }
  };
  return (request) => ({
    validHost: request.host,
    originalRequest: request,
    messageResponse: resultOf(request),
  });
}

function failure(errorCode: number, errorMessage: string): Result {
  return { case: 'errorResponse', value: { errorCode, errorMessage } };
}
