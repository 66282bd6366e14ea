// The server's end of an HTTP/2 connection (RFC 9113): its streams, and what each frame does to
// them. A violation of the protocol ends the connection, unless it concerns only one request.

import type { Socket } from 'node:net';
import { EMPTY } from '../../kernel/bytes.ts';
import { afterSilence, type Clock, type Timer } from '../../kernel/clock.ts';
import { InFlightMap } from '../../kernel/in-flight.ts';
import { FloodGuard, flooded } from './flood-guard.ts';
import { type Frame, FrameReader, readUint31 } from './frame-reader.ts';
import { uint32s } from './frame-writer.ts';
import { checkPriority, type HeaderBlock, HeaderBlocks } from './header-blocks.ts';
import { HEADER_LIST_BYTES_MAX } from './hpack.ts';
import { Keepalive } from './keepalive.ts';
import {
  ConnectionError,
  DEFAULT_WINDOW_BYTES,
  ERROR,
  type ErrorCode,
  FLAG,
  FRAME,
  UINT31_MAX,
} from './protocol.ts';
import { ReceiveWindow, WINDOW_BYTES } from './receive-window.ts';
import { isRegularField, RequestParser } from './request-headers.ts';
import { ResetPacer } from './reset-pacer.ts';
import { Sender } from './sender.ts';
import { encodeSettings, readSettings, windowTooLarge } from './settings.ts';
import { Stream } from './stream.ts';

export interface ConnectionOptions {
  readonly clock: Clock;
  /** The callback must set the stream's listener before it returns. */
  onStream(stream: Stream, connection: Connection): void;
}

/** Clients queue further requests until a stream is free. */
const STREAMS_MAX = 1024;
/** How many reset streams are remembered, so that their frames still in flight are ignored. */
const RECENT_RESETS_MAX = 128;
/** The control frames that may wait for the socket, besides one for each stream. */
const UNSENT_ACKS_MAX = 4096;
/** The flood guard charges this many bytes of headers like one frame, which takes as long. */
const HEADER_BYTES_PER_COST = 8 * 1024;
/** It charges a change of the windows of this many streams like one frame too. */
const STREAMS_PER_COST = 64;
/**
 * How long a client may take to read the rest and to close its side. Megabytes can still be on
 * their way, and a closed socket would answer the client's window updates with a TCP reset.
 */
const LINGER_MS = { graceful: 120_000, abrupt: 1000 } as const;
/** How long the final GOAWAY waits for a client to confirm the first one. */
const GO_AWAY_MS_MAX = 60_000;
const PINGS = { keepalive: Buffer.from('liveness'), goAway: Buffer.from('draining') } as const;

export class Connection {
  readonly socket: Socket;
  readonly #options: ConnectionOptions;
  readonly #reader = new FrameReader((frame) => this.#onFrame(frame));
  readonly #blocks = new HeaderBlocks();
  readonly #requests = new RequestParser();
  readonly #window = new ReceiveWindow();
  readonly #guard = new FloodGuard();
  readonly #sender: Sender;
  readonly #keepalive: Keepalive;
  readonly #pacer: ResetPacer;
  readonly #streams = new InFlightMap<number, Stream>();
  readonly #recentResets = new Set<number>();
  #streamsMax = STREAMS_MAX;
  /** The highest id that the client has used, and the highest that was passed to `onStream`. */
  #lastId = 0;
  #lastAcceptedId = 0;
  /** When the current chunk was read. */
  #now = 0;
  #hasSettings = false;
  /** `warned`: the first GOAWAY was sent. `draining`: the second was, and no stream is accepted. */
  #state: 'open' | 'warned' | 'draining' | 'closed' = 'open';
  /** Limits the state `warned`, and later the wait for the socket to close. */
  #timer: Timer | undefined;

