// Converts the project's messages and errors for the gRPC server, which knows neither.

import { PREFIX_BYTES, writePrefix } from '../../grpc-server/message-queue.ts';
import type { Status } from '../../grpc-server/status.ts';
import type { MatrixError } from '../../kernel/errors.ts';
import type { MessageCodec } from '../protobuf/message-codec.ts';
import { ERROR_TRAILER, toStatus } from '../protobuf/status.ts';

/** The parts for `Call.write`. They may alias the message's values, which must not change. */
export function withPrefix<Init>(
  codec: Pick<MessageCodec<Init, unknown>, 'encodeWithHeader'>,
  message: Init,
): readonly Uint8Array[] {
  const parts = codec.encodeWithHeader(PREFIX_BYTES, message);
  writePrefix(parts);
  return parts;
}

/** MatrixKV's own clients read the complete error from the trailer. */
export function toCallStatus(error: MatrixError, convert = toStatus): Status {
  const { code, details, trailer } = convert(error);
  return { code, details, ...(trailer && { metadata: { [ERROR_TRAILER]: trailer } }) };
}
