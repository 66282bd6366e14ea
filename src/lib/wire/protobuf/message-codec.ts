// Encodes and decodes protobuf messages. The per-field code is generated from proto/ (ADR 0021),
// and each message in src/lib/wire/gen has a codec with the same name.
//
// A sender passes an `Init`, which may omit fields with default values. A receiver always gets a
// message with the defaults filled in. Decoding checks only that the bytes are well-formed; the
// module that uses a message validates its content.

import { DecodeError } from '../../kernel/byte-codec.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { BATCH_FIELDS_MAX, MessageReader } from './message-reader.ts';
import { MessageWriter } from './message-writer.ts';

export interface MessageCodec<Init, Message> {
  readonly typeName: string;
  encode(message: Init): Uint8Array;
  /** Encodes into the memory that `allocate` returns, for a message that is kept. */
  encodeInto(message: Init, allocate: (bytes: number) => Uint8Array): Uint8Array;
  /**
   * Encodes into parts, with `headBytes` reserved in front for the caller to fill, so that a frame
   * header needs no separate buffer. The parts may alias the message's values, which must not
   * change until they are sent.
   */
  encodeWithHeader(headBytes: number, message: Init): readonly Uint8Array[];
  /**
   * Throws INVALID_ARGUMENT if the bytes are malformed or contain a number above 2^53-1. Byte
   * strings are views of the input: copy them before retaining them.
   */
  decode(bytes: Uint8Array): Message;
  /** Like `decode`, for a user request. Also throws TOO_LARGE if it has too many fields. */
  decodeRequest(bytes: Uint8Array): Message;
}

/** An enum value that only a newer release defines. */
export type UnknownEnum = number & { readonly isUnknownEnum: true };

/** The generated functions of a message. */
export interface MessageFunctions<Init, Message> {
  readonly write: (writer: MessageWriter, message: Init) => void;
  readonly read: (reader: MessageReader, end: number) => Message;
}

/** Shared by all codecs. No state carries over from one message to the next. */
const WRITER = new MessageWriter();

export function messageCodec<Init, Message>(
  typeName: string,
  { write, read }: MessageFunctions<Init, Message>,
): MessageCodec<Init, Message> {
  const begin = (message: Init): void => {
    WRITER.begin();
    write(WRITER, message);
  };
  const fieldsMax = typeName === 'matrixkv.v1.BatchRequest' ? BATCH_FIELDS_MAX : undefined;
  const readRequest = (reader: MessageReader, end: number): Message => {
    reader.beginRequest(fieldsMax);
    return read(reader, end);
  };
  return {
    typeName,
    encode: (message) => {
      begin(message);
      return WRITER.finish();
    },
    encodeInto: (message, allocate) => {
      begin(message);
      return WRITER.finishInto(allocate);
    },
    encodeWithHeader: (headBytes, message) => {
      begin(message);
      return WRITER.finishInParts(headBytes);
    },
    decode: (bytes) => readMessage(bytes, { typeName, read }),
    decodeRequest: (bytes) => readMessage(bytes, { typeName, read: readRequest }),
  };
}

/** Runs `read` on the bytes, and reports malformed ones as INVALID_ARGUMENT. */
export function readMessage<Message>(
  bytes: Uint8Array,
  { typeName, read }: Pick<MessageFunctions<never, Message>, 'read'> & { typeName: string },
): Message {
  try {
    return read(new MessageReader(bytes), bytes.length);
  } catch (cause) {
    if (!(cause instanceof DecodeError)) throw cause;
    throw new MatrixError('INVALID_ARGUMENT', `Not a ${typeName}: ${cause.message}`, { cause });
  }
}
