// Writes the frames of a connection, with one write to the socket for each turn of the event loop.
// Only one write is in flight, so unsent bytes stay with their responses, which take turns.

import type { Socket } from 'node:net';
import type { Clock, Timer } from '../../kernel/clock.ts';
import type { FloodGuard } from './flood-guard.ts';
import { type FrameHeader, FrameWriter, uint32s } from './frame-writer.ts';
import { NO_TABLE } from './hpack.ts';
import { DEFAULT_WINDOW_BYTES, ERROR, FLAG, FRAME, PAYLOAD_BYTES_MAX } from './protocol.ts';
import type { Response } from './response.ts';

export interface SenderOptions {
  readonly socket: Socket;
  readonly clock: Clock;
  readonly guard: FloodGuard;
  /** The last frame of the stream was passed to the socket. */
  onComplete(streamId: number): void;
  /** The socket has taken frames of responses. */
  onProgress(): void;
}

/** Once a socket write has this size, no more DATA frames are added to it. */
const WRITE_BYTES = 1024 * 1024;
/** Only a tiny window makes a frame this small while more bytes wait. */
const TINY_FRAME_BYTES = 1024;
/** grpc-go sends this ping after most responses. Its acknowledgement waits for the next write. */
const BANDWIDTH_PING = Buffer.of(2, 4, 16, 16, 9, 14, 7, 7);
const PING_ACK_MS_MAX = 20;
/** All connections share one writer, which is safe because each flush empties it synchronously. */
const WRITER = new FrameWriter();

export class Sender {
  /** The send window of the connection. */
  windowBytes = DEFAULT_WINDOW_BYTES;
  /** The send window of a new stream. */
  initialWindowBytes = DEFAULT_WINDOW_BYTES;
  /** The client has limited its header table, which the next block must confirm. */
  owesTableSize = false;
  readonly #options: SenderOptions;
  #control: { readonly header: FrameHeader; readonly payload: Uint8Array }[] = [];
  /** The responses that have changed since the last write. */
  #woken = new Set<Response>();
  /** The responses that wait for the connection's window or for the next write, in turn. */
  readonly #waiting = new Set<Response>();
  /** The responses with frames in the write that is in flight. */
  #written: Response[] = [];
  #ackTimer: Timer | undefined;
  #state: 'idle' | 'scheduled' | 'writing' | 'closed' = 'idle';

  constructor(options: SenderOptions) {
    this.#options = options;
  }

  get queuedControlFrames(): number {
    return this.#control.length;
  }

  /** Queues a frame that precedes those of all responses. */
  control(type: number, streamId: number, payload: Uint8Array, flags = 0): void {
    this.#control.push({ header: { type, flags, streamId }, payload });
    this.#schedule();
  }

  acknowledgePing(payload: Uint8Array): void {
    this.#control.push({ header: { type: FRAME.ping, flags: FLAG.ack, streamId: 0 }, payload });
    if (!BANDWIDTH_PING.equals(payload)) this.#schedule();
    else this.#ackTimer ??= this.#options.clock.after(PING_ACK_MS_MAX, () => this.#schedule());
  }

  /** Call it when the response has something new to send, or its window has grown. */
  wake(response: Response): void {
    this.#woken.add(response);
    this.#schedule();
  }

