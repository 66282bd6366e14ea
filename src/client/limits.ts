// Every number that bounds a client. Tests pass smaller ones.

export interface ClientLimits {
  /** What a call gets that names no time. */
  readonly timeoutMs: number;
  /** Calls that are on their way at one time; more wait here for their turn. */
  readonly callsInFlight: number;
  /**
   * Without a response or progress for this long, another node is tried too. Doubles each time, up
   * to the maximum.
   */
  readonly attemptTimeoutMs: number;
  readonly attemptTimeoutMsMax: number;
  /** Between rounds in which every node refused. */
  readonly backoffMs: number;
  readonly backoffMsMax: number;
  /** When a node that is dialled has not greeted by then, the next one is dialled as well. */
  readonly dialDelayMs: number;
  /**
   * From the first byte to a node until its greeting, and from the last one until it ends the
   * stream.
   */
  readonly handshakeTimeoutMs: number;
  /** A connection that does not respond to a ping within this time is dialled again. */
  readonly pingTimeoutMs: number;
  /** How long a node that could not be reached is asked last. */
  readonly redialBackoffMs: number;
  readonly redialBackoffMsMax: number;
  /** Bytes that wait for one node. */
  readonly queueBytes: number;
  readonly frameBytes: number;
  /** Addresses of nodes, and ranges whose leader is known. */
  readonly nodes: number;
  readonly places: number;
  /** A session whose oldest open write lies so far back is replaced by a new one. */
  readonly sessionSpan: number;
  /** Keys of one page of a scan. */
  readonly scanPage: number;
}

const MIB = 1024 * 1024;

export const CLIENT_LIMITS: ClientLimits = {
  timeoutMs: 10_000,
  callsInFlight: 2048,
  attemptTimeoutMs: 2000,
  attemptTimeoutMsMax: 8000,
  backoffMs: 20,
  backoffMsMax: 1000,
  dialDelayMs: 100,
  handshakeTimeoutMs: 2000,
  pingTimeoutMs: 500,
  redialBackoffMs: 20,
  redialBackoffMsMax: 2000,
  queueBytes: 64 * MIB,
  frameBytes: MIB,
  nodes: 4096,
  places: 10_000,
  sessionSpan: 4096,
  scanPage: 1000,
};
