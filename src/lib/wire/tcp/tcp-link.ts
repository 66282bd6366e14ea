// One end of a stream on a dedicated TCP connection (ADR 0033). Each end sends an `end` frame, so
// that an interrupted connection is never mistaken for a graceful close.

import type { Socket } from 'node:net';
import { EMPTY } from '../../kernel/bytes.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { decodeError } from '../protobuf/error-codec.ts';
import type { MessageCodec } from '../protobuf/message-codec.ts';
import { toTrailer } from '../protobuf/status.ts';
import {
  FRAME_KINDS,
  type Frame,
  HEAD_BYTES,
  MESSAGE_BYTES_MAX,
  smallFrame,
  writeHead,
} from '../streams/frame-reader.ts';
import type { ClientLink, Intake, LinkEvents } from '../streams/link.ts';
import { OneClose } from '../streams/one-close.ts';
import type { FrameSocket, FrameSocketEvents } from './frame-socket.ts';

export interface TcpLinkOptions<Sent, Received> {
  readonly frames: FrameSocket;
  readonly sent: Pick<MessageCodec<Sent, unknown>, 'encodeWithHeader'>;
  readonly received: Pick<MessageCodec<never, Received>, 'decode'>;
  /** The accepting end sends an error when it aborts the stream. The dialing end disconnects. */
  readonly side: 'dialled' | 'accepted';
  /** Receives this link and returns its event handlers. */
  readonly accept: (link: ClientLink<Sent>) => LinkEvents<Received>;
  /** Called by `markAuthorized`. */
  readonly onAuthorized?: ((socket: Socket) => void) | undefined;
}

const END = smallFrame(FRAME_KINDS.end, EMPTY);

export class TcpLink<Sent, Received> implements ClientLink<Sent>, FrameSocketEvents {
  readonly #options: TcpLinkOptions<Sent, Received>;
  readonly #frames: FrameSocket;
  readonly #events: LinkEvents<Received>;
  readonly #close = new OneClose((error) => this.#events.onClose(error));
  #hasEnded = false;
  #hasOtherEnded = false;

  constructor(options: TcpLinkOptions<Sent, Received>) {
    this.#options = options;
    this.#frames = options.frames;
    this.#events = options.accept(this);
    this.#frames.listen(this);
  }

  get socket(): Socket {
    return this.#frames.socket;
  }

  get intake(): Intake | undefined {
    return this.#events.intake;
  }

  write(message: Sent): boolean {
    if (this.#close.isClosed || this.#hasEnded) return true;
    const parts = this.#options.sent.encodeWithHeader(HEAD_BYTES, message);
    const bytes = parts.reduce((sum, part) => sum + part.length, -HEAD_BYTES);
    if (bytes > MESSAGE_BYTES_MAX) {
      this.destroy(new MatrixError('UNAVAILABLE', `Frame of ${bytes} bytes is too large`));
      return true;
    }
    const [head] = parts;
    if (head !== undefined) writeHead(head, FRAME_KINDS.message, bytes);
    return this.#frames.write(...parts);
  }

  end(): void {
    if (this.#close.isClosed || this.#hasEnded) return;
    this.#hasEnded = true;
    this.#frames.write(END);
    if (this.#hasOtherEnded && this.#close.soon(undefined)) this.#frames.finish();
  }

  destroy(error: MatrixError): void {
    if (!this.#close.soon(error)) return;
    if (this.#options.side === 'dialled') {
      this.#frames.destroy();
      return;
    }
    this.#frames.write(smallFrame(FRAME_KINDS.error, toTrailer(error)));
    this.#frames.finish();
  }

  abort(): void {
    this.#frames.destroy();
  }

  markAuthorized(): void {
    this.#frames.toleratePauses();
    this.#options.onAuthorized?.(this.socket);
  }

  pause(): void {
    this.#frames.pause();
  }

  resume(): void {
    this.#frames.resume();
  }

  onFrame({ kind, body }: Frame): void {
    if (this.#close.isClosed) return;
    if (kind === FRAME_KINDS.message && !this.#hasOtherEnded) this.#take(body);
    else if (kind === FRAME_KINDS.end && !this.#hasOtherEnded) this.#takeEnd();
    else this.#break(kind === FRAME_KINDS.error ? decodeError(body) : undefined);
  }

  onProgress(): void {
    this.#close.unlessClosed(() => this.#events.onProgress?.());
  }

  onDrain(): void {
    this.#close.unlessClosed(() => this.#events.onDrain());
  }

  onClose(reason: string): void {
    this.#close.now(new MatrixError('UNAVAILABLE', reason));
  }

  #take(body: Uint8Array): void {
    let message: Received;
    try {
      message = this.#options.received.decode(body);
    } catch (error) {
      if (!(error instanceof MatrixError)) throw error;
      this.destroy(new MatrixError('UNAVAILABLE', error.text));
      return;
    }
    this.#events.onFrame(message);
  }

  #takeEnd(): void {
    this.#hasOtherEnded = true;
    this.#events.onEnd();
    if (!this.#hasEnded || this.#close.isClosed) return;
    this.#close.now(undefined);
    this.#frames.finish();
  }

  /** Closes after an error frame or a protocol violation. Only the dialing end trusts the error. */
  #break(peerError: MatrixError | undefined): void {
    const isTrusted = peerError !== undefined && this.#options.side === 'dialled';
    this.#close.now(isTrusted ? peerError : new MatrixError('UNAVAILABLE', 'Connection was lost'));
    this.#frames.destroy();
  }
}
