// Reads the requests of the health and reflection services. They must work on an overloaded node,
// so they are kept small instead of counted against the memory budget.

import type { Call } from '../../../lib/grpc-server/call.ts';
import { decompressSmall } from '../../../lib/grpc-server/decompress.ts';
import {
  incompleteRequest,
  noRequest,
  STATUS,
  StatusError,
  secondRequest,
} from '../../../lib/grpc-server/status.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { toCallStatus } from '../../../lib/wire/grpc/call-messages.ts';
import type { MessageCodec } from '../../../lib/wire/protobuf/message-codec.ts';
import { SMALL_BYTES } from '../../../lib/wire/streams/message-limiter.ts';

/** A MatrixError or StatusError that a function throws ends the call. */
export interface SmallRequests<Request> {
  readonly codec: Pick<MessageCodec<never, Request>, 'decodeRequest'>;
  onRequest(request: Request): void;
  onEnd(): void;
}

/** Reads the next request only after the last response has left, to bound the work at a time. */
export function readSmallRequests<Request>(call: Call, handler: SmallRequests<Request>): void {
  const read = (): void => {
    try {
      while (call.isOpen && call.unsentBytes === 0) {
        const message = nextMessage(call);
        if (message === undefined) {
          call.receiveMore();
          if (call.isHalfClosed) finish();
          return;
        }
        handler.onRequest(handler.codec.decodeRequest(message));
      }
    } catch (error) {
      if (error instanceof StatusError) call.end(error.status);
      else if (error instanceof MatrixError) call.end(toCallStatus(error));
      else throw error;
    }
  };
  const finish = (): void => {
    if (call.requests.unreadBytes > 0) throw incompleteRequest();
    call.onWritten = undefined;
    handler.onEnd();
  };
  call.onReadable = read;
  call.onWritten = read;
  read();
}

/** Like `readSmallRequests`, for a method that takes exactly one request. */
export function readSmallRequest<Request>(
  call: Call,
  { codec, onRequest }: Omit<SmallRequests<Request>, 'onEnd'>,
): void {
  let only: Request | undefined;
  readSmallRequests(call, {
    codec,
    onRequest: (request) => {
      if (only !== undefined) throw secondRequest();
      only = request;
    },
    onEnd: () => {
      if (only === undefined) throw noRequest();
      onRequest(only);
    },
  });
}

function nextMessage({ requests, encoding }: Call): Buffer | undefined {
  const { length = 0, isCompressed = false } = requests.peek() ?? {};
  if (length > SMALL_BYTES)
    throw new StatusError(STATUS.resourceExhausted, `A request exceeds ${SMALL_BYTES} bytes`);
  const message = requests.read();
  if (message === undefined || !isCompressed || encoding === undefined) return message;
  return decompressSmall(message, { encoding, bytesMax: SMALL_BYTES });
}
