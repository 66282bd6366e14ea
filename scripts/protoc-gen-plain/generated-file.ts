// Generates one file of src/lib/wire/gen from one file of proto/.

import {
  create,
  type DescEnum,
  type DescFile,
  type DescService,
  toBinary,
} from '@bufbuild/protobuf';
import { FileDescriptorProtoSchema } from '@bufbuild/protobuf/wkt';
import { commentOf, commentOfValue } from './comments.ts';
import { generateMessage } from './messages.ts';
import { Imports, nameOf, nameOfFile } from './names.ts';

export function generateFile(file: DescFile): string {
  const imports = new Imports(file);
  const enums = [...file.enums, ...file.messages.flatMap((message) => message.nestedEnums)];
  const text = [
    ...enums.map(generateEnum),
    ...file.messages.map((message) => generateMessage(message, imports)),
    generateDescriptor(file, imports),
    ...file.services.map((service) => generateService(service, imports)),
  ].join('\n');
  if (enums.length > 0) imports.add('../protobuf/message-codec.ts', 'UnknownEnum', 'type');
  if (file.services.length > 0) imports.add('../protobuf/service.ts', 'Service', 'type');
  imports.add('../protobuf/message-codec.ts', 'MessageCodec', 'type');
  imports.add('../protobuf/message-codec.ts', 'messageCodec', 'value');
  imports.add('../protobuf/message-reader.ts', 'MessageReader', 'type');
  imports.add('../protobuf/message-writer.ts', 'MessageWriter', 'type');
  imports.add('../protobuf/service.ts', 'ProtoFile', 'type');
  const source = `// Generated from proto/${file.proto.name} by \`npm run gen\`: do not edit.\n`;
  return [source, imports, text].join('\n');
}

function generateEnum(described: DescEnum): string {
  const name = nameOf(described);
  const values = described.values.map(
    ({ localName, number }, position) =>
      `${commentOfValue(described, position)}${localName}: ${number},`,
  );
  return `
    ${commentOf(described)}export const ${name} = { ${values.join('\n')} } as const;
    export type ${name} = (typeof ${name})[keyof typeof ${name}] | UnknownEnum;
  `;
}

/** The descriptor omits comments and source locations. */
function generateDescriptor(file: DescFile, imports: Imports): string {
  const { sourceCodeInfo: _, ...proto } = file.proto;
  const bytes = toBinary(FileDescriptorProtoSchema, create(FileDescriptorProtoSchema, proto));
  const others = file.dependencies.map((other) => imports.use(other, nameOfFile(other), 'value'));
  return `
    export const ${nameOfFile(file)}: ProtoFile = {
      descriptor: '${Buffer.from(bytes).toString('base64')}',
      imports: [${others.join(', ')}],
    };
  `;
}

function generateService(service: DescService, imports: Imports): string {
  const methods = service.methods.map(({ localName, name, input, output, proto }) => {
    const request = imports.use(input.file, nameOf(input), 'value');
    const response = imports.use(output.file, nameOf(output), 'value');
    return `${localName}: {
      name: '${name}',
      request: ${request},
      response: ${response},
      isRequestStream: ${proto.clientStreaming},
      isResponseStream: ${proto.serverStreaming},
    },`;
  });
  return `
    export const ${service.name} = {
      typeName: '${service.typeName}',
      file: ${nameOfFile(service.file)},
      methods: {
        ${methods.join('\n')}
      },
    } as const satisfies Service;
  `;
}
