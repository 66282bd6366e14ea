// Generates the code for one message: its decoded type, the type that the encoder accepts, and its
// write and read functions. The members of a oneof are grouped at the position of the first one.

import type { DescField, DescMessage, DescOneof } from '@bufbuild/protobuf';
import { commentOf, commentOfField } from './comments.ts';
import { type FieldCode, fieldCode, staysEncoded } from './fields.ts';
import { type Imports, nameOf } from './names.ts';

type Member = DescField | DescOneof;

interface Context {
  readonly name: string;
  /** Sorted by field number. */
  readonly members: readonly Member[];
  readonly codeOf: (field: DescField) => FieldCode;
}

export function generateMessage(message: DescMessage, imports: Imports): string {
  assertFinite(message, []);
  const name = nameOf(message);
  const members = message.members.toSorted((a, b) => numberOf(a) - numberOf(b));
  const context: Context = { name, members, codeOf: (field) => fieldCode(field, imports) };
  return `
    ${commentOf(message)}export interface ${name} {${receivedFields(context)}}

    export interface ${name}Init {${sentFields(context)}}

    export const ${name}: MessageCodec<${name}Init, ${name}> = messageCodec(
      '${message.typeName}', { write: write${name}, read: read${name} });

    ${writer(context)}

    ${reader(context)}
  `;
}

function receivedFields({ members, codeOf }: Context): string {
  const fields = members.map((member) => {
    if (member.kind === 'field') {
      return `${commentOfField(member)}${member.localName}: ${codeOf(member).type};`;
    }
    const cases = member.fields.map(
      (field) =>
        `${commentOfField(field)}| { case: '${field.localName}'; value: ${codeOf(field).type} }`,
    );
    return `${member.localName}: ${cases.join('\n')} | { case: undefined; value?: undefined };`;
  });
  return fields.join('\n');
}

function sentFields({ members, codeOf }: Context): string {
  const fields = members.map((member) => {
    const name = `readonly ${member.localName}?`;
    if (member.kind === 'field') return `${name}: ${codeOf(member).initType} | undefined;`;
    const cases = member.fields.map(
      (field) =>
        `| { readonly case: '${field.localName}'; readonly value: ${codeOf(field).initType} }`,
    );
    const none = '| { readonly case: undefined; readonly value?: undefined } | undefined';
    return `${name}: ${cases.join('\n')} ${none};`;
  });
  return fields.join('\n');
}

/** Emits the fields in descending order, because a message is written back to front. */
function writer({ name, members, codeOf }: Context): string {
  const statements = members.toReversed().map((member) => {
    const value = `message.${member.localName}`;
    if (member.kind === 'field') return codeOf(member).write(value);
    const cases = member.fields.map(
      (field) => `case '${field.localName}': ${codeOf(field).write(`${value}.value`)} break;`,
    );
    return `switch (${value}?.case) { ${cases.join('\n')} }`;
  });
  const parameters = members.length === 0 ? '' : `writer: MessageWriter, message: ${name}Init`;
  return `export function write${name}(${parameters}): void { ${statements.join('\n')} }`;
}

/** Repeated occurrences of an embedded message are merged, as protobuf requires. */
function reader({ name, members, codeOf }: Context): string {
  const zeros = members.map((member) => {
    const zero = member.kind === 'field' ? codeOf(member).zero : '{ case: undefined }';
    return `${member.localName}: ${zero}`;
  });
  const cases = members.flatMap((member) => {
    const value = `message.${member.localName}`;
    if (member.kind === 'field')
      return `case ${member.number}: ${codeOf(member).read(value)} break;`;
    return member.fields.map((field) => {
      const held = `${value}.case === '${field.localName}' ? ${value}.value : undefined`;
      const read = codeOf(field).readValue(held);
      return `case ${field.number}: ${value} = { case: '${field.localName}', value: ${read} }; break;`;
    });
  });
  const known = `switch (reader.field()) { ${cases.join('\n')} default: reader.skip(); }`;
  const none = 'reader.field(); reader.skip();';
  return `export function read${name}(
    reader: MessageReader, end: number, message: ${name} = { ${zeros.join(', ')} },
  ): ${name} {
    while (reader.isBefore(end)) { ${cases.length === 0 ? none : known} }
    return message;
  }`;
}

function numberOf(member: Member): number {
  if (member.kind === 'field') return member.number;
  return Math.min(...member.fields.map(({ number }) => number));
}

/** A recursive message would let a peer control the reader's recursion depth. */
function assertFinite(message: DescMessage, around: readonly DescMessage[]): void {
  if (around.includes(message)) throw new Error(`${message} is recursive: give it a fixed depth`);
  for (const field of message.fields) {
    if (field.message !== undefined && !staysEncoded(field))
      assertFinite(field.message, [...around, message]);
  }
}
