// Planted bugs in the shard's clock, TTLs and leases.

import type { Mutant } from './mutant.ts';

const CLOCK = 'node/features/machine/shard-clock.ts';
const EXPIRER = 'node/features/kv/expiry/shard-expirer.ts';
const LEADER_TIME = 'Math.floor(this.#local.now() + offsetMs)';

export const LIFETIMES: readonly Mutant[] = [
  {
    name: 'deadlines-by-wall-clock',
    text: 'A leader takes its timestamps from the wall clock',
    edits: [{ file: CLOCK, replace: LEADER_TIME, by: 'this.#local.wallNow()' }],
    scenario: 'clock-jumps',
    check: /as expired before its end/,
    runsMax: 10,
  },
  {
    name: 'highest-estimate-kept',
    text: "A replica keeps its own estimate of the shard's time if a timestamp is lower",
    edits: [
      {
        file: CLOCK,
        replace: 'this.#timestamp = timestamp;\n    this.#appliedAt = this.#local.now();',
        by: `const kept = this.#appliedAt + timestamp - (this.#timestamp ?? -Infinity);
          this.#timestamp = timestamp;
          this.#appliedAt = Math.min(this.#local.now(), kept);`,
      },
    ],
    scenario: 'clock-restarts',
    check: /as expired before its end/,
    runsMax: 20,
  },
  {
    name: 'election-stops-clock',
    text: 'A new leader loses the time since the last timestamp',
    edits: [
      {
        file: CLOCK,
        replace: 'offsetMs = this.timestamp - this.#appliedAt',
        by: 'offsetMs = this.timestamp - this.#local.now()',
      },
      // The timestamp before a transfer would hide the bug.
      {
        file: 'node/core/shard/replica.ts',
        replace: 'if (this.saveLeaderState())',
        by: 'if (false)',
      },
    ],
    scenario: 'clock-transfers',
    check: /ms after its end/,
    runsMax: 15,
  },
  {
    name: 'own-timestamps-followed',
    text: 'A leader loses the commit latency of each of its timestamps',
    edits: [
      {
        file: CLOCK,
        replace: LEADER_TIME,
        by: 'Math.floor(this.timestamp + this.#local.now() - this.#appliedAt)',
      },
    ],
    scenario: 'slow-timestamps',
    check: /ms after its end/,
    runsMax: 12,
  },
  {
    name: 'grace-starts-again',
    text: 'Each new leader gives an overdue lease a whole grace period',
    edits: [
      {
        file: 'node/features/machine/lease-grace.ts',
        replace: '(STEPS - used)',
        by: 'STEPS',
      },
    ],
    scenario: 'short-leaderships',
    check: /still exists after its shard has accepted writes/,
    runsMax: 3,
  },
  {
    name: 'crashes-stop-clock',
    text: 'A new leader writes no timestamp for 10 s, so repeated crashes stop the clock',
    edits: [{ file: EXPIRER, replace: 'Math.min(earlyMs, idleMs,', by: 'Math.min(idleMs,' }],
    scenario: 'crash-loops',
    check: /still exists after its shard has accepted writes/,
    runsMax: 6,
  },
  {
    name: 'rewritten-key-expires',
    text: 'A key expires although a write has given it a later deadline',
    edits: [
      {
        file: 'node/features/kv/state/expiry/key-expiry.ts',
        replace: '!clock.hasPassed(current.deadline)',
        by: 'false',
      },
    ],
    scenario: 'leases',
    check: /as expired before its end/,
    runsMax: 15,
  },
  {
    name: 'renewed-lease-expires',
    text: 'A lease expires although a renewal came first in the log',
    edits: [
      {
        file: 'node/features/kv/state/expiry/lease-table.ts',
        replace: 'this.#options.clock.hasPassed(state.deadline)',
        by: 'true',
      },
    ],
    scenario: 'lease-races',
    check: /ms early/,
    runsMax: 15,
  },
  {
    name: 'ended-lease-binds',
    text: 'A put is applied although its lease has ended',
    edits: [
      {
        file: 'node/features/kv/state/kv-machine.ts',
        replace: '!this.#leases.isLive(leased.lease, batch)',
        by: 'false',
      },
    ],
    scenario: 'leases',
    check: /after a revoke has returned/,
    runsMax: 10,
  },
  {
    name: 'sweep-without-version',
    text: 'The end of a lease deletes a key that was written since',
    edits: [
      {
        file: 'node/features/kv/state/shard-values.ts',
        replace: 'conditionHeld: isBound',
        by: 'conditionHeld: true',
      },
    ],
    scenario: 'leases',
    check: /but no client has deleted it/,
    runsMax: 10,
  },
  {
    name: 'sweep-skips-locked',
    text: 'The end of a lease skips a key that a transaction has locked',
    edits: [
      {
        file: 'node/features/kv/state/transactions/two-phase-commit.ts',
        replace: "own) !== undefined) return { type: 'locked' };",
        // The scenario's other conditional deletes may fail at any time.
        by: `own) !== undefined) {
          const skipped = { applied: false, conditionHeld: false, existed: false, version: 0 };
          if (command.type === 'delete' && command.precondition !== undefined)
            return { type: 'written', ...skipped };
          if (command.writes?.[0]?.sweep === undefined) return { type: 'locked' };
          return { type: 'batch-written', applied: false, results: [skipped] };
        }`,
      },
    ],
    scenario: 'locked-leases',
    check: /after a revoke has returned/,
    runsMax: 15,
  },
  {
    name: 'prune-by-key',
    text: 'A full lease forgets a key that was put under it again during the pruning',
    edits: [
      {
        file: 'node/features/kv/state/expiry/lease-table.ts',
        replace: 'command.bindings, exactly)',
        by: 'command.bindings, ({ key }) => toMapKey(key))',
      },
    ],
    scenario: 'full-leases',
    check: /outlives its TTL or lease/,
    runsMax: 10,
  },
  {
    name: 'lock-outlasts-lease',
    text: 'A client trusts its lock after it has failed to renew the lease',
    edits: [
      { file: 'client/lease.ts', replace: 'this.ttlMs * TRUSTED_SHARE', by: 'this.ttlMs * 3' },
    ],
    scenario: 'locks',
    check: /The holders .* overlap/,
    runsMax: 6,
  },
];
