// Joins a HEADERS frame with its CONTINUATION frames, and decodes the block.

import { ByteQueue } from './byte-queue.ts';
import { type Frame, PRIORITY_BYTES, readUint31 } from './frame-reader.ts';
import { HEADER_LIST_BYTES_MAX, type HeaderList, HpackDecoder, headersTooLarge } from './hpack.ts';
import { ConnectionError, ERROR, FLAG, FRAME } from './protocol.ts';

export interface HeaderBlock {
  readonly streamId: number;
  readonly endsStream: boolean;
  readonly list: HeaderList;
}

export class HeaderBlocks {
  readonly #decoder = new HpackDecoder();
  readonly #fragments = new ByteQueue();
  /** The HEADERS frame of an incomplete block. */
  #first: Pick<Frame, 'streamId' | 'flags'> | undefined;

  /** The stream of an incomplete block. */
  get streamId(): number | undefined {
    return this.#first?.streamId;
  }

  /** Call it for every frame, because nothing may interrupt a block. */
  checkOrder({ type, streamId }: Frame): void {
    const isExpected =
      type === FRAME.continuation ? this.#first?.streamId === streamId : this.#first === undefined;
    if (!isExpected) throw new ConnectionError(ERROR.protocol, 'A header block is interrupted');
  }

  /** Undefined until the block is complete. */
  add(frame: Frame): HeaderBlock | undefined {
    const { streamId, flags } = this.#first ?? frame;
    const hasPriority = frame.type === FRAME.headers && (flags & FLAG.priority) !== 0;
    if (hasPriority) checkPriority(frame);
    let block = hasPriority ? frame.payload.subarray(PRIORITY_BYTES) : frame.payload;
    const isLast = (frame.flags & FLAG.endHeaders) !== 0;
    if (!isLast || this.#first !== undefined) {
      if (this.#fragments.length + block.length > HEADER_LIST_BYTES_MAX) throw headersTooLarge();
      this.#fragments.append(block, HEADER_LIST_BYTES_MAX);
      this.#first = isLast ? undefined : { streamId, flags };
      if (!isLast) return undefined;
      block = this.#fragments.take(this.#fragments.length);
    }
    const endsStream = (flags & FLAG.endStream) !== 0;
    return { streamId, endsStream, list: this.#decoder.decode(block) };
  }
}

/** Priorities are deprecated, and ignored apart from this rule (RFC 7540, 5.3.1). */
export function checkPriority({ streamId, payload }: Frame): void {
  if (readUint31(payload, 0) === streamId)
    throw new ConnectionError(ERROR.protocol, 'A stream depends on itself');
}
