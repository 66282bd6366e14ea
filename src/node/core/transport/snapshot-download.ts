// Receives one snapshot stream: first the hello and the header, then chunks as fast as the handler
// consumes them. The stream is acknowledged only after the handler has stored everything durably.

import { AssertionError } from '../../../lib/kernel/assert.ts';
import type { Timer } from '../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { NO_ID } from '../../../lib/kernel/ids.ts';
import type {
  InstallSnapshotRequest,
  InstallSnapshotResponseInit,
} from '../../../lib/wire/gen/matrixkv/v1/transport_pb.ts';
import type { Link, LinkEvents } from '../../../lib/wire/streams/link.ts';
import { ChunkQueue } from './chunk-queue.ts';
import { type Peer, untrustedPeerError } from './handshake.ts';
import type { SnapshotHandler } from './transport.ts';
import type { TransportContext } from './transport-context.ts';
import { rejectionIn } from './transport-context.ts';

export interface SnapshotDownloadOptions {
  readonly context: TransportContext;
  readonly link: Link<InstallSnapshotResponseInit>;
  readonly onSnapshot: SnapshotHandler;
  readonly onClose: (receiver: SnapshotDownload) => void;
}

export class SnapshotDownload implements LinkEvents<InstallSnapshotRequest> {
  readonly #context: TransportContext;
  readonly #link: Link<InstallSnapshotResponseInit>;
  readonly #onSnapshot: SnapshotHandler;
  readonly #onClose: (receiver: SnapshotDownload) => void;
  readonly #chunks: ChunkQueue;
  #peer: Peer | undefined;
  #stall: Timer;

  constructor(options: SnapshotDownloadOptions) {
    this.#context = options.context;
    this.#link = options.link;
    this.#onSnapshot = options.onSnapshot;
    this.#onClose = options.onClose;
    this.#chunks = new ChunkQueue(options.link);
    this.#stall = this.#watch();
  }

  onFrame(frame: InstallSnapshotRequest): void {
    this.#stall.cancel();
    this.#stall = this.#watch();
    if (this.#peer === undefined) this.#begin(frame);
    const { chunkBytesMax } = this.#context.limits;
    if (frame.chunk.length > chunkBytesMax) {
      this.#reject(
        new MatrixError(
          'INVALID_ARGUMENT',
          `Snapshot chunk has ${frame.chunk.length} bytes, the limit is ${chunkBytesMax}`,
        ),
      );
      return;
    }
    if (frame.chunk.length > 0) this.#chunks.push(frame.chunk);
    if (frame.isLast) this.#chunks.end();
  }

  /** The acknowledgment is the only frame in this direction, so there is nothing to drain. */
  onDrain(): void {}

  /** Fails the snapshot as incomplete unless its last message has arrived. */
  onEnd(): void {
    this.#chunks.fail(
      new MatrixError('UNAVAILABLE', 'Snapshot stream ended before its last chunk'),
    );
    if (this.#peer === undefined) {
      this.#reject(new MatrixError('INVALID_ARGUMENT', 'Stream did not start with a hello'));
    }
  }

  onClose(error: MatrixError | undefined): void {
    this.#stall.cancel();
    this.#chunks.fail(error ?? new MatrixError('UNAVAILABLE', 'Snapshot stream was closed'));
    this.#onClose(this);
  }

  #begin(frame: InstallSnapshotRequest): void {
    try {
      const { handshake } = this.#context;
      this.#peer = handshake.verify(frame.hello);
      // A snapshot for a Prophet member has no target store, because members are found by address.
      const isForShard = frame.hello?.toStoreId !== NO_ID;
      if (isForShard && !handshake.isTrusted(this.#peer)) throw untrustedPeerError(this.#peer);
    } catch (error) {
      this.#reject(MatrixError.from(error));
      return;
    }
    void this.#runHandler(this.#peer, frame.header);
  }

  /** Rejects only on an assertion failure, which must crash the process. */
  async #runHandler(peer: Peer, header: Uint8Array): Promise<void> {
    try {
      await this.#onSnapshot(peer, header, this.#chunks);
    } catch (error) {
      if (error instanceof AssertionError) throw error;
      this.#reject(MatrixError.from(error));
      return;
    }
    this.#stall.cancel();
    this.#link.write({});
    this.#link.end();
  }

  #reject(error: MatrixError): void {
    const rejection = rejectionIn(error);
    if (rejection !== undefined)
      this.#context.rejections.report(this.#peer?.address ?? '', rejection);
    this.#stall.cancel();
    this.#chunks.fail(error);
    this.#link.destroy(error);
  }

  /** Times out only if the handler is waiting for the peer. The sender detects a slow handler. */
  #watch(): Timer {
    const { clock, limits } = this.#context;
    return clock.after(limits.snapshotStallMs, () => {
      if (this.#peer === undefined || this.#chunks.isStarving) {
        this.#reject(new MatrixError('TIMEOUT', 'Snapshot made no progress'));
      } else {
        this.#stall = this.#watch();
      }
    });
  }
}
