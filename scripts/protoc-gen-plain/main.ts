// The protoc plugin that generates src/lib/wire/gen from proto/. `npm run gen` runs it with the
// standard plugin protocol on stdin and stdout. It emits straight-line code that calls
// `wire/protobuf/message-writer.ts` and `wire/protobuf/message-reader.ts` (ADR 0021).

import { execFileSync } from 'node:child_process';
import { buffer } from 'node:stream/consumers';
import { create, createFileRegistry, fromBinary, toBinary } from '@bufbuild/protobuf';
import {
  CodeGeneratorRequestSchema,
  CodeGeneratorResponse_Feature,
  CodeGeneratorResponseSchema,
  FileDescriptorSetSchema,
} from '@bufbuild/protobuf/wkt';
import { generateFile } from './generated-file.ts';
import { generatedPath } from './names.ts';

const request = fromBinary(CodeGeneratorRequestSchema, await buffer(process.stdin));
const registry = createFileRegistry(create(FileDescriptorSetSchema, { file: request.protoFile }));
const wanted = new Set(request.fileToGenerate);
const file = [...registry.files]
  .filter(({ proto }) => wanted.has(proto.name))
  .map((source) => ({ name: generatedPath(source), content: formatted(generateFile(source)) }));
const response = create(CodeGeneratorResponseSchema, {
  file,
  supportedFeatures: BigInt(CodeGeneratorResponse_Feature.PROTO3_OPTIONAL),
});
process.stdout.write(toBinary(CodeGeneratorResponseSchema, response));

/** The generator leaves line breaks and indentation to the formatter. */
function formatted(text: string): string {
  const options = ['format', '--stdin-file-path=src/lib/wire/generated.ts'];
  return execFileSync('node_modules/.bin/biome', options, { input: text, encoding: 'utf8' });
}
