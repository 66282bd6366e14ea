// Converts etcd's messages from and to protobuf's JSON mapping, with the options of etcd's gateway.
// The gateway loads this file at its first call, so a node that gets none never loads the library.

import {
  create,
  createFileRegistry,
  type DescField,
  type DescMessage,
  type FileRegistry,
  fromBinary,
  fromJsonString,
  toBinary,
  toJsonString,
} from '@bufbuild/protobuf';
import { FileDescriptorProtoSchema, FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';
import { assert, must } from '../../../../lib/kernel/assert.ts';
import { type Clock, yieldToEventLoop } from '../../../../lib/kernel/clock.ts';
import { messageOf } from '../../../../lib/kernel/error-text.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import { TxnResponse } from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import { EncodedList } from '../../../../lib/wire/protobuf/encoded-list.ts';
import { fileDescriptorsOf, type Method } from '../../../../lib/wire/protobuf/service.ts';
import { abortReason } from '../../../server/failure.ts';
import { ETCD_SERVICES } from '../api/methods.ts';
import { type Items, PagedList } from '../large-response.ts';
import { JSON_DEPTH_MAX } from './json-requests.ts';
import type { ListPart, Part } from './response-parts.ts';

export interface DecodeOptions {
  readonly method: Method;
  /** The limit on the request in protobuf. */
  readonly bytesMax: number;
}

export interface EncodeOptions {
  readonly method: Method;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** The generated codecs and the library give fields the same names. */
type Fields = Readonly<Record<string, unknown>>;

/** The place in a message's JSON text where a paged list goes. */
interface Gap {
  readonly field: DescField;
  readonly list: PagedList;
}

type Text = Generator<string | Gap, void>;

const READ_OPTIONS = { ignoreUnknownFields: true, recursionLimit: JSON_DEPTH_MAX };
const WRITE_OPTIONS = { useProtoFieldName: true };
/** How much text is encoded between yields to the event loop. One key and value can exceed it. */
const CHUNK_LENGTH = 128 * 1024;
/** The library's message can quote any amount of the input. */
const REASON_LENGTH_MAX = 256;

export class JsonTranscoder {
  readonly #registry: FileRegistry;

  constructor() {
    const file = fileDescriptorsOf(...ETCD_SERVICES.map((service) => service.file)).map((bytes) =>
      fromBinary(FileDescriptorProtoSchema, bytes),
    );
    this.#registry = createFileRegistry(create(FileDescriptorSetSchema, { file }));
  }

  /** `json` comes from `splitRequests`. Throws INVALID_ARGUMENT or TOO_LARGE. */
  decode(json: string, { method: { request }, bytesMax }: DecodeOptions): unknown {
    const schema = this.#schemaOf(request.typeName);
    let bytes: Uint8Array;
    try {
      bytes = toBinary(schema, fromJsonString(schema, json, READ_OPTIONS));
    } catch (cause) {
      const text = `Invalid request: ${messageOf(cause).slice(0, REASON_LENGTH_MAX)}`;
      throw new MatrixError('INVALID_ARGUMENT', text, { cause });
    }
    if (bytes.length > bytesMax)
      throw new MatrixError('TOO_LARGE', `Request has more than ${bytesMax} bytes`);
    return request.decodeRequest(bytes);
  }

  /** A response of a stream becomes a line. Other work runs between the chunks. */
  encode(response: object, options: EncodeOptions): Promise<Buffer[]> {
    return chunksOf(this.#textOf(response, options.method), options, noGap);
  }

  /** Like `encode`, for a message with paged lists. */
  encodeLarge(message: object, options: EncodeOptions): Promise<Part[]> {
    return chunksOf(this.#textOf(message, options.method), options, (gap) => partOf(gap, options));
  }

  *#textOf(message: object, { response, isResponseStream }: Method): Text {
    if (isResponseStream) yield '{"result":';
    yield* partsOf(this.#schemaOf(response.typeName), message);
    if (isResponseStream) yield '}\n';
  }

  #schemaOf(typeName: string): DescMessage {
    return must(this.#registry.getMessage(typeName), 'A message of etcd has no descriptor');
  }
}

async function chunksOf<Filling>(
  parts: Text,
  { clock, signal }: EncodeOptions,
  fill: (gap: Gap) => Filling,
): Promise<(Buffer | Filling)[]> {
  const chunks: (Buffer | Filling)[] = [];
  let [text, length] = ['', 0];
  for (const part of parts) {
    if (length >= CHUNK_LENGTH) {
      chunks.push(Buffer.from(text));
      [text, length] = ['', 0];
      await yieldToEventLoop(clock);
      if (signal.aborted) throw abortReason(signal);
    }
    if (typeof part === 'string') {
      text += part;
      length += part.length;
    } else {
      chunks.push(Buffer.from(text), fill(part));
      text = '';
    }
  }
  chunks.push(Buffer.from(text));
  return chunks;
}

function noGap(): never {
  assert(false, 'Only a large response has paged lists');
}

function partOf({ field, list }: Gap, options: EncodeOptions): ListPart {
  let before = 0;
  const encode = (items: Items<object>): Promise<Buffer[]> => {
    const text = itemsOf(field, items, before);
    before += items.length;
    return chunksOf(text, options, noGap);
  };
  return { list, encode };
}

/** The library cannot pause, so it gets the items of a list one at a time. */
function* partsOf(schema: DescMessage, init: unknown): Text {
  // `init` is the `Init` type of this schema, or the bytes of a nested transaction.
  const message = (init instanceof Uint8Array ? TxnResponse.decode(init) : init) as Fields;
  if (!hasLists(schema) && !(message['prevKv'] instanceof PagedList)) {
    yield jsonOf(schema, message);
    return;
  }
  let before = '{';
  for (const field of schema.fields) {
    const value = fieldOf(message, field);
    if (value === undefined) continue;
    if (value instanceof PagedList) {
      const isList = field.fieldKind === 'list';
      yield `${before}"${field.name}":${isList ? '[' : ''}`;
      yield { field, list: value };
      if (isList) yield ']';
    } else if (Array.isArray(value) || value instanceof EncodedList) {
      if (value.length === 0) continue;
      yield `${before}"${field.name}":[`;
      yield* itemsOf(field, value);
      yield ']';
    } else if (field.message !== undefined) {
      yield `${before}"${field.name}":`;
      yield* partsOf(field.message, value);
    } else {
      const { localName } = field.oneof ?? field;
      const pair = jsonOf(schema, { [localName]: message[localName] }).slice(1, -1);
      if (pair === '') continue;
      yield before + pair;
    }
    before = ',';
  }
  yield before === '{' ? '{}' : '}';
}

function* itemsOf(field: DescField, items: Items<unknown>, before = 0): Text {
  let isFirst = before === 0;
  for (const item of items) {
    if (!isFirst) yield ',';
    isFirst = false;
    if (field.message !== undefined) yield* partsOf(field.message, item);
    else {
      const json = jsonOf(field.parent, { [field.localName]: [item] });
      yield json.slice(json.indexOf('[') + 1, json.lastIndexOf(']'));
    }
  }
}

function jsonOf(schema: DescMessage, message: Fields): string {
  return toJsonString(schema, create(schema, message), WRITE_OPTIONS);
}

/** The recursion ends, because each of etcd's recursive messages contains itself through a list. */
function hasLists({ fields }: DescMessage): boolean {
  return fields.some(
    ({ fieldKind, message }) =>
      fieldKind === 'list' || (message !== undefined && hasLists(message)),
  );
}

function fieldOf(message: Fields, { oneof, localName }: DescField): unknown {
  if (oneof === undefined) return message[localName];
  // A oneof is an object with `case` and `value`.
  const chosen = message[oneof.localName] as Fields | undefined;
  return chosen?.['case'] === localName ? chosen['value'] : undefined;
}
