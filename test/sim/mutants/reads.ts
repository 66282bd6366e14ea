// Planted bugs in consistent reads, holds and range locks. A confirmation by a frozen shard is
// `frozen-shard-reads`, because all reads share that check.

import type { Edit, Mutant } from './mutant.ts';

const COLLECTOR = 'node/features/kv/reads/collector.ts';
const HOLDS = 'node/features/kv/reads/holds.ts';
const TABLE = 'node/features/kv/state/transactions/transaction-table.ts';
const VALUES = 'node/features/kv/state/shard-values.ts';
const NO_ORDER = /No serial order explains the reads/;

/** The mutants of scans need it too, because the confirmation would hide most of their errors. */
export const CONFIRM_IGNORES_LOCKS: Edit = {
  file: COLLECTOR,
  replace: 'writeLocksOf(replica, request).length > 0',
  by: 'false',
};

export const READS: readonly Mutant[] = [
  {
    name: 'mark-omits-absent-keys',
    text: 'A read is confirmed although an absent key was created',
    edits: [
      {
        file: VALUES,
        replace: 'this.listener?.onChange(key, this.#lastVersion);\n    this.#store(',
        by: 'if (current) this.listener?.onChange(key, this.#lastVersion);\n    this.#store(',
      },
    ],
    scenario: 'torn-reads',
    check: NO_ORDER,
    runsMax: 6,
  },
  {
    name: 'mark-set-late',
    text: 'The mark of a page is taken after the page was read',
    edits: [
      {
        file: COLLECTOR,
        replace: 'return { mark, page };',
        by: 'return { mark: await this.#options.shards.whenOpen(address, { deadline }, (replica) => this.#mark(replica)), page };',
      },
    ],
    scenario: 'torn-reads',
    check: NO_ORDER,
    runsMax: 6,
  },
  {
    name: 'mark-survives-expiry',
    text: 'A read is confirmed although a key has expired',
    edits: [
      {
        file: VALUES,
        replace: 'this.listener?.onChange(key, this.#lastVersion);\n    const freedBytes',
        by: 'if (!isExpired) this.listener?.onChange(key, this.#lastVersion);\n    const freedBytes',
      },
    ],
    scenario: 'torn-reads',
    check: NO_ORDER,
    runsMax: 6,
  },
  {
    name: 'mark-survives-resolve',
    text: 'A read is confirmed although a resolve has written a key',
    edits: [
      {
        file: 'node/features/kv/state/transactions/two-phase-commit.ts',
        replace: 'this.#resolve(command, batch);',
        by: 'const { values } = this.#options; const { listener } = values; values.listener = undefined; this.#resolve(command, batch); values.listener = listener;',
      },
    ],
    scenario: 'torn-reads',
    check: NO_ORDER,
    runsMax: 6,
  },
  {
    name: 'mark-survives-split',
    text: 'One part of a split shard confirms a read of both',
    edits: [
      {
        file: COLLECTOR,
        replace: 'mark.shardId !== shardId || mark.generation !== generation',
        by: 'false',
      },
    ],
    scenario: 'torn-reads',
    check: NO_ORDER,
    runsMax: 6,
  },
  {
    name: 'journal-with-gap',
    text: 'A journal confirms a mark from before its start',
    edits: [
      {
        file: 'node/features/kv/reads/change-journals.ts',
        replace: ' || journal.since > read.version',
        by: '',
      },
    ],
    scenario: 'torn-reads',
    check: NO_ORDER,
    runsMax: 6,
  },
  {
    name: 'confirm-ignores-locks',
    text: 'A read is confirmed although a key has a write lock',
    edits: [CONFIRM_IGNORES_LOCKS],
    scenario: 'torn-reads',
    check: NO_ORDER,
    runsMax: 6,
  },
  {
    name: 'confirm-without-read-index',
    text: 'A replaced leader confirms a read',
    edits: [
      {
        file: COLLECTOR,
        replace: 'return shards.whenOpen(address, { deadline }, (replica) => {',
        by: 'return (async (confirm) => confirm(shards.leaderAt(address)))((replica) => {',
      },
    ],
    scenario: 'torn-reads',
    check: NO_ORDER,
    runsMax: 6,
  },
  {
    name: 'cache-miss-unvalidated',
    text: 'A transaction does not validate a key that its view lacks',
    edits: [
      {
        file: 'client/read-set.ts',
        replace: 'this.#calls + Number(this.#hasUsedView) <= 1',
        by: 'this.#calls <= 1',
      },
    ],
    scenario: 'torn-reads',
    check: NO_ORDER,
    runsMax: 6,
  },
  {
    name: 'hold-skips-draining',
    text: 'A hold does not wait for earlier proposals',
    edits: [{ file: COLLECTOR, replace: 'await drain(replica, hold);', by: '' }],
    scenario: 'held-keys',
    check: /overtook a hold/,
    runsMax: 6,
  },
  {
    name: 'hold-skips-wounding',
    text: 'A reader waits for a younger transaction whose commit it delays',
    edits: [
      {
        file: COLLECTOR,
        replace: '{ startedAt: owner.startedAt, id: EMPTY }',
        by: '{ startedAt: Infinity, id: EMPTY }',
      },
    ],
    scenario: 'held-keys',
    check: /overtook a hold/,
    runsMax: 6,
  },
  {
    name: 'commits-pass-holds',
    text: 'A hold does not delay a commit',
    edits: [
      {
        file: HOLDS,
        replace: 'if (holds === undefined) return undefined;',
        by: "if (holds === undefined || write.command.type === 'commit') return undefined;",
      },
    ],
    scenario: 'held-keys',
    check: /overtook a hold/,
    runsMax: 6,
  },
  {
    name: 'holds-without-limit',
    text: 'Overlapping holds delay a command forever',
    edits: [{ file: HOLDS, replace: 'heldSince + HOLD_MS - now', by: 'HOLD_MS' }],
    scenario: 'held-keys',
    check: /outlives its TTL .* beside holds/,
    runsMax: 6,
  },
  {
    name: 'slow-page-keeps-length',
    text: 'A page that outlasts its holds does not get shorter',
    edits: [
      {
        file: 'node/features/kv/reads/consistent-reads.ts',
        replace: 'partsMax: now >= halfTime ? 1 : partsMax,',
        by: '',
      },
    ],
    scenario: 'slow-pages',
    check: /starved a slow page/,
    runsMax: 6,
  },
  {
    name: 'page-ends-at-lock',
    text: 'A page of one shard ends at a lock that is about to be released',
    edits: [
      {
        file: 'node/features/kv/keys/range-requests.ts',
        replace: 'page + 1 === source.partsMax',
        by: 'page + 1 === source.partsMax && !found.result.endsAtLock',
      },
    ],
    scenario: 'slow-pages',
    check: /lock has ended a page/,
    runsMax: 6,
  },
  {
    name: 'interrupted-page-accepted',
    text: 'A short scan continues after a page that a slow shard has interrupted',
    edits: [{ file: 'client/whole-page.ts', replace: 'page.interrupted &&', by: 'false &&' }],
    scenario: 'slow-pages',
    check: NO_ORDER,
    runsMax: 6,
  },
  {
    name: 'overdue-key-unreserved',
    text: 'Transactions keep locking a key that is due to expire',
    edits: [
      {
        file: 'node/features/kv/expiry/shard-expirer.ts',
        replace: 'this.#overdue.update(changes);',
        by: '',
      },
    ],
    scenario: 'held-keys',
    check: /outlives its TTL .* beside (checks|range locks)/,
    runsMax: 6,
  },
  {
    name: 'range-lock-skips-primary',
    text: 'A range is not locked in the primary',
    edits: [
      {
        file: 'node/features/kv/transactions/range-checks.ts',
        replace: '[...cutAtShards(context, range)]',
        by: '[...cutAtShards(context, range)].filter(({ start }) => context.known(start)?.id !== context.known(transaction.primaryKey)?.id)',
      },
    ],
    scenario: 'phantoms',
    check: NO_ORDER,
    runsMax: 6,
  },
  {
    name: 'range-lock-follows-start',
    text: 'A split keeps a range lock only in the part with its first key',
    edits: [
      {
        file: TABLE,
        replace: '(locks.ranges ?? [])',
        by: '(locks.ranges ?? []).filter(({ start }) => rangeContains(shard, start))',
      },
    ],
    scenario: 'phantoms',
    check: NO_ORDER,
    runsMax: 6,
  },
  {
    name: 'range-lock-permits-expiry',
    text: 'A key expires in a locked range',
    edits: [
      {
        file: TABLE,
        replace: 'this.#byRange.at(key) !== undefined',
        by: 'false',
      },
    ],
    scenario: 'phantoms',
    check: NO_ORDER,
    runsMax: 6,
  },
  {
    name: 'range-lock-permits-freeze',
    text: 'A shard freezes with a range lock',
    edits: [
      {
        file: 'node/features/kv/state/resizing/merge-participant.ts',
        replace: 'table.allLocks().length +',
        by: 'table.allLocks().filter(({ writes }) => writes.length > 0).length +',
      },
    ],
    scenario: 'phantoms',
    check: NO_ORDER,
    runsMax: 6,
  },
  {
    name: 'range-lock-hides-write',
    text: 'A prepare drops a write in a range that its own transaction has locked',
    edits: [
      { file: TABLE, replace: 'this.#byKey.get(key) === undefined', by: '!this.isLocked(key)' },
    ],
    scenario: 'phantoms',
    check: NO_ORDER,
    runsMax: 6,
  },
  {
    name: 'range-check-without-age',
    text: 'The scan of a range check waits for a younger transaction',
    edits: [
      {
        file: 'node/features/kv/transactions/range-checks.ts',
        replace: 'unbudgeted, transaction)',
        by: 'unbudgeted)',
      },
    ],
    scenario: 'range-conflicts',
    check: /lock timed out/,
    runsMax: 6,
  },
  {
    name: 'older-waits-for-room',
    text: 'Transactions fill one shard each, and wait for room in the other',
    edits: [
      {
        file: 'node/features/kv/transactions/lock-admission.ts',
        replace: 'this.#usedBefore(replica, transaction)',
        by: 'used',
      },
    ],
    scenario: 'full-lock-tables',
    check: /lock timed out/,
    runsMax: 4,
  },
  {
    name: 'check-omits-tail',
    text: 'A range check ends at the last item of a complete scan',
    edits: [
      {
        file: 'client/read-set.ts',
        replace: 'isExhausted ? undefined : items.at(-1)?.key',
        by: 'items.at(-1)?.key',
      },
    ],
    scenario: 'phantoms',
    check: NO_ORDER,
    runsMax: 6,
  },
];
