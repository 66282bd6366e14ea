// Writes the responses of a gRPC call, and counts them until they have left the process.

import type { Call } from '../../../lib/grpc-server/call.ts';
import { withPrefix } from '../../../lib/wire/grpc/call-messages.ts';
import type { MessageCodec } from '../../../lib/wire/protobuf/message-codec.ts';
import type { Account } from '../admission.ts';

export class ResponseWriter {
  /** Called whenever bytes have left. */
  onProgress: (() => void) | undefined;
  readonly #call: Call;
  readonly #account: Account;

  constructor(call: Call, account: Account) {
    this.#call = call;
    this.#account = account;
    call.onWritten = this.#onWritten.bind(this);
  }

  get unsentBytes(): number {
    return this.#call.unsentBytes;
  }

  /** Returns the size with the prefix. It does nothing once the call has ended. */
  write(codec: MessageCodec<unknown, unknown>, response: object): number {
    return this.#call.isOpen ? this.writeBytes(withPrefix(codec, response)) : 0;
  }

  /** Like `write`, for bytes that are already encoded, which may be part of a message. */
  writeBytes(parts: readonly Uint8Array[]): number {
    const bytes = this.#call.write(parts);
    this.#account.queued(bytes);
    return bytes;
  }

  #onWritten(bytes: number): void {
    this.#account.sent(bytes);
    this.onProgress?.();
  }
}
