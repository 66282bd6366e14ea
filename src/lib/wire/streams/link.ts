// A stream of frames between two processes, independent of the transport. As in TCP, frames arrive
// intact, once and in order, or the stream fails.

import type { MatrixError } from '../../kernel/errors.ts';

/** The sending side of one end of a stream. All methods do nothing after the stream has closed. */
export interface Link<Sent> {
  /** Always accepts the frame. False means that the caller should wait for `onDrain`. */
  write(frame: Sent): boolean;
  /** Half-closes the stream. Frames already written are still delivered. */
  end(): void;
  /** Aborts the stream. If this is the accepting end, the peer receives the error. */
  destroy(error: MatrixError): void;
  /** Aborts the stream and frees unsent data. The peer sees only a lost connection. */
  abort?(): void;
  /** Stops `onFrame` after at most a few more frames, until `resume`. Applies backpressure. */
  pause(): void;
  resume(): void;
}

/** The node's end of a stream that a client has opened. */
export interface ClientLink<Sent> extends Link<Sent> {
  /** Set if gRPC carries the stream instead of the native protocol. */
  readonly isGrpc?: true;
  /** The connection, which may have a client certificate. Read it only when the stream opens. */
  readonly socket: { readonly remoteAddress?: string | undefined; readonly encrypted?: boolean };
  /** From the metadata of a gRPC stream. */
  readonly authorization?: string | undefined;
  /** Exempts the connection from the limits for anonymous ones. */
  markAuthorized?(): void;
}

/** The callbacks of one end of a stream. None runs during a call to a method of its `Link`. */
export interface LinkEvents<Received> {
  /** Set by an accepting end that limits how much is buffered for it. */
  readonly intake?: Intake;
  onFrame(frame: Received): void;
  /**
   * More of a slowly arriving frame was received. Called a few times per second. gRPC streams
   * cannot report this.
   */
  onProgress?(): void;
  onDrain(): void;
  /**
   * No more frames will arrive. grpc-js also reports this for an interrupted stream, before the
   * error, so a stream that must be complete has to mark its end in a frame.
   */
  onEnd(): void;
  /**
   * The last event. It is called exactly once, also after a local `destroy`. The error is undefined
   * if both ends finished normally, UNAVAILABLE if the connection was refused or lost, and
   * otherwise the error that the peer sent.
   */
  onClose(error: MatrixError | undefined): void;
}

/** The receiver's memory budget, which decides if a message is buffered (`message-limiter.ts`). */
export interface Intake {
  /** Reserves memory for a message, or for one field of a split message. False if none is free. */
  reserve(bytes: number): boolean;
  /** More of the reserved bytes have arrived. */
  onProgress(isComplete: boolean): void;
  /** Called after `reserve` has returned false for this field. */
  onDiscarded(field: DiscardedField): void;
  /** Counts a message that is being decompressed. Throws OVERLOADED if it does not fit. */
  allocate?(bytes: number): HeldMemory;
}

export interface HeldMemory {
  /** Throws OVERLOADED if these further bytes do not fit. */
  charge(bytes: number): void;
  release(): void;
}

export interface DiscardedField {
  readonly field: number;
  /** The varint in field 1 of the discarded message (an operation's id), or 0 if it has none. */
  readonly firstNumber: number;
}

export const NOOP_EVENTS: LinkEvents<unknown> = {
  onFrame() {},
  onDrain() {},
  onEnd() {},
  onClose() {},
};
