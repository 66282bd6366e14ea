// Sends one snapshot on its own stream, with backpressure. The upload is aborted when the caller
// cancels it or when it stops making progress. It has no limit on total time (lesson 20).

import type { Timer } from '../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import type {
  InstallSnapshotRequestInit,
  InstallSnapshotResponse,
} from '../../../lib/wire/gen/matrixkv/v1/transport_pb.ts';
import type { Link, LinkEvents } from '../../../lib/wire/streams/link.ts';
import type { TransportContext } from './transport-context.ts';

export interface OutgoingSnapshot {
  readonly toStoreId: number;
  readonly header: Uint8Array;
  readonly chunks: AsyncIterable<Uint8Array>;
  readonly signal: AbortSignal;
}

export class SnapshotUpload implements LinkEvents<InstallSnapshotResponse> {
  readonly #context: TransportContext;
  readonly #address: string;
  readonly #link: Link<InstallSnapshotRequestInit>;
  /** Settled once, by the peer's acknowledgment or by whatever ends the stream first. */
  readonly #done = Promise.withResolvers<void>();
  #drained = Promise.withResolvers<void>();
  #stall: Timer;

  constructor(context: TransportContext, address: string) {
    this.#context = context;
    this.#address = address;
    this.#link = context.wire.openSnapshot({ address }, this);
    this.#stall = this.#watch();
    this.#done.promise.catch(() => {}); // `send` reports the failure; later ones are ignored.
  }

  async send(snapshot: OutgoingSnapshot): Promise<void> {
    const { toStoreId, header, chunks, signal } = snapshot;
    const abort = (): void => this.fail(new MatrixError('UNAVAILABLE', 'Snapshot was aborted'));
    signal.addEventListener('abort', abort, { once: true });
    if (signal.aborted) abort();
    try {
      await this.#write({ hello: this.#context.handshake.hello(toStoreId), header });
      await this.#writeAll(chunks);
      await this.#write({ isLast: true });
      this.#link.end();
      await this.#done.promise;
    } catch (error) {
      // Destroys the stream, because the peer keeps the shard busy while it waits for more chunks.
      this.fail(new MatrixError('UNAVAILABLE', 'Snapshot transfer failed', { cause: error }));
      throw error;
    } finally {
      signal.removeEventListener('abort', abort);
      this.#stall.cancel();
    }
  }

  fail(error: MatrixError): void {
    this.#done.reject(error);
    this.#stall.cancel();
    this.#link.destroy(error);
  }

  onFrame(): void {
    this.#done.resolve();
    this.#link.end();
  }

  onDrain(): void {
    this.#progress();
    this.#drained.resolve();
  }

  onEnd(): void {
    this.#link.end();
  }

  onClose(error: MatrixError | undefined): void {
    this.#stall.cancel();
    const reason = error?.text ?? 'the peer closed the stream';
    this.#done.reject(
      error ?? new MatrixError('UNAVAILABLE', `Snapshot to ${this.#address} failed: ${reason}`),
    );
  }

  async #writeAll(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const iterator = chunks[Symbol.asyncIterator]();
    let isComplete = false;
    try {
      for (;;) {
        const next = await this.#unlessDone(iterator.next());
        if (next.done === true) break;
        await this.#writeChunk(next.value);
      }
      isComplete = true;
    } finally {
      // Not awaited: a hung source must not block the sender, and its failure is irrelevant.
      if (!isComplete) iterator.return?.().catch(() => {});
    }
  }

  async #writeChunk(chunk: Uint8Array): Promise<void> {
    const { chunkBytesMax } = this.#context.limits;
    if (chunk.length > chunkBytesMax) {
      const text = `Snapshot chunk has ${chunk.length} bytes, the limit is ${chunkBytesMax}`;
      throw new MatrixError('TOO_LARGE', text);
    }
    await this.#write({ chunk });
  }

  async #write(frame: InstallSnapshotRequestInit): Promise<void> {
    this.#drained = Promise.withResolvers();
    if (this.#link.write(frame)) this.#progress();
    else await this.#unlessDone(this.#drained.promise);
  }

  /**
   * Resolves with the value, or rejects if the stream ends first. An early acknowledgment from the
   * peer is also an error.
   */
  #unlessDone<T>(value: Promise<T>): Promise<T> {
    const ended = this.#done.promise.then(() => {
      throw new MatrixError('UNAVAILABLE', `${this.#address} acknowledged an incomplete snapshot`);
    });
    return Promise.race([value, ended]);
  }

  #progress(): void {
    this.#stall.cancel();
    this.#stall = this.#watch();
  }

  #watch(): Timer {
    const { clock, limits } = this.#context;
    return clock.after(limits.snapshotStallMs, () => {
      this.fail(new MatrixError('TIMEOUT', `Snapshot to ${this.#address} made no progress`));
    });
  }
}
