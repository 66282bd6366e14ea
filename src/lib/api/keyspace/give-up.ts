// The two periods that make it safe to give up a keyspace while the cluster runs (ADR 0072).

/** How long a replica may serve after it last had a leader, without asking Prophet. */
export const SERVING_LEASE_MS = 10_000;

/** Twice the lease, because replicas report only every few seconds, and clocks drift. */
export const GIVE_UP_AFTER_MS = 2 * SERVING_LEASE_MS;
