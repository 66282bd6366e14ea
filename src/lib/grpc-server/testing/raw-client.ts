// An HTTP/2 client that sends any frames, for tests of what no library would send.

import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { EMPTY } from '../../kernel/bytes.ts';
import { uint32s } from '../http2/frame-writer.ts';
import { encodeFields, type Field } from '../http2/hpack.ts';
import { FLAG, FRAME, FRAME_HEADER_BYTES, PREFACE } from '../http2/protocol.ts';
import { encodeSettings, type Settings } from '../http2/settings.ts';

export interface RawFrame {
  readonly type: number;
  readonly flags: number;
  readonly streamId: number;
  readonly payload: Buffer;
}

export function frame(type: number, streamId = 0, payload: Uint8Array = EMPTY, flags = 0): Buffer {
  const header = Buffer.alloc(FRAME_HEADER_BYTES);
  header.writeUInt32BE(payload.length * 256 + type);
  header[4] = flags;
  header.writeUInt32BE(streamId, 5);
  return Buffer.concat([header, payload]);
}

export function callFields(path: string, ...more: readonly Field[]): Field[] {
  return [
    [':method', 'POST'],
    [':scheme', 'http'],
    [':path', path],
    ...more,
    ['content-type', 'application/grpc'],
  ];
}

/** The HEADERS frame that opens a call. */
export function openFrame(streamId: number, path: string, ...more: readonly Field[]): Buffer {
  return frame(FRAME.headers, streamId, encodeFields(callFields(path, ...more)), FLAG.endHeaders);
}

/** A DATA frame with one message, which ends the requests. */
export function requestFrame(streamId: number, message: Uint8Array = EMPTY): Buffer {
  const payload = Buffer.concat([Buffer.of(0), uint32s(message.length), message]);
  return frame(FRAME.data, streamId, payload, FLAG.endStream);
}

export class RawClient {
  readonly socket: Socket;
  /** All that it has received. */
  readonly frames: RawFrame[] = [];
  /** Resolves when the server has closed its side. */
  readonly ended: Promise<void>;
  acknowledgesPings = true;
  #unread: Buffer = Buffer.alloc(0);
  #hasEnded = false;

  constructor(port: number, settings: Settings = {}) {
    this.socket = connect({ port, host: '127.0.0.1', noDelay: true, allowHalfOpen: true });
    this.socket.on('error', () => {}).on('data', (chunk: Buffer) => this.#read(chunk));
    this.ended = new Promise<void>((resolve) => {
      this.socket.on('end', resolve).on('close', () => resolve());
    }).then(() => {
      this.#hasEnded = true;
    });
    this.send(PREFACE, frame(FRAME.settings, 0, encodeSettings(settings)));
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** The code of the last GOAWAY. */
  get goAwayCode(): number | undefined {
    return this.of(FRAME.goAway).at(-1)?.payload.readUInt32BE(4);
  }

  send(...frames: readonly Uint8Array[]): void {
    if (this.socket.writable) this.socket.write(Buffer.concat(frames));
  }

  of(type: number, streamId?: number): RawFrame[] {
    return this.frames.filter(
      (one) => one.type === type && (streamId ?? one.streamId) === one.streamId,
    );
  }

  /** Resolves when the server has handled all that was sent, or has closed the connection. */
  async settle(): Promise<void> {
    // The first acknowledgement precedes the responses of its turn.
    for (const round of [1, 2]) {
      const payload = uint32s(this.frames.length, round);
      this.send(frame(FRAME.ping, 0, payload));
      await this.until(() => this.of(FRAME.ping).some((one) => one.payload.equals(payload)));
    }
  }

  /** Also resolves if the server closes the connection. */
  async until(isDone: () => boolean): Promise<void> {
    while (!isDone() && !this.#hasEnded)
      await Promise.race([once(this.socket, 'data').catch(() => {}), this.ended]);
  }

  #read(chunk: Buffer): void {
    let bytes = Buffer.concat([this.#unread, chunk]);
    while (bytes.length >= FRAME_HEADER_BYTES) {
      const end = FRAME_HEADER_BYTES + bytes.readUIntBE(0, 3);
      if (end > bytes.length) break;
      const [type, flags] = [bytes.readUInt8(3), bytes.readUInt8(4)];
      const payload = bytes.subarray(FRAME_HEADER_BYTES, end);
      this.frames.push({ type, flags, streamId: bytes.readUInt32BE(5), payload });
      if (type === FRAME.ping && flags === 0 && this.acknowledgesPings)
        this.send(frame(FRAME.ping, 0, payload, FLAG.ack));
      bytes = bytes.subarray(end);
    }
    this.#unread = bytes;
  }
}
