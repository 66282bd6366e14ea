// Every number that bounds the routing room. Tests pass smaller ones.

export interface RoutingLimits {
  /** Requests that a node works on for its users; beyond, OVERLOADED. */
  readonly requestsInFlight: number;
  /** Writes of this node that wait for their answer; beyond, OVERLOADED. */
  readonly writesOutstanding: number;
  /** A session whose oldest open write lies so far back is replaced by a new one. */
  readonly sessionSpan: number;
  /** Shards whose place is remembered; beyond, others are forgotten. */
  readonly routes: number;
  /** How many routes one question to Prophet brings. */
  readonly routesPerLookup: number;
  readonly lookupTimeoutMs: number;
  /** Without a response or progress for this long, another store is tried too. It doubles. */
  readonly attemptTimeoutMs: number;
  readonly attemptTimeoutMsMax: number;
  /** Attempts made at once after another before a backoff, whatever they taught. */
  readonly attemptsPerRound: number;
  readonly backoffMs: number;
  /** The longest backoff while a new leader is likely to come: for this long a call is eager. */
  readonly eagerBackoffMsMax: number;
  readonly eagerMs: number;
  readonly backoffMsMax: number;
  /** A store that did not answer is asked last for so long. */
  readonly suspicionMs: number;
  /** One scan ends its page when it holds so much. */
  readonly scanBytes: number;
  /** Shards that one scan visits at most. */
  readonly scanShards: number;
  /** One count ends its answer behind so many keys, or after so long. */
  readonly countKeys: number;
  readonly countMs: number;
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
  scanBytes: 2 ** 20,
  scanShards: 128,
  countKeys: 100_000,
  countMs: 1000,
};
