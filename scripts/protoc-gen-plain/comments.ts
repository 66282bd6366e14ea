// Copies the comments of a .proto file into the generated code.

import type { DescEnum, DescField, DescFile, DescMessage } from '@bufbuild/protobuf';

/** A SourceCodeInfo path: alternating field numbers and list indexes. */
type Path = readonly number[];

const MESSAGES = 4;
const ENUMS = 5;
const OF_MESSAGE = { fields: 2, messages: 3, enums: 4 } as const;
const VALUES = 2;

/** Returns a TypeScript doc comment, or an empty string. */
export function commentOf(described: DescMessage | DescEnum): string {
  return commentAt(described.file, pathOf(described));
}

export function commentOfField({ parent, proto }: DescField): string {
  const position = parent.proto.field.indexOf(proto);
  return commentAt(parent.file, [...pathOf(parent), OF_MESSAGE.fields, position]);
}

export function commentOfValue(of: DescEnum, position: number): string {
  return commentAt(of.file, [...pathOf(of), VALUES, position]);
}

function pathOf(described: DescMessage | DescEnum): Path {
  const { parent, file } = described;
  if (described.kind === 'enum') {
    if (parent === undefined) return [ENUMS, file.proto.enumType.indexOf(described.proto)];
    return [...pathOf(parent), OF_MESSAGE.enums, parent.proto.enumType.indexOf(described.proto)];
  }
  if (parent === undefined) return [MESSAGES, file.proto.messageType.indexOf(described.proto)];
  return [...pathOf(parent), OF_MESSAGE.messages, parent.proto.nestedType.indexOf(described.proto)];
}

function commentAt(file: DescFile, path: Path): string {
  const place = path.join();
  const location = file.proto.sourceCodeInfo?.location.find((one) => one.path.join() === place);
  const lines = (location?.leadingComments ?? '').trim().split('\n');
  if (lines.length > 1) return `/**\n${lines.map((line) => ` * ${line.trim()}\n`).join('')} */\n`;
  return lines[0] === '' ? '' : `/** ${lines[0]} */\n`;
}
