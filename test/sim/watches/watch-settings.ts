// The choices of a run with watches, TTLs and leases.

import { between, chance, type Random } from '../../../src/lib/kernel/random.ts';
import type { NodeConfig } from '../../../src/node/wiring/node-config.ts';
import { keyNamed } from '../clients/simulated-client.ts';

export interface WatchSettings {
  /** The number of clients of each kind. */
  readonly watchers: number;
  readonly ttlWriters: number;
  readonly leaseHolders: number;
  /** Whether a client keeps filling leases with long keys. */
  readonly fillsLeases?: boolean;
  /** Adds the clients of `update-clients.ts`. */
  readonly updates?: boolean;
  /** They read the keys with lifetimes, and lock them with batches of checks. */
  readonly readers: number;
  /** The applications with the client library. Each watches, and competes for one lock. */
  readonly applications: number;
  /** The pause of every watcher between two polls. Random by default. */
  readonly pauseMs?: number;
  readonly limits?: Pick<
    NonNullable<NodeConfig['replicaLimits']>,
    'historyBytesMax' | 'historyMs' | 'heldTimersMax'
  >;
  /** How long a key may outlive its TTL. Faults may delay the expiry without limit. */
  readonly lateMsMax?: number;
  /** Adds the clients of `expiry-probe.ts`, which use this TTL. */
  readonly probeTtlMs?: number;
}

const GROUP_KEYS = 4;
/** The keys of both groups and the lock. */
export const EXTRA_KEYS = 2 * GROUP_KEYS + 1;

export function drawWatchSettings(random: Random): WatchSettings {
  const limits = {
    ...(chance(random, 1, 4) && { historyBytesMax: between(random, 100, 5_000) }),
    ...(chance(random, 1, 4) && { historyMs: between(random, 1_000, 8_000) }),
    ...(chance(random, 1, 2) && { heldTimersMax: between(random, 1, 3) }),
  };
  const applications = chance(random, 1, 2) ? 2 : 0;
  const clients = { watchers: 5, ttlWriters: 4, leaseHolders: 4, readers: 2, applications };
  return { ...clients, limits, updates: true, probeTtlMs: between(random, 1_000, 2_000) };
}

/** The keys with lifetimes follow those of the workload, whose scans must end before them. */
export function keysAfter(workloadKeys: number): {
  readonly all: readonly string[];
  readonly withTtl: readonly string[];
  readonly leased: readonly string[];
  readonly lock: string;
} {
  const all = Array.from({ length: workloadKeys + EXTRA_KEYS }, (_, at) => keyNamed(at));
  const [withTtl, leased] = [
    all.slice(workloadKeys, -1 - GROUP_KEYS),
    all.slice(-1 - GROUP_KEYS, -1),
  ];
  return { all, withTtl, leased, lock: keyNamed(all.length - 1) };
}
