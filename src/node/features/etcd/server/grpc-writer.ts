// Writes the responses and the status of a gRPC call, and counts them until they have left the
// socket. A large response is written in slices, so that the budget sees its client's progress.

import { Metadata } from '@grpc/grpc-js';
import { must } from '../../../../lib/kernel/assert.ts';
import { view } from '../../../../lib/kernel/bytes.ts';
import type { NewCall } from '../../../../lib/wire/grpc/grpc-host.ts';
import type { MessageCodec } from '../../../../lib/wire/protobuf/message-codec.ts';
import type { Status } from '../../../../lib/wire/protobuf/status.ts';
import { HEAD_BYTES } from '../../../../lib/wire/streams/frame-reader.ts';
import type { Account } from '../../../server/admission.ts';

const SLICE_BYTES = 256 * 1024;

export class ResponseWriter {
  /** Called whenever bytes have left the socket. */
  onProgress: (() => void) | undefined;
  readonly #call: NewCall;
  readonly #account: Account;
  /** Not yet passed to the stream. None is larger than a slice. */
  readonly #parts: Uint8Array[] = [];
  #unsentBytes = 0;
  #isWriting = false;
  #hasEnded = false;
  /** Set while the status waits for the parts. */
  #status: Status | undefined;

  constructor(call: NewCall, account: Account) {
    this.#call = call;
    this.#account = account;
  }

  get unsentBytes(): number {
    return this.#unsentBytes;
  }

  /** Returns the encoded size. It does nothing once the call has ended. */
  write(codec: MessageCodec<unknown, unknown>, response: object): number {
    if (this.#hasEnded || !this.#isWritable) return 0;
    const parts = codec.encodeWithHeader(HEAD_BYTES, response);
    const prefix = view(must(parts[0], 'A message has no prefix'));
    prefix.writeUInt8(0, 0);
    prefix.writeUInt32BE(
      parts.reduce((sum, part) => sum + part.length, -HEAD_BYTES),
      1,
    );
    return this.writeBytes(parts);
  }

  /** Like `write`, for any piece of a frame. */
  writeBytes(parts: readonly Uint8Array[]): number {
    if (this.#hasEnded || !this.#isWritable) return 0;
    let bytes = 0;
    for (const part of parts) {
      bytes += part.length;
      for (let at = 0; at < part.length; at += SLICE_BYTES) {
        this.#parts.push(part.subarray(at, at + SLICE_BYTES));
      }
    }
    this.#unsentBytes += bytes;
    this.#account.queued(bytes);
    if (!this.#call.stream.headersSent) this.#call.call.sendMetadata(new Metadata());
    this.#flush();
    return bytes;
  }

  /** Sends the status after the queued responses. Later calls do nothing. */
  end(status: Status): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#status = status;
    this.#flush();
  }

  /** Frees the memory when the call is over. Idempotent. */
  close(): void {
    this.#hasEnded = true;
    this.#parts.length = 0;
    this.#release(this.#unsentBytes);
  }

  /** At the deadline, grpc-js ends the stream by itself. */
  get #isWritable(): boolean {
    const { stream } = this.#call;
    return !stream.closed && !stream.destroyed && !stream.writableEnded;
  }

  #flush(): void {
    if (!this.#isWriting && this.#parts.length > 0 && this.#isWritable) this.#writeSlice();
    const status = this.#status;
    if (status === undefined || this.#parts.length > 0) return;
    this.#status = undefined;
    this.#call.call.sendStatus(status);
  }

  #writeSlice(): void {
    let [count, bytes] = [0, 0];
    for (const { length } of this.#parts) {
      if (bytes >= SLICE_BYTES) break;
      count += 1;
      bytes += length;
    }
    const parts = this.#parts.splice(0, count);
    this.#isWriting = true;
    this.#call.stream.write(count === 1 ? parts[0] : Buffer.concat(parts, bytes), () => {
      this.#isWriting = false;
      this.#release(Math.min(bytes, this.#unsentBytes));
      this.#flush();
      this.onProgress?.();
    });
  }

  #release(bytes: number): void {
    if (bytes === 0) return;
    this.#unsentBytes -= bytes;
    this.#account.sent(bytes);
  }
}
