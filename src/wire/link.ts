// One stream of frames between two processes, whatever carries it. It behaves as TCP does: frames
// arrive whole, once and in order, or the stream breaks.

import type { MatrixError } from '../kernel/errors.ts';

/** One end of a stream, for sending. After its close every method does nothing. */
export interface Link<Sent> {
  /** Takes the frame in any case. False asks to wait for `onDrain` before the next one. */
  write(frame: Sent): boolean;
  /** Nothing more from this end: what was written still arrives. */
  end(): void;
  /** Breaks the stream. The accepting end may say why, and the other end gets that error. */
  destroy(error: MatrixError): void;
  /** Stops `onFrame` after at most a few more frames, until `resume`. The sender feels it. */
  pause(): void;
  resume(): void;
}

/** One end of a stream, for receiving. Never called from within a method of the link. */
export interface LinkEvents<Received> {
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

/** Of an end that listens to nothing. */
export const DEAF: LinkEvents<unknown> = { onFrame() {}, onDrain() {}, onEnd() {}, onClose() {} };
