// Messages as bytes and back. The functions that know the fields are generated from proto/ (ADR
// 0021); each message of src/wire/gen has a codec of its own name.
//
// Whoever sends may leave out fields that have their default, and passes an `Init`; whoever
// receives always gets a whole message. What a peer sent is checked only for being well-formed: its
// meaning is checked by the room that uses it.

import { DecodeError } from '../../kernel/byte-codec.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { MessageReader } from './message-reader.ts';
import { MessageWriter } from './message-writer.ts';

export interface MessageCodec<Init, Message> {
  readonly typeName: string;
  encode(message: Init): Uint8Array;
  /**
   * The same in parts, behind so many bytes that are the caller's to fill: who sends a head before
   * each message needs no second buffer for it. Nobody may change the values of the message before
   * the parts are sent.
   */
  encodeWithHeader(headBytes: number, message: Init): readonly Uint8Array[];
  /**
   * Throws INVALID_ARGUMENT on what is not such a message, or holds a number beyond 2^53-1. Byte
   * strings are views of what was received: copy them to keep them for long.
   */
  decode(bytes: Uint8Array): Message;
  /** The same for a request of a user. Throws TOO_LARGE when it has too many fields. */
  decodeRequest(bytes: Uint8Array): Message;
}

/** A value of an enumeration that only a newer release knows. */
export type UnknownEnum = number & { readonly isUnknownEnum: true };

/** What the generator knows of a message. */
export interface MessageFunctions<Init, Message> {
  readonly write: (writer: MessageWriter, message: Init) => void;
  readonly read: (reader: MessageReader, end: number) => Message;
}

/** Scratch paper: nothing stays on it from one message to the next. */
const WRITER = new MessageWriter();

export function messageCodec<Init, Message>(
  typeName: string,
  { write, read }: MessageFunctions<Init, Message>,
): MessageCodec<Init, Message> {
  const begin = (message: Init): void => {
    WRITER.begin();
    write(WRITER, message);
  };
  const readRequest = (reader: MessageReader, end: number): Message => {
    reader.beginRequest();
    return read(reader, end);
  };
  return {
    typeName,
    encode: (message) => {
      begin(message);
      return WRITER.finish();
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
