// Adapts a streaming call of the gRPC server to `Link`. It decodes and decompresses one message at
// a time, when the receiver is ready for it. The output of a decompression counts against the
// receiver's memory until it wants the next message.

import type { Call } from '../../grpc-server/call.ts';
import { decompress } from '../../grpc-server/decompress.ts';
import { ERROR } from '../../grpc-server/http2/protocol.ts';
import { MessageQueue } from '../../grpc-server/message-queue.ts';
import { messageTooLong, OK, StatusError } from '../../grpc-server/status.ts';
import { DecodeError } from '../../kernel/byte-codec.ts';
import { MatrixError } from '../../kernel/errors.ts';
import type { MessageCodec } from '../protobuf/message-codec.ts';
import type { HeldMemory, Link, LinkEvents } from '../streams/link.ts';
import { MessageLimiter } from '../streams/message-limiter.ts';
import { OneClose } from '../streams/one-close.ts';
import { toCallStatus, withPrefix } from './call-messages.ts';

export interface AcceptOptions<Received, Sent> {
  readonly method: {
    readonly request: Pick<MessageCodec<never, Received>, 'decode'>;
    readonly response: Pick<MessageCodec<Sent, unknown>, 'encodeWithHeader'>;
    readonly isResponseStream: boolean;
  };
  /** Limits a message both before and after decompression. */
  readonly messageBytesMax: number;
  /** Receives the server's end of the stream, and returns its event handlers. */
  accept(link: Link<Sent>): LinkEvents<Received>;
}

/** The link signals backpressure at this many unsent bytes, as a socket does. */
const UNSENT_BYTES_MAX = 64 * 1024;
/** The limiter gets at most this much at once, so that the rest waits under flow control. */
const CHUNK_BYTES = 64 * 1024;
const LAST_READ_MS = 1000;
/** The first byte of a message's prefix. */
const UNCOMPRESSED = 0;

export function acceptCall<Received, Sent>(
  call: Call,
  options: AcceptOptions<Received, Sent>,
): void {
  const accepted = new AcceptedCall(call, options);
  call.onReadable = () => accepted.read();
}

class AcceptedCall<Received, Sent> {
  readonly #call: Call;
  readonly #options: AcceptOptions<Received, Sent>;
  readonly #close = new OneClose((error) => this.#events.onClose(error));
  readonly #events: LinkEvents<Received>;
  /** If the receiver has an `intake`, request bytes pass this limiter before `#messages`. */
  readonly #limiter: MessageLimiter | undefined;
  readonly #messages: MessageQueue;
  #memory: HeldMemory | undefined;
  #isPaused = false;
  #isDecompressing = false;
  #isBlocked = false;
  #hasReportedEnd = false;

  constructor(call: Call, options: AcceptOptions<Received, Sent>) {
    this.#call = call;
    this.#options = options;
    this.#events = options.accept(this.#link());
    const { intake } = this.#events;
    const pass = (bytes: Buffer): void => this.#messages.push(bytes, CHUNK_BYTES);
    this.#limiter = intake && new MessageLimiter({ kind: UNCOMPRESSED, intake, pass });
    this.#messages = intake === undefined ? call.requests : new MessageQueue();
    call.onWritten = () => this.#onWritten();
    call.onCancel = () => this.#close.soon(new MatrixError('UNAVAILABLE', 'Connection was lost'));
    void call.closed.then(() => {
      this.#release();
      this.#close.now(undefined);
    });
  }

  read(): void {
    try {
      while (this.#call.isOpen && !this.#isPaused && !this.#isDecompressing) {
        this.#release();
        if (!this.#deliverNext() && !this.#receive()) return;
      }
    } catch (error) {
      this.#fail(error);
    }
  }

  #link(): Link<Sent> {
    const call = this.#call;
    const { response, isResponseStream } = this.#options.method;
    return {
      write: (frame) => {
        if (!call.isOpen) return true;
        call.write(withPrefix(response, frame));
        this.#isBlocked ||= call.unsentBytes >= UNSENT_BYTES_MAX;
        return !this.#isBlocked;
      },
      end: () => {
        if (isResponseStream || call.hasResponded) call.end(OK);
        else call.end(toCallStatus(new MatrixError('INTERNAL', 'Stream ended without a response')));
      },
      destroy: (error) => this.#destroy(error),
      abort: () => call.reset(ERROR.enhanceYourCalm),
      pause: () => {
        this.#isPaused = true;
      },
      resume: () => {
        this.#isPaused = false;
        queueMicrotask(() => this.read());
      },
    };
  }

  /** Returns false if the next message is incomplete. */
  #deliverNext(): boolean {
    const { messageBytesMax } = this.#options;
    const { encoding } = this.#call;
    const prefix = this.#messages.peek();
    if (prefix !== undefined && prefix.length > messageBytesMax)
      throw messageTooLong(prefix.length, messageBytesMax);
    const message = this.#messages.read();
    if (message === undefined) return false;
    if (prefix?.isCompressed && encoding !== undefined) void this.#decompress(message, encoding);
    else this.#events.onFrame(this.#options.method.request.decode(message));
    return true;
  }

  /** Returns false if no more bytes have arrived. */
  #receive(): boolean {
    const call = this.#call;
    if (this.#limiter !== undefined && call.requests.unreadBytes > 0) {
      this.#limiter.push(call.requests.readBytes(CHUNK_BYTES));
      return true;
    }
    call.receiveMore();
    if (call.isHalfClosed && !this.#hasReportedEnd) {
      this.#hasReportedEnd = true;
      this.#events.onEnd();
    }
    return false;
  }

  /** Rejects only on a bug, which must crash the process. */
  async #decompress(compressed: Uint8Array, encoding: string): Promise<void> {
    const { messageBytesMax, method } = this.#options;
    this.#isDecompressing = true;
    try {
      this.#memory = this.#events.intake?.allocate?.(compressed.length);
      const message = await decompress(compressed, {
        encoding,
        onOutput: ({ bytes, totalBytes }) => {
          if (!this.#call.isOpen) throw new MatrixError('UNAVAILABLE', 'Connection was lost');
          if (totalBytes > messageBytesMax) {
            const text = `A message decompresses to more than ${messageBytesMax} bytes`;
            throw new MatrixError('TOO_LARGE', text);
          }
          this.#memory?.charge(bytes);
        },
      });
      if (this.#call.isOpen) this.#events.onFrame(method.request.decode(message));
    } catch (error) {
      this.#fail(error);
    }
    this.#isDecompressing = false;
    this.read();
  }

  #fail(error: unknown): void {
    this.#release();
    if (error instanceof DecodeError) this.#call.reset(ERROR.enhanceYourCalm);
    else if (error instanceof StatusError)
      this.#destroy(new MatrixError('INTERNAL', error.message), error.status.code);
    else if (error instanceof MatrixError) this.#destroy(error);
    else throw error;
  }

  #destroy(error: MatrixError, code?: number): void {
    if (!this.#close.soon(error)) return;
    const status = toCallStatus(error);
    this.#call.end({ ...status, code: code ?? status.code });
    // The status may wait behind unread responses, whose memory the receiver no longer counts.
    this.#call.resetAfter(LAST_READ_MS, ERROR.internal);
  }

  #onWritten(): void {
    if (!this.#isBlocked || this.#call.unsentBytes > 0 || !this.#call.isOpen) return;
    this.#isBlocked = false;
    this.#events.onDrain();
  }

  #release(): void {
    this.#memory?.release();
    this.#memory = undefined;
  }
}
