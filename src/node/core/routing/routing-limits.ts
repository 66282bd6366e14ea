// The limits of the routing module. Tests override them with smaller values.

export interface RoutingLimits {
  /** The most concurrent client requests on a node. Further ones fail with OVERLOADED. */
  readonly requestsInFlight: number;
  /** The most unacknowledged writes of this node's session. Further ones fail with OVERLOADED. */
  readonly writesOutstanding: number;
  /** A session is replaced when its oldest unacknowledged write is this many writes behind. */
  readonly sessionSpan: number;
  readonly routes: number;
  readonly routesPerLookup: number;
  readonly lookupTimeoutMs: number;
  /**
   * After this long without a response or progress, a second store is tried. The timeout doubles
   * with each such attempt, up to `attemptTimeoutMsMax`.
   */
  readonly attemptTimeoutMs: number;
  readonly attemptTimeoutMsMax: number;
  /** The most consecutive attempts before a backoff, even if each one updated the route. */
  readonly attemptsPerRound: number;
  readonly backoffMs: number;
  /** The maximum backoff during a request's first `eagerMs`, when a new leader is likely soon. */
  readonly eagerBackoffMsMax: number;
  readonly eagerMs: number;
  readonly backoffMsMax: number;
  /** How long a store that failed to respond is tried last. */
  readonly suspicionMs: number;
  /** A call counts as stalled if it is still rejected after this long, which exceeds a failover. */
  readonly stalledAfterMs: number;
  /** The most bytes of stalled calls. They may also take a quarter of the request slots. */
  readonly stalledBytes: number;
}

export const ROUTING_LIMITS: RoutingLimits = {
  requestsInFlight: 8192,
  writesOutstanding: 4096,
  sessionSpan: 4096,
  routes: 100_000,
  routesPerLookup: 256,
  lookupTimeoutMs: 1000,
  attemptTimeoutMs: 1000,
  attemptTimeoutMsMax: 4000,
  attemptsPerRound: 8,
  backoffMs: 20,
  eagerBackoffMsMax: 100,
  eagerMs: 5000,
  backoffMsMax: 1000,
  suspicionMs: 2000,
  stalledAfterMs: 2500,
  stalledBytes: 64 * 2 ** 20,
};
