// Splits a message with paged lists into the parts of one gRPC frame. In protobuf, fields may come
// in any order and a list is its items in a row, so only the lengths must be known in advance.

import { PREFIX_BYTES } from '../../../../lib/grpc-server/message-queue.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import {
  DeleteRangeResponse,
  PutResponse,
  RangeResponse,
  TxnResponse,
} from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import type { MessageCodec } from '../../../../lib/wire/protobuf/message-codec.ts';
import { delimitedHead } from '../../../../lib/wire/protobuf/message-writer.ts';
import type { PagedTxnResponse } from '../client/transactions.ts';
import { readPages, type Stream } from '../etcd-call.ts';
import { etcdError } from '../etcd-error.ts';
import { RESPONSE_BYTES_MAX } from '../etcd-limits.ts';
import { type Items, PagedList } from '../large-response.ts';
import type { Part, Pieces } from './response-parts.ts';

type Codec = MessageCodec<unknown, unknown>;

interface Encoding {
  readonly parts: readonly Part[];
  readonly bytes: number;
}

/** The field number of `TxnResponse.responses`, and the field numbers and types of `ResponseOp`. */
const RESPONSES = 3;
const OPERATIONS = {
  responseRange: [1, RangeResponse],
  responsePut: [2, PutResponse],
  responseDeleteRange: [3, DeleteRangeResponse],
  responseTxn: [4, TxnResponse],
} as const;

/** Builds the parts of the frame. A list of unknown size is read an extra time to measure it. */
export async function frameParts(codec: Codec, message: object, stream: Stream): Promise<Part[]> {
  const { parts, bytes } = await encodeMessage(codec, message, stream);
  if (bytes > RESPONSE_BYTES_MAX) throw etcdError('responseTooLarge');
  const prefix = Buffer.alloc(PREFIX_BYTES);
  prefix.writeUInt32BE(bytes, 1);
  return [prefix, ...parts];
}

async function encodeMessage(codec: Codec, message: object, stream: Stream): Promise<Encoding> {
  // The codec proves the message's type.
  if (codec === TxnResponse) return await encodeTransaction(message as PagedTxnResponse, stream);
  // No other message has more than one list.
  const [name, list] = Object.entries(message).find(([, one]) => one instanceof PagedList) ?? [];
  if (name === undefined) return held(codec.encode(message));
  const encode = (items: Items<object>): Pieces =>
    codec.encodeWithHeader(0, { [name]: codec === PutResponse ? [...items][0] : items });
  const others = held(codec.encode({ ...message, [name]: undefined }));
  // The header comes last, so the frame stays incomplete until the list has passed its check.
  return joined([await encodeList(list, encode, stream), others]);
}

async function encodeTransaction(
  { responses, ...others }: PagedTxnResponse,
  stream: Stream,
): Promise<Encoding> {
  const fields = [held(TxnResponse.encode(others))];
  for (const { response } of responses) {
    const [field, codec] = OPERATIONS[response.case];
    fields.push(
      nested(RESPONSES, nested(field, await encodeMessage(codec, response.value, stream))),
    );
  }
  return joined(fields);
}

async function encodeList(
  list: PagedList,
  encode: (items: Items<object>) => Pieces,
  stream: Stream,
): Promise<Encoding> {
  let bytes = list.encodedBytes ?? 0;
  if (list.encodedBytes === undefined) {
    await readPages(list, stream, (items) => {
      bytes += lengthOf(encode(items));
    });
  }
  let left = bytes;
  const checked = (items: Items<object>, isLast: boolean): Pieces => {
    const pieces = encode(items);
    left -= lengthOf(pieces);
    if (isLast ? left !== 0 : left < 0)
      throw new MatrixError('INTERNAL', 'A response has changed its size while it was sent');
    return pieces;
  };
  return { parts: [{ list, encode: checked }], bytes };
}

function held(bytes: Uint8Array): Encoding {
  return { parts: [bytes], bytes: bytes.length };
}

function nested(field: number, content: Encoding): Encoding {
  return joined([held(delimitedHead(field, content.bytes)), content]);
}

function joined(encodings: readonly Encoding[]): Encoding {
  const bytes = encodings.reduce((sum, one) => sum + one.bytes, 0);
  return { parts: encodings.flatMap(({ parts }) => parts), bytes };
}

function lengthOf(pieces: Pieces): number {
  return pieces.reduce((sum, { length }) => sum + length, 0);
}
