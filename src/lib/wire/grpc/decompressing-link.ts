// Decompresses the messages of an accepted gRPC stream one at a time, when the receiver is ready
// for them. The output counts against the memory budget until the receiver wants the next message.
// By itself, grpc-js decompresses all messages that have arrived at once, and counts nothing.

import { DecodeError } from '../../kernel/byte-codec.ts';
import { MatrixError } from '../../kernel/errors.ts';
import type { HeldMemory, Link, LinkEvents } from '../streams/link.ts';
import type { CompressionFlags } from './compression-flags.ts';
import { type Compression, decompress } from './decompress.ts';

type Source = Pick<Link<never>, 'pause' | 'resume' | 'destroy'>;

export interface DecompressingLinkOptions {
  /** It must deliver no frame while it is paused. */
  readonly source: Source;
  readonly compression: Compression;
  readonly flags: CompressionFlags;
  readonly messageBytesMax: number;
  /** Creates the receiver, which must pause and resume the stream through these methods. */
  readonly accept: (flow: Pick<Source, 'pause' | 'resume'>) => LinkEvents<Uint8Array>;
}

export class DecompressingLink implements LinkEvents<Uint8Array> {
  readonly #options: DecompressingLinkOptions;
  readonly #receiver: LinkEvents<Uint8Array>;
  #memory: HeldMemory | undefined;
  #isDecompressing = false;
  #isPaused = false;
  /** The end of the stream can arrive while its last message is being decompressed. */
  #isEndDue = false;
  #isClosed = false;

  constructor(options: DecompressingLinkOptions) {
    this.#options = options;
    this.#receiver = options.accept({
      pause: () => {
        this.#isPaused = true;
        options.source.pause();
      },
      resume: () => {
        this.#isPaused = false;
        this.#proceed();
      },
    });
  }

  onFrame(frame: Uint8Array): void {
    if (this.#options.flags.takeNext()) void this.#deliver(frame);
    else this.#receiver.onFrame(frame);
  }

  onDrain(): void {
    this.#receiver.onDrain();
  }

  onEnd(): void {
    if (this.#isDecompressing) this.#isEndDue = true;
    else this.#receiver.onEnd();
  }

  onClose(error: MatrixError | undefined): void {
    this.#isClosed = true;
    this.#release();
    this.#receiver.onClose(error);
  }

  /** Rejects only on a bug, which must crash the process. */
  async #deliver(compressed: Uint8Array): Promise<void> {
    const { source } = this.#options;
    this.#isDecompressing = true;
    source.pause();
    let message: Uint8Array;
    try {
      message = await this.#decompress(compressed);
    } catch (error) {
      const failure =
        error instanceof DecodeError ? new MatrixError('INTERNAL', error.message) : error;
      if (!(failure instanceof MatrixError)) throw failure;
      this.#release();
      source.destroy(failure);
      return;
    }
    if (this.#isClosed) return;
    this.#receiver.onFrame(message);
    this.#isDecompressing = false;
    if (this.#isEndDue) this.#receiver.onEnd();
    this.#proceed();
  }

  async #decompress(compressed: Uint8Array): Promise<Uint8Array> {
    const { compression, messageBytesMax } = this.#options;
    this.#memory = this.#receiver.intake?.hold?.(compressed.length);
    return await decompress(compressed, {
      compression,
      onOutput: ({ bytes, totalBytes }) => {
        if (this.#isClosed) throw new MatrixError('UNAVAILABLE', 'Connection was lost');
        if (totalBytes > messageBytesMax) {
          const text = `A message decompresses to more than ${messageBytesMax} bytes`;
          throw new MatrixError('TOO_LARGE', text);
        }
        this.#memory?.charge(bytes);
      },
    });
  }

  #proceed(): void {
    if (this.#isDecompressing || this.#isPaused) return;
    this.#release();
    this.#options.source.resume();
  }

  #release(): void {
    this.#memory?.release();
    this.#memory = undefined;
  }
}
