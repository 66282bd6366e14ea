// A socket that carries frames. It relies on TCP flow control: `write` reports backpressure, and a
// receiver that stops reading blocks the sender. The socket may be a TLS socket.
//
// Each end sends data or a keepalive every 2.5 seconds, and closes the connection after four
// intervals without input. A dead host is therefore detected within 5 to 10 seconds. While paused,
// the socket reads ahead a limited amount, so that this detection keeps working.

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
  /** A larger frame closes the connection. */
  readonly frameBytesMax?: number;
  readonly intake?: Intake | undefined;
  onFrame(frame: Frame): void;
  /** More of a slowly arriving frame was received. */
  onProgress?(): void;
  /** Follows a `write` that returned false. */
  onDrain(): void;
  /** The last event. It is called once, also after a local `destroy`. */
  onClose(reason: string): void;
}

const BEAT_MS = 2500;
const MISSED_BEATS_MAX = 4;
/** A client may be paused for as long as on a gRPC connection. */
const CLIENT_MISSED_BEATS_MAX = (2 * 3_600_000 + 30_000) / BEAT_MS;
/** A frame that takes longer than this to arrive is reported, at this interval. */
const PROGRESS_MS = 250;
const BEAT = smallFrame(FRAME_KINDS.beat, EMPTY);
/** The read-ahead limit, in Node's chunks of up to 64 KiB. It matches our HTTP/2 window. */
const CHUNKS_AHEAD_MAX = 64;
/** After a graceful close, the socket is destroyed when it has been idle for this long. */
const LINGER_MS = 10_000;
/** The limit on lingering even with activity, because a peer that does not read can still send. */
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
  #missedBeatsMax = MISSED_BEATS_MAX;
  #hasWritten = false;
  #isPaused = false;
  /** True once further input is ignored. */
  #isOver = false;
  #reason = 'Connection was lost';

  constructor(socket: Socket, clock: Clock) {
    this.#socket = socket;
    this.#clock = clock;
    this.#beat = every(clock, BEAT_MS, () => this.#tick());
    socket.on('data', (chunk: Buffer) => this.#take(chunk));
    socket.on('drain', () => this.#events?.onDrain());
    socket.on('error', () => {}); // The close event that follows reports it.
    socket.on('close', () => this.#close());
  }

  get socket(): Socket {
    return this.#socket;
  }

  /** Sets or replaces the listener. Make the first call in the same tick as the constructor. */
  listen(events: FrameSocketEvents): void {
    const { intake, frameBytesMax = MESSAGE_BYTES_MAX } = events;
    this.#events = events;
    this.#reader.bodyBytesMax = frameBytesMax;
    if (intake === undefined) return;
    const pass = (bytes: Buffer): void => this.#reader.push(bytes);
    this.#limiter = new MessageLimiter({ kind: FRAME_KINDS.message, intake, pass });
    for (const chunk of this.#reader.takeRest()) this.#push(chunk);
  }

  /** Returns false if the caller should wait for `onDrain`. The bytes must not be modified. */
  write(...parts: readonly Uint8Array[]): boolean {
    this.#hasWritten = true;
    const [only, ...others] = parts;
    if (only !== undefined && others.length === 0) return this.#socket.write(only);
    // Corking sends all parts with one system call.
    this.#socket.cork();
    const accepted = parts.map((part) => this.#socket.write(part));
    this.#socket.uncork();
    return accepted.at(-1) ?? true;
  }

  /** For a client's connection. If its host is dead, TCP gives up on our keepalives earlier. */
  toleratePauses(): void {
    this.#missedBeatsMax = CLIENT_MISSED_BEATS_MAX;
  }

  pause(): void {
    this.#isPaused = !this.#socket.destroyed;
  }

  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    queueMicrotask(() => this.#deliver());
  }

  /** Closes gracefully. Written data is still sent, and `onClose` is the only further event. */
  finish(): void {
    this.#isOver = true;
    this.#beat.cancel();
    // Frames received before a close are still delivered, and their handler may call `finish`.
    if (this.#socket.destroyed) return;
    this.#socket.end();
    this.#socket.resume();
    // Uses Node's socket timeout, because only Node knows whether data is still being sent.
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
    // A paused socket cannot receive keepalives.
    if (!this.#socket.isPaused()) this.#missedBeats += 1;
    if (this.#missedBeats >= this.#missedBeatsMax) {
      this.#reason = 'Connection timed out: no keepalive received';
      this.destroy();
      return;
    }
    // Data that is waiting to be sent serves as the keepalive.
    if (!this.#hasWritten && this.#socket.writableLength === 0) this.#socket.write(BEAT);
    this.#hasWritten = false;
  }

  #close(): void {
    this.#beat.cancel();
    this.#linger?.cancel();
    // Deliver the frames that arrived before the close. The read-ahead limit bounds them.
    this.#isPaused = false;
    this.#deliver();
    this.#events?.onClose(this.#reason);
  }
}

/**
 * Frees a chunk immediately if it owns its memory. Otherwise V8 runs a full GC for every 64 MiB of
 * chunks.
 */
function free({ buffer, length }: Buffer): void {
  if (buffer instanceof ArrayBuffer && buffer.byteLength === length) buffer.transfer(0);
}