  growWindow(bytes: number): void {
    this.windowBytes += bytes;
    if (this.#waiting.size > 0) this.#schedule();
  }

  forget(response: Response): void {
    this.#woken.delete(response);
    this.#waiting.delete(response);
  }

  #schedule(): void {
    if (this.#state !== 'idle') return;
    this.#state = 'scheduled';
    this.#options.clock.soon(this.#flush);
  }

  /** Passes what can be sent now to the socket, and nothing afterwards. */
  close(): void {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    const { socket } = this.#options;
    const parts = this.#encode();
    if (socket.writable) for (const part of parts) socket.write(part);
    for (const { owner, isComplete } of this.#written.splice(0))
      owner.close(isComplete && socket.writable);
  }

  readonly #flush = (): void => {
    if (this.#state === 'closed') return;
    const { socket, onComplete } = this.#options;
    const parts = this.#encode();
    this.#state = parts.length === 0 ? 'idle' : 'writing';
    // Corking sends all parts with one system call.
    if (parts.length > 1) socket.cork();
    for (const [at, part] of parts.entries())
      socket.write(part, at === parts.length - 1 ? this.#onWritten : undefined);
    if (parts.length > 1) socket.uncork();
    for (const { streamId, isComplete } of this.#written) if (isComplete) onComplete(streamId);
  };

  /** After an error, the socket's close event ends the streams. */
  readonly #onWritten = (error?: Error | null): void => {
    if (this.#state === 'closed' || error) return;
    if (this.#written.length > 0) this.#options.onProgress();
    for (const { owner } of this.#written.splice(0)) owner.onWritten();
    if (this.#state !== 'writing') return;
    this.#state = 'idle';
    const hasData = this.#waiting.size > 0 && this.windowBytes > 0;
    if (hasData || this.#control.length + this.#woken.size > 0) this.#schedule();
  };

  #encode(): readonly Uint8Array[] {
    for (const { header, payload } of this.#control) WRITER.frame(header, payload);
    this.#control = [];
    this.#ackTimer?.cancel();
    this.#ackTimer = undefined;
    // New responses must not overtake the waiting ones, or those would never be sent.
    const mustQueue = this.#waiting.size > 0;
    for (const response of this.#woken)
      if (!this.#waiting.has(response)) this.#advance(response, mustQueue ? 0 : this.#roomBytes());
    // With `clear()`, minor GCs could not free the responses (`kernel/in-flight.ts`).
    this.#woken = new Set();
    for (const response of this.#waiting) {
      if (this.#roomBytes() === 0) break;
      this.#waiting.delete(response);
      this.#advance(response, this.#roomBytes());
    }
    return WRITER.take();
  }

  /** Encodes at most one DATA frame, and the header blocks that are due around it. */
  #advance(response: Response, roomBytes: number): void {
    const { streamId, headers, trailers } = response;
    const lengthBefore = WRITER.length;
    if (headers !== undefined) this.#encodeBlock(headers, { streamId, flags: 0 });
    response.headers = undefined;
    const allowedBytes = Math.min(response.queuedBytes, this.windowOf(response));
    const bytes = Math.min(allowedBytes, roomBytes);
    if (bytes > 0) {
      WRITER.header({ type: FRAME.data, flags: 0, streamId }, bytes);
      response.moveTo(WRITER, bytes);
      this.windowBytes -= bytes;
    }
    if (allowedBytes > bytes) this.#waiting.add(response);
    if (trailers !== undefined && response.queuedBytes === 0) {
      this.#encodeBlock(trailers, { streamId, flags: FLAG.endStream });
      response.trailers = undefined;
      response.isComplete = true;
      // This tells a client that still sends to stop (RFC 9113, 8.1). In a later write, it could
      // reach nginx after it has reused the connection, and would fail that request.
      if (!response.owner.isHalfClosed)
        WRITER.frame({ type: FRAME.rstStream, flags: 0, streamId }, uint32s(ERROR.none));
    }
    if (WRITER.length === lengthBefore) return;
    this.#written.push(response);
    const isTiny = bytes > 0 && bytes < TINY_FRAME_BYTES && response.queuedBytes > 0;
    if (isTiny) this.#options.guard.spend('tinyFrame');
    else this.#options.guard.earn('response', bytes);
  }

  windowOf(response: Response): number {
    return this.initialWindowBytes + response.windowOffset;
  }

  #roomBytes(): number {
    return WRITER.length < WRITE_BYTES ? Math.min(this.windowBytes, PAYLOAD_BYTES_MAX) : 0;
  }

  #encodeBlock(fields: Uint8Array, { streamId, flags }: Omit<FrameHeader, 'type'>): void {
    let block = this.owesTableSize ? Buffer.concat([NO_TABLE, fields]) : fields;
    this.owesTableSize = false;
    let header: FrameHeader = { type: FRAME.headers, flags, streamId };
    for (; block.length > PAYLOAD_BYTES_MAX; block = block.subarray(PAYLOAD_BYTES_MAX)) {
      WRITER.frame(header, block.subarray(0, PAYLOAD_BYTES_MAX));
      header = { type: FRAME.continuation, flags: 0, streamId };
    }
    WRITER.frame({ type: header.type, flags: header.flags | FLAG.endHeaders, streamId }, block);
  }
}
