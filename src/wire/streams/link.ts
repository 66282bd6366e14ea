// One stream of frames between two processes, whatever carries it. It behaves as TCP does: frames
// arrive whole, once and in order, or the stream breaks.

import type { MatrixError } from '../../kernel/errors.ts';

/** One end of a stream, for sending. After its close every method does nothing. */
export interface Link<Sent> {
  /** Takes the frame in any case. False asks to wait for `onDrain` before the next one. */
  write(frame: Sent): boolean;
  /** Nothing more from this end: what was written still arrives. */
  end(): void;
  /** Breaks the stream. The accepting end may say why, and the other end gets that error. */
  destroy(error: MatrixError): void;
  /** Breaks the stream and frees what it has not sent. The other end only sees a loss. */
  abort?(): void;
  /** Stops `onFrame` after at most a few more frames, until `resume`. The sender feels it. */
  pause(): void;
  resume(): void;
}

/** One end of a stream, for receiving. Never called from within a method of the link. */
export interface LinkEvents<Received> {
  /** Of an accepting end that limits what is buffered for it. */
  readonly intake?: Intake;
  onFrame(frame: Received): void;
  /**
   * A frame is arriving slowly, and more of it has just come. Repeats a few times a second. gRPC
   * streams cannot report this.
   */
  onProgress?(): void;
  onDrain(): void;
  /**
   * No frame will come any more. A stream that was cut off may say so too before it reports its
   * loss (grpc-js does), so whatever must be whole says in a frame that it is.
   */
  onEnd(): void;
  /**
   * The last event, exactly once, also after an own `destroy`. Without error when both ends ended
   * in order. UNAVAILABLE when the connection was refused or lost, otherwise the word of the other
   * end.
   */
  onClose(error: MatrixError | undefined): void;
}

/** Decides by its length whether a large message is buffered (`message-limiter.ts`). */
export interface Intake {
  /** False if there is no memory for a message, or for a field of one that is being split. */
  reserve(bytes: number): boolean;
  /** More of the reserved bytes have arrived. */
  onProgress(isComplete: boolean): void;
  /** Follows the `reserve` that refused this field. */
  onDiscarded(field: DiscardedField): void;
}

export interface DiscardedField {
  readonly field: number;
  /** Field 1 of the message in that field. */
  readonly firstNumber: number;
}

/** Of an end that listens to nothing. */
export const NOOP_EVENTS: LinkEvents<unknown> = {
  onFrame() {},
  onDrain() {},
  onEnd() {},
  onClose() {},
};
