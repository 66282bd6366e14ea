// Planted bugs in increments, touches, puts that keep a lifetime, and the marks of expiries.

import type { Mutant } from './mutant.ts';

const EVALUATION = 'node/features/kv/state/updates/updates.ts';

export const UPDATES: readonly Mutant[] = [
  {
    name: 'increment-applied-twice',
    text: 'A shard applies the retry of an increment again',
    edits: [
      {
        file: 'node/features/kv/state/kv-machine.ts',
        replace: "if (check.type === 'duplicate') return check.result;",
        by: `if (check.type === 'duplicate') {
          if (command.type === 'batch' && command.writes[0].type === 'increment')
            this.#write(command.writes, batch);
          return check.result;
        }`,
      },
    ],
    scenario: 'counters',
    check: /with at most \d+ increments/,
    runsMax: 15,
  },
  {
    name: 'touch-keeps-deadline',
    text: 'A touch keeps the old deadline',
    edits: [
      {
        file: EVALUATION,
        replace: "{ write: { type: 'put', key, value: stored.value, ...(ttlMs && { ttlMs }) } }",
        by: 'keepLifetime({ key, value: stored.value }, stored)',
      },
    ],
    scenario: 'counters',
    check: /of a touch with a TTL/,
    runsMax: 6,
  },
  {
    name: 'touch-keeps-lease',
    text: 'A touch leaves a key under its lease',
    edits: [
      {
        file: EVALUATION,
        replace: 'const { key, ttlMs } = write;',
        by: `const { key, ttlMs } = write;
          if (stored.isLeased) return keepLifetime({ key, value: stored.value }, stored);`,
      },
    ],
    scenario: 'updates',
    check: /with the TTL of Infinity ms/,
    runsMax: 6,
  },
  {
    name: 'sweep-ignores-bound-version',
    text: 'The end of a lease skips a key that has kept the lease across a put',
    edits: [
      {
        file: 'node/features/kv/state/shard-values.ts',
        replace: 'this.#read(write.key, batch)?.boundVersion === boundVersion',
        by: 'false',
      },
    ],
    scenario: 'updates',
    check: /after a revoke has returned/,
    runsMax: 6,
  },
  {
    name: 'revoke-marked-as-expiry',
    text: 'A watch reports the keys of a revoked lease as expired',
    edits: [
      {
        file: 'node/features/kv/expiry/leases.ts',
        replace: 'binding.version, isExpired }',
        by: 'binding.version, isExpired: true }',
      },
    ],
    scenario: 'updates',
    check: /as expired before its end/,
    runsMax: 6,
  },
  {
    name: 'expiry-unmarked',
    text: 'A watch reports an expired key as deleted',
    edits: [
      {
        file: 'node/features/kv/state/expiry/key-expiry.ts',
        replace: 'current, isMarked)',
        by: 'current)',
      },
    ],
    scenario: 'updates',
    check: /but no client has deleted it/,
    runsMax: 3,
  },
];
