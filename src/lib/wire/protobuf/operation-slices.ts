// Decodes an `OperateRequest` in slices. One frame can hold millions of operations of two bytes
// each, so a node never decodes a whole frame at once. The bytes after any field of a protobuf
// message are a message of the same type, which makes the unread rest the only state.

import { MatrixError } from '../../kernel/errors.ts';
import {
  OperateRequest,
  type OperateRequestInit,
  type Operation,
  readOperation,
} from '../gen/matrixkv/v1/operations_pb.ts';
import { type MessageCodec, readMessage } from './message-codec.ts';
import { BATCH_FIELDS_MAX, type MessageReader } from './message-reader.ts';

/** The node's codec for the stream. It leaves frames encoded, for `decodeOperationSlice`. */
export const ENCODED_OPERATE_REQUEST: MessageCodec<OperateRequestInit, Uint8Array> = {
  ...OperateRequest,
  decode: (bytes) => bytes,
  decodeRequest: (bytes) => bytes,
};

export interface OperationSlice {
  readonly clusterId: string;
  readonly operations: readonly ReadOperation[];
  /** An estimate of the CPU time to decode and start the operations, in decoded fields. */
  readonly cost: number;
  /** Empty after the last slice of a frame. */
  readonly rest: Uint8Array;
}

export interface ReadOperation extends Operation {
  /** The encoded size. Keys and values are views that keep these bytes in memory. */
  readonly bytes: number;
  /** Set when decoding stopped at a limit. The operation is incomplete and must not run. */
  error: MatrixError | undefined;
}

/** A slice ends with the operation that reaches this cost: about a thousand small operations. */
export const SLICE_COST = 32_768;
const OPERATION_COST = 24;

/** Field numbers of `OperateRequest`. */
const CLUSTER_ID = 1;
const OPERATIONS = 2;

/** Throws INVALID_ARGUMENT when the slice is malformed. */
export function decodeOperationSlice(bytes: Uint8Array): OperationSlice {
  const read = (reader: MessageReader, end: number): OperationSlice => {
    let clusterId = '';
    const operations: ReadOperation[] = [];
    let cost = 0;
    while (reader.isBefore(end) && cost < SLICE_COST) {
      const field = reader.field();
      if (field === OPERATIONS) operations.push(readLimitedOperation(reader));
      else if (field === CLUSTER_ID) clusterId = reader.string();
      else reader.skip();
      cost = reader.fieldsRead + OPERATION_COST * operations.length;
    }
    return { clusterId, operations, cost, rest: bytes.subarray(reader.position) };
  };
  return readMessage(bytes, { typeName: OperateRequest.typeName, read });
}

function readLimitedOperation(reader: MessageReader): ReadOperation {
  const end = reader.end();
  const operation: ReadOperation = {
    id: 0,
    timeoutMs: 0,
    request: { case: undefined },
    session: undefined,
    bytes: end - reader.position,
    error: undefined,
  };
  reader.beginRequest(BATCH_FIELDS_MAX);
  try {
    readOperation(reader, end, operation);
  } catch (error) {
    if (!(error instanceof MatrixError)) throw error;
    operation.error = error;
    reader.skipTo(end);
  }
  reader.endRequest();
  return operation;
}