  /** Takes over the socket, whose next bytes must be the client's preface. */
  constructor(socket: Socket, options: ConnectionOptions) {
    const { clock } = options;
    this.socket = socket;
    this.#options = options;
    this.#sender = new Sender({
      socket,
      clock,
      guard: this.#guard,
      onComplete: (id) => this.#onComplete(id),
      onProgress: () => this.#keepalive.noteProgress(),
    });
    this.#keepalive = new Keepalive({
      clock,
      sendPing: () => this.#sender.control(FRAME.ping, 0, PINGS.keepalive),
      awaitedHeaders: () =>
        this.#hasSettings ? (this.#blocks.streamId ?? this.#reader.headersStreamId) : 0,
      onTick: () => this.#guard.refill(),
      onTimeout: () => socket.destroy(),
    });
    this.#pacer = new ResetPacer(socket, clock);
    const settings = encodeSettings({
      maxConcurrentStreams: STREAMS_MAX,
      initialWindowSize: WINDOW_BYTES,
      maxHeaderListSize: HEADER_LIST_BYTES_MAX,
    });
    this.#sender.control(FRAME.settings, 0, settings);
    this.#sender.control(FRAME.windowUpdate, 0, uint32s(WINDOW_BYTES - DEFAULT_WINDOW_BYTES));
    socket.on('data', (chunk: Buffer) => this.#onChunk(chunk));
    socket.on('end', () => this.#end(LINGER_MS.abrupt));
    socket.on('error', () => {}); // The close event that follows reports it.
    socket.on('close', () => {
      this.#end(0);
      this.#timer?.cancel();
    });
  }

  get streams(): Iterable<Stream> {
    return this.#streams.values();
  }

  /** Raises the limit on concurrent streams. */
  allowStreams(count: number): void {
    if (count <= this.#streamsMax) return;
    this.#streamsMax = count;
    this.#sender.control(FRAME.settings, 0, encodeSettings({ maxConcurrentStreams: count }));
  }

  /**
   * Tells the client to use another connection, and closes this one after its last stream. The
   * final GOAWAY follows a round trip later, so that no request on its way is refused (6.8).
   */
  goAway(): void {
    if (this.#state !== 'open') return;
    this.#state = 'warned';
    this.#sender.control(FRAME.goAway, 0, uint32s(UINT31_MAX, ERROR.none));
    this.#sender.control(FRAME.ping, 0, PINGS.goAway);
    this.#timer = afterSilence(this.#options.clock, GO_AWAY_MS_MAX, () => this.refuseStreams());
  }

  /** Sends the final GOAWAY at once. The client repeats the refused requests elsewhere. */
  refuseStreams(): void {
    if (this.#state === 'draining' || this.#state === 'closed') return;
    this.#state = 'draining';
    this.#sendGoAway(ERROR.none);
    this.#endIfDrained();
  }

  /** Sends the responses that are ready, and aborts all other streams. */
  close(): void {
    this.refuseStreams();
    this.#end(LINGER_MS.abrupt);
  }

  #onChunk(chunk: Buffer): void {
    if (this.#state === 'closed') return;
    this.#now = this.#options.clock.now();
    this.#keepalive.noteProgress();
    try {
      this.#reader.push(chunk);
      this.#pacer.endChunk(this.#now);
    } catch (error) {
      if (!(error instanceof ConnectionError)) throw error;
      this.#sendGoAway(error.code, error.message);
      this.#end(LINGER_MS.abrupt);
      // A flood must cost nothing while the client gets time to read the reason.
      this.socket.pause();
    }
  }

  #onFrame(frame: Frame): void {
    const { type } = frame;
    if (this.#state === 'closed' || this.socket.destroyed) return;
    if (!this.#hasSettings && type !== FRAME.settings)
      throw new ConnectionError(ERROR.protocol, 'The first frame is not SETTINGS');
    this.#blocks.checkOrder(frame);
    if (type === FRAME.data) this.#onData(frame);
    else if (type === FRAME.headers) this.#onHeaders(this.#blocks.add(frame));
    else if (type === FRAME.rstStream) this.#onReset(frame);
    else this.#onOverhead(frame);
    this.#guard.check();
    if (this.#sender.queuedControlFrames > this.#streamsMax + UNSENT_ACKS_MAX) throw flooded();
  }

  /** Ignores unknown frames, and the client's GOAWAY, which concerns only pushed streams. */
  #onOverhead(frame: Frame): void {
    const { type } = frame;
    this.#guard.spend('overhead');
    if (type === FRAME.windowUpdate) this.#onWindowUpdate(frame);
    else if (type === FRAME.ping) this.#onPing(frame);
    else if (type === FRAME.settings) this.#onSettings(frame);
    else if (type === FRAME.continuation) this.#onHeaders(this.#blocks.add(frame));
    else if (type === FRAME.priority) checkPriority(frame);
    else if (type === FRAME.pushPromise)
      throw new ConnectionError(ERROR.protocol, 'A client cannot push');
  }

  #onHeaders(block: HeaderBlock | undefined): void {
    if (block === undefined) return;
    const { streamId, endsStream, list } = block;
    this.#guard.spend('overhead', Math.floor(list.bytes / HEADER_BYTES_PER_COST));
    if (streamId % 2 === 1 && streamId > this.#lastId) {
      this.#open(block);
      return;
    }
    const stream = this.#streamOf(streamId);
    if (stream === undefined) {
      if (!this.#recentResets.has(streamId))
        throw new ConnectionError(ERROR.streamClosed, `Stream ${streamId} is closed`);
      this.#guard.spend('overhead');
    } else if (endsStream && list.fields.every(isRegularField)) this.#deliver(stream, EMPTY, true);
    else this.#fail(streamId, stream.isHalfClosed ? ERROR.streamClosed : ERROR.protocol);
  }

  #open({ streamId: id, endsStream, list }: HeaderBlock): void {
    this.#lastId = id;
    this.#guard.earn('request');
    this.#pacer.noteStream();
    if (this.#state === 'draining') {
      // The client may not have read the GOAWAY yet.
      this.#pacer.noteReset();
      this.#sendReset(id, ERROR.refusedStream);
      return;
    }
    const request = this.#requests.read(list);
    const isRefused = this.#streams.size >= this.#streamsMax;
    if (request === undefined || isRefused) {
      this.#fail(id, isRefused ? ERROR.refusedStream : ERROR.protocol);
      return;
    }
    const stream = new Stream({
      id,
      request,
      openedAt: this.#now,
      sender: this.#sender,
      sendReset: this.#sendReset,
    });
    this.#streams.set(id, stream);
    this.#lastAcceptedId = id;
    this.#options.onStream(stream, this);
    if (endsStream) this.#deliver(stream, EMPTY, true);
  }

  #onData({ streamId, flags, length, payload }: Frame): void {
    const stream = this.#streamOf(streamId);
    const isLast = (flags & FLAG.endStream) !== 0;
    if (payload.length === 0 && (!isLast || stream === undefined)) this.#guard.spend('overhead');
    // The window of the connection never closes, or one stream that is not read would stop all.
    this.#window.take(length);
    const increment = this.#window.replenish();
    if (increment > 0) this.#sender.control(FRAME.windowUpdate, 0, uint32s(increment));
    if (stream === undefined) {
      if (this.#recentResets.has(streamId)) return;
      this.#guard.spend('overhead');
      this.#sendReset(streamId, ERROR.streamClosed);
    } else if (stream.window.take(length)) this.#deliver(stream, payload, isLast);
    else this.#fail(streamId, ERROR.flowControl);
  }

  #deliver(stream: Stream, bytes: Uint8Array, isLast: boolean): void {
    if (stream.isHalfClosed) this.#fail(stream.id, ERROR.streamClosed);
    else if (!stream.receive(bytes, isLast)) this.#fail(stream.id, ERROR.protocol);
  }

  #onReset({ streamId }: Frame): void {
    const stream = this.#streamOf(streamId);
    if (stream === undefined) this.#guard.spend('overhead');
    this.#pacer.noteReset();
    stream?.close(false);
    this.#remove(streamId);
  }

  #onWindowUpdate({ streamId, payload }: Frame): void {
    const increment = readUint31(payload, 0);
    if (streamId === 0) {
      if (increment === 0) throw new ConnectionError(ERROR.protocol, 'A window grows by 0 bytes');
      this.#sender.growWindow(increment);
      if (this.#sender.windowBytes > UINT31_MAX) throw windowTooLarge();
      return;
    }
    const response = this.#streamOf(streamId)?.response;
    if (response === undefined) return;
    response.windowOffset += increment;
    if (increment === 0) this.#fail(streamId, ERROR.protocol);
    else if (this.#sender.windowOf(response) > UINT31_MAX) this.#fail(streamId, ERROR.flowControl);
    else if (response.queuedBytes > 0) this.#sender.wake(response);
  }

  #onPing({ flags, payload }: Frame): void {
    if ((flags & FLAG.ack) === 0) this.#sender.acknowledgePing(Buffer.from(payload));
    else if (this.#state === 'warned' && PINGS.goAway.equals(payload)) this.refuseStreams();
  }

  #onSettings({ flags, payload }: Frame): void {
    if (flags & FLAG.ack) return;
    const { headerTableSize, initialWindowSize } = readSettings(payload);
    this.#hasSettings = true;
    this.#sender.control(FRAME.settings, 0, EMPTY, FLAG.ack);
    if (headerTableSize !== undefined) this.#sender.owesTableSize = true;
    if (initialWindowSize === undefined) return;
    this.#sender.initialWindowBytes = initialWindowSize;
    this.#guard.spend('overhead', Math.floor(this.#streams.size / STREAMS_PER_COST));
    for (const { response } of this.#streams.values()) {
      if (this.#sender.windowOf(response) > UINT31_MAX) throw windowTooLarge();
      if (response.queuedBytes > 0) this.#sender.wake(response);
    }
  }

  /** Undefined if the stream has closed. Throws if the client has not opened it. */
  #streamOf(id: number): Stream | undefined {
    if (id % 2 === 1 && id <= this.#lastId) return this.#streams.get(id);
    throw new ConnectionError(ERROR.protocol, `Stream ${id} is not open`);
  }

  /** A stream error, which the client has caused. */
  #fail(id: number, code: ErrorCode): void {
    this.#guard.spend('streamError');
    this.#pacer.noteReset();
    this.#streams.get(id)?.close(false);
    this.#sendReset(id, code);
  }

  readonly #sendReset = (id: number, code: ErrorCode): void => {
    this.#sender.control(FRAME.rstStream, id, uint32s(code));
    this.#removeReset(id);
  };

  #removeReset(id: number): void {
    this.#recentResets.add(id);
    for (const oldest of this.#recentResets) {
      if (this.#recentResets.size <= RECENT_RESETS_MAX) break;
      this.#recentResets.delete(oldest);
    }
    this.#remove(id);
  }

  /** If the client was still sending, the sender has added a RST_STREAM to the last frame. */
  #onComplete(id: number): void {
    if (this.#streams.get(id)?.isHalfClosed === false) this.#removeReset(id);
    else this.#remove(id);
  }

  #remove(id: number): void {
    this.#streams.delete(id);
    this.#endIfDrained();
  }

  #endIfDrained(): void {
    if (this.#state === 'draining' && this.#streams.size === 0) this.#end(LINGER_MS.graceful);
  }

  #sendGoAway(code: ErrorCode, reason = ''): void {
    const payload = Buffer.concat([uint32s(this.#lastAcceptedId, code), Buffer.from(reason)]);
    this.#sender.control(FRAME.goAway, 0, payload);
  }

  /** Closes our side, and waits `lingerMs` for the client's. A later call replaces that wait. */
  #end(lingerMs: number): void {
    this.#state = 'closed';
    this.#keepalive.stop();
    this.#sender.close();
    for (const stream of this.#streams.values()) stream.close(false);
    this.#streams.clear();
    if (this.socket.destroyed) return;
    this.socket.end();
    this.#timer?.cancel();
    this.#timer = this.#options.clock.after(lingerMs, () => this.socket.destroy());
  }
}
