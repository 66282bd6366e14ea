// The limits of the transport. Tests pass smaller values.

export interface TransportLimits {
  /** Bytes queued for a peer's control lane. Beyond it, envelopes are dropped and calls fail. */
  readonly controlQueueBytes: number;
  readonly bulkQueueBytes: number;
  /** Appends and calls of at least this size use the bulk lane. */
  readonly bulkFromBytes: number;
  /** A frame takes no more items once it reaches this size. A single item may be larger. */
  readonly frameBytes: number;
  /** Calls in flight on one incoming or outgoing lane. Further calls fail with OVERLOADED. */
  readonly openCalls: number;
  /** Response bytes that a peer has not read yet. Beyond it, its calls fail with OVERLOADED. */
  readonly responseBytes: number;
  /** The number of peer addresses in use at one time. */
  readonly peers: number;
  /**
   * The largest snapshot chunk. Chunks arrive exactly as they were sent, and both ends reject
   * larger ones. It must fit the largest configurable value, because a value is never split.
   */
  readonly chunkBytesMax: number;
  /** Concurrent incoming snapshot streams. The snapshot handler also applies its own limit. */
  readonly snapshotsIn: number;
  readonly handshakeTimeoutMs: number;
  /** Once an unreachable peer connects here, a dial by name gets this long before one by IP. */
  readonly staleNameMs: number;
  readonly backoffMinMs: number;
  readonly backoffMaxMs: number;
  /** A snapshot stream that makes no progress for this long is aborted (lesson 20). */
  readonly snapshotStallMs: number;
  /** A connection that is idle for this long is closed. */
  readonly idleMs: number;
}

const KIB = 1024;
const MIB = 1024 * KIB;

export const TRANSPORT_LIMITS: TransportLimits = {
  controlQueueBytes: 8 * MIB,
  bulkQueueBytes: 32 * MIB,
  bulkFromBytes: 32 * KIB,
  frameBytes: MIB,
  openCalls: 8192,
  responseBytes: 32 * MIB,
  peers: 4096,
  chunkBytesMax: 16 * MIB,
  snapshotsIn: 64,
  handshakeTimeoutMs: 2000,
  staleNameMs: 250,
  backoffMinMs: 20,
  backoffMaxMs: 1000,
  snapshotStallMs: 30_000,
  idleMs: 300_000,
};
