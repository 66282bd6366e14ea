// All limits of a client. Tests pass smaller values.

import type { Clock } from '../lib/kernel/clock.ts';
import { toNumber } from './item.ts';

export interface ClientLimits {
  /** The default timeout of a call. */
  readonly timeoutMs: number;
  /** The limit on concurrent calls. Further calls wait in a queue. */
  readonly callsInFlight: number;
  /**
   * Without a response or progress for this long, another node is tried too. Doubles each time, up
   * to the maximum.
   */
  readonly attemptTimeoutMs: number;
  readonly attemptTimeoutMsMax: number;
  /** The backoff after a round in which every node failed the call. */
  readonly backoffMs: number;
  readonly backoffMsMax: number;
  /** If a node has not completed the handshake after this time, the next one is dialed too. */
  readonly dialDelayMs: number;
  /**
   * The time allowed for a node's handshake, and for it to close its side of the stream after the
   * client has.
   */
  readonly handshakeTimeoutMs: number;
  /** A connection that does not respond to a ping within this time is dialed again. */
  readonly pingTimeoutMs: number;
  /** How long an unreachable node is tried last. */
  readonly redialBackoffMs: number;
  readonly redialBackoffMsMax: number;
  /** How often a client that is in use calls its token and certificate functions. */
  readonly credentialsReloadMs: number;
  /** If those functions have not returned after this time, they may be called again. */
  readonly credentialsLoadMs: number;
  /** The limit on queued bytes per node. */
  readonly queueBytes: number;
  readonly frameBytes: number;
  /** The limits on known node addresses and on cached range leaders. */
  readonly nodes: number;
  readonly places: number;
  /** A session is replaced when its oldest open write is this many writes behind. */
  readonly sessionSpan: number;
  /** The number of keys in one page of a scan. */
  readonly scanPage: number;
  /** How long a node keeps a watch's poll open while nothing changes. Nodes allow a minute. */
  readonly pollWaitMs: number;
  /** While polls wait, the client pings after one silent interval and fails over after three. */
  readonly heartbeatMs: number;
  /** The limit on watches that are being established. Further ones wait in a queue. */
  readonly watchesStarting: number;
}

/** The longest delay that timers support. Longer timeouts are clamped to it. */
export const TIMER_MS_MAX = 2 ** 31 - 1;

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
  credentialsReloadMs: 60_000,
  credentialsLoadMs: 5000,
  queueBytes: 64 * MIB,
  frameBytes: MIB,
  nodes: 4096,
  places: 10_000,
  sessionSpan: 4096,
  scanPage: 1000,
  pollWaitMs: 45_000,
  heartbeatMs: 1000,
  watchesStarting: 256,
};

/** Throws INVALID_ARGUMENT unless the timeout is a number. */
export function deadlineAfter(clock: Clock, timeoutMs: number): number {
  return clock.now() + Math.min(toNumber('timeoutMs', timeoutMs), TIMER_MS_MAX);
}
