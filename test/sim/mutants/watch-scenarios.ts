// The targeted scenarios for watches, TTLs and leases.

import type { Fault } from '../faults/faults.ts';
import { repeated, type Scene } from '../scenario.ts';
import { EXTRA_KEYS, type WatchSettings } from '../watches/watch-settings.ts';
import { THREE } from '../world/topologies.ts';
import type { TargetedScenario } from './targeted-scenario.ts';

const BUSIEST = { role: 'busiest-leader' } as const;
const DISCONNECT: readonly Fault[] = [{ type: 'disconnect', node: BUSIEST }];
export const NOBODY: WatchSettings = {
  watchers: 0,
  ttlWriters: 0,
  leaseHolders: 0,
  readers: 0,
  applications: 0,
};
const ONE_KEY = { keys: 1, clients: 1, pauseMsMax: 200 };

function clientsOf(watches: Partial<WatchSettings>): Scene {
  return { ...ONE_KEY, watches: { ...NOBODY, ...watches } };
}

function slowDisks(factor: number): readonly Fault[] {
  return THREE.map((node) => ({ type: 'slow-disk', node, factor, forMs: 10_000 }));
}

export const WATCH_SCENARIOS = {
  /** Shards split while watchers follow them, and batches span the shards. */
  watches: {
    scene: {
      keys: 8,
      clients: 4,
      batchPercent: 40,
      faultsMs: 3_000,
      watches: { ...NOBODY, watchers: 8 },
      errands: { splitsAmongKeys: 8, pauseMsMax: 400 },
    },
    strikes: [DISCONNECT],
    gapMsMax: 3_000,
  },
  /** Shards split several times between two polls, so that no feed has the changes. */
  'slow-watches': {
    scene: {
      keys: 8,
      clients: 4,
      faultsMs: 3_000,
      watches: { ...NOBODY, watchers: 8, pauseMs: 2_500 },
      errands: { splitsAmongKeys: 8, pauseMsMax: 400 },
    },
    strikes: [DISCONNECT],
    gapMsMax: 3_000,
  },
  /** Watchers keep waiting after the last write. */
  'idle-watches': {
    scene: { ...clientsOf({ watchers: 2 }), faultsMs: 2_000 },
    strikes: [DISCONNECT],
    gapMsMax: 3_000,
  },
  /** Leases and their keys are in different shards, and applications compete for a lock. */
  leases: {
    scene: {
      ...clientsOf({ watchers: 2, ttlWriters: 3, leaseHolders: 6, readers: 1, applications: 2 }),
      errands: { splitsAmongKeys: 1 + EXTRA_KEYS, pauseMsMax: 400 },
      faultsMs: 4_000,
    },
    strikes: [DISCONNECT],
    gapMsMax: 3_000,
  },
  /** Puts keep TTLs and leases, and touches replace them. */
  updates: {
    scene: {
      ...clientsOf({ watchers: 2, ttlWriters: 1, leaseHolders: 3, updates: true }),
      errands: { splitsAmongKeys: 1 + EXTRA_KEYS, pauseMsMax: 400 },
      faultsMs: 4_000,
    },
    strikes: [DISCONNECT],
    gapMsMax: 3_000,
  },
  /** Leases end while batches of checks keep locking their keys. */
  'locked-leases': {
    scene: {
      ...clientsOf({ leaseHolders: 3, readers: 16 }),
      errands: { splitsAmongKeys: 1 + EXTRA_KEYS, pauseMsMax: 100 },
      faultsMs: 4_000,
    },
    strikes: [slowDisks(4)],
    gapMsMax: 20_000,
  },
  /** Keys are put under a full lease while it is being pruned. */
  'full-leases': {
    scene: { ...clientsOf({ fillsLeases: true }), faultsMs: 2_500 },
    strikes: [DISCONNECT],
    gapMsMax: 3_000,
  },
  /** Applications compete for a lock, while their machines are cut off and the leader stays. */
  locks: {
    scene: {
      ...clientsOf({ applications: 4 }),
      faults: repeated(
        { type: 'isolate', node: { role: 'follower' }, forMs: 2_500 },
        { fromMs: 4_500, everyMs: 3_000, count: 8 },
      ),
      faultsMs: 28_000,
    },
    strikes: [[]],
    gapMsMax: 28_000,
  },
  /** Renewals race with the expiry, under one leader whose grace period is over. */
  'lease-races': {
    scene: { ...clientsOf({ leaseHolders: 20 }), faultsMs: 8_000 },
    strikes: [slowDisks(2)],
    gapMsMax: 20_000,
  },
  /** The wall clocks jump while keys have TTLs. */
  'clock-jumps': {
    scene: { ...clientsOf({ watchers: 2, ttlWriters: 2 }), faultsMs: 3_000 },
    strikes: [[{ type: 'set-clock', node: BUSIEST, byMs: 60_000 }]],
    gapMsMax: 500,
  },
  /** A leader restarts and is elected again, so its clock falls behind those of the followers. */
  'clock-restarts': {
    scene: {
      ...clientsOf({ watchers: 2, ttlWriters: 2 }),
      errands: { transfers: true, pauseMsMax: 500 },
      faultsMs: 10_000,
    },
    strikes: [[{ type: 'crash', node: BUSIEST, downMs: 200 }]],
    fromMs: 2_000,
    gapMsMax: 4_000,
  },
  /** The leadership keeps moving, which must hardly delay an expiry. */
  'clock-transfers': {
    scene: {
      ...clientsOf({ ttlWriters: 1, readers: 2, lateMsMax: 300 }),
      errands: { transfers: true, pauseMsMax: 200 },
      faultsMs: 10_000,
    },
    strikes: [[]],
    gapMsMax: 10_000,
  },
  /** No leader lasts for a grace period, and nobody renews the lease. */
  'short-leaderships': {
    scene: {
      ...clientsOf({ probeTtlMs: 1_000 }),
      errands: { transfers: true, pauseMsMax: 300 },
      faultsMs: 14_000,
    },
    strikes: [[]],
    gapMsMax: 14_000,
  },
  /** All nodes keep crashing before the next deadline. */
  'crash-loops': {
    scene: { ...clientsOf({ probeTtlMs: 3_500 }), faultsMs: 35_000 },
    strikes: [THREE.map((node) => ({ type: 'crash', node, downMs: 10 }) as const)],
    fromMs: 3_000,
    gapMsMax: 4_000,
  },
  /** Many timestamps commit slowly, which must hardly delay an expiry. */
  'slow-timestamps': {
    scene: {
      ...clientsOf({ ttlWriters: 2, leaseHolders: 10, readers: 4, lateMsMax: 400 }),
      faultsMs: 10_000,
    },
    strikes: [slowDisks(10)],
    gapMsMax: 20_000,
  },
} satisfies Readonly<Record<string, TargetedScenario>>;
