// One connection that carries frames. Flow control is that of TCP: who writes too much is told by
// `write`, and who does not read lets the other end wait. TLS will be another kind of socket here.
//
// A host that died without a word is noticed after 5 to 10 seconds: each end says something every
// 2.5 seconds, and is given up when four times nothing was heard. While the owner wants no frames
// some are read ahead, so that this goes on working.

import type { Socket } from 'node:net';
import { DecodeError } from '../../kernel/byte-codec.ts';
import { EMPTY } from '../../kernel/bytes.ts';
import type { Clock, Timer } from '../../kernel/clock.ts';
import { every } from '../../kernel/clock.ts';
import {
  FRAME_KINDS,
  type Frame,
  FrameReader,
  MESSAGE_BYTES_MAX,
  smallFrame,
} from '../streams/frame-reader.ts';
import type { Intake } from '../streams/link.ts';
import { MessageLimiter } from '../streams/message-limiter.ts';

export interface FrameSocketEvents {
  /** A larger frame breaks the connection. */
  readonly frameBytesMax?: number;
  readonly intake?: Intake | undefined;
  onFrame(frame: Frame): void;
  /** A frame is arriving slowly, and more of it has just come. */
  onProgress?(): void;
  /** After a `write` that answered false. */
  onDrain(): void;
  /** The last event, once, also after an own `destroy`. */
  onClose(reason: string): void;
}

const BEAT_MS = 2500;
const MISSED_BEATS_MAX = 4;
/** A frame that takes longer than this to arrive is reported, at this interval. */
const PROGRESS_MS = 250;
const BEAT = smallFrame(FRAME_KINDS.beat, EMPTY);
/** As much as HTTP/2 takes ahead here, in the 64 KiB in which Node reads, or fewer bytes. */
const CHUNKS_AHEAD_MAX = 64;
/** After an end in order: as long as nothing moves. Then the other end has had its chance. */
const LINGER_MS = 10_000;
/** However much moves: one that reads nothing can still send. */
const LINGER_MS_MAX = 60_000;

export class FrameSocket {
  readonly #socket: Socket;
  readonly #clock: Clock;
  #events: FrameSocketEvents | undefined;
  readonly #reader = new FrameReader(free);
  #limiter: MessageLimiter | undefined;
  readonly #beat: Timer;
  #linger: Timer | undefined;
  /** When the incomplete frame began to arrive, or was last reported. */
  #arrivingSince: number | undefined;
  #missedBeats = 0;
  #hasWritten = false;
  #isPaused = false;
  /** Nothing that comes is of interest any more. */
  #isOver = false;
  #reason = 'Connection was lost';

  constructor(socket: Socket, clock: Clock) {
    this.#socket = socket;
    this.#clock = clock;
    this.#beat = every(clock, BEAT_MS, () => this.#tick());
    socket.on('data', (chunk: Buffer) => this.#take(chunk));
    socket.on('drain', () => this.#events?.onDrain());
    socket.on('error', () => {}); // The close that follows tells it.
    socket.on('close', () => this.#close());
  }

  /** Who hears of it from now on. The first one comes in the turn in which this was made. */
  listen(events: FrameSocketEvents): void {
    const { intake, frameBytesMax = MESSAGE_BYTES_MAX } = events;
    this.#events = events;
    this.#reader.bodyBytesMax = frameBytesMax;
    if (intake === undefined) return;
    const pass = (bytes: Buffer): void => this.#reader.push(bytes);
    this.#limiter = new MessageLimiter({ kind: FRAME_KINDS.message, intake, pass });
    for (const chunk of this.#reader.takeRest()) this.#push(chunk);
  }

  /** False asks to wait for `onDrain`. The bytes must stay as they are. */
  write(...parts: readonly Uint8Array[]): boolean {
    this.#hasWritten = true;
    const [only, ...others] = parts;
    if (only !== undefined && others.length === 0) return this.#socket.write(only);
    // All of them leave with one call of the system.
    this.#socket.cork();
    const accepted = parts.map((part) => this.#socket.write(part));
    this.#socket.uncork();
    return accepted.at(-1) ?? true;
  }

  pause(): void {
    this.#isPaused = !this.#socket.destroyed;
  }

  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    queueMicrotask(() => this.#deliver());
  }

  /** What was written still arrives. Nothing is handed out any more but the close. */
  finish(): void {
    this.#isOver = true;
    this.#beat.cancel();
    // What came before a close is still handed out, and may be the reason to finish.
    if (this.#socket.destroyed) return;
    this.#socket.end();
    this.#socket.resume();
    // Node's own timer, as it knows whether bytes still leave.
    this.#socket.setTimeout(LINGER_MS, () => this.#socket.destroy());
    this.#linger ??= this.#clock.after(LINGER_MS_MAX, () => this.#socket.destroy());
  }

  destroy(): void {
    this.#isOver = true;
    this.#socket.destroy();
  }

  #take(chunk: Buffer): void {
    this.#missedBeats = 0;
    if (this.#isOver) return;
    this.#push(chunk);
    this.#deliver();
    this.#reportProgress();
    if (this.#isPaused && this.#reader.chunks >= CHUNKS_AHEAD_MAX) this.#socket.pause();
  }

  #reportProgress(): void {
    if (this.#reader.isEmpty || this.#isOver) return;
    const now = this.#clock.now();
    this.#arrivingSince ??= now;
    if (now - this.#arrivingSince < PROGRESS_MS) return;
    this.#arrivingSince = now;
    this.#events?.onProgress?.();
  }

  #push(chunk: Buffer): void {
    try {
      if (this.#limiter === undefined) this.#reader.push(chunk);
      else if (!this.#isOver) this.#limiter.push(chunk);
    } catch (error) {
      this.#fail(error);
    }
  }

  #fail(error: unknown): void {
    if (!(error instanceof DecodeError)) throw error;
    this.#reason = error.message;
    this.destroy();
  }

  #deliver(): void {
    try {
      while (!this.#isPaused && !this.#isOver) {
        const frame = this.#reader.next();
        if (frame === undefined) break;
        this.#arrivingSince = undefined;
        if (frame.kind !== FRAME_KINDS.beat) this.#events?.onFrame(frame);
      }
    } catch (error) {
      this.#fail(error);
    }
    if (!this.#isPaused && this.#socket.isPaused()) this.#socket.resume();
  }

  #tick(): void {
    // Who does not read cannot hear anything either.
    if (!this.#socket.isPaused()) this.#missedBeats += 1;
    if (this.#missedBeats >= MISSED_BEATS_MAX) {
      this.#reason = 'Connection fell silent';
      this.destroy();
      return;
    }
    // What still waits to leave says enough when it does.
    if (!this.#hasWritten && this.#socket.writableLength === 0) this.#socket.write(BEAT);
    this.#hasWritten = false;
  }

  #close(): void {
    this.#beat.cancel();
    this.#linger?.cancel();
    // What came before the end still counts, and is not much.
    this.#isPaused = false;
    this.#deliver();
    this.#events?.onClose(this.#reason);
  }
}

/**
 * Gives the memory of a chunk back at once, if it is its own: V8 would go through all of the heap
 * for every 64 MiB of them. Node 20 has no way to do that.
 */
function free({ buffer, length }: Buffer): void {
  if (buffer instanceof ArrayBuffer && buffer.byteLength === length) buffer.transfer?.(0);
}
