// Planted bugs in batches across shards.

import type { Mutant } from './mutant.ts';
import { CONFIRM_IGNORES_LOCKS } from './reads.ts';

export const TRANSACTIONS: readonly Mutant[] = [
  {
    name: 'lock-times-out-alone',
    text: 'A lock that times out is dropped without asking the primary',
    edits: [
      {
        file: 'node/features/kv/transactions/lock-resolver.ts',
        replace: "const outcome = await this.#send({ type: 'abort', transaction });",
        by: "const outcome = { type: 'outcome', version: 0 };",
      },
    ],
    scenario: 'transactions',
    check: /is resolved as .* and as /,
    runsMax: 20,
  },
  {
    name: 'primary-counter-alone',
    text: "The version of a transaction follows from the primary's counter alone",
    edits: [
      {
        file: 'node/features/kv/state/transactions/two-phase-commit.ts',
        replace: 'values.raiseVersion(command.versionFloor);',
        by: '',
      },
    ],
    scenario: 'transactions',
    check: /^not-linearizable/,
    runsMax: 20,
  },
  {
    name: 'reads-pass-locks',
    text: 'A get does not wait for a lock',
    edits: [
      {
        file: 'node/features/kv/state/transactions/transaction-table.ts',
        replace: "return lock?.write.type === 'check' ? undefined : lock;",
        by: 'return undefined;',
      },
    ],
    scenario: 'late-reads',
    check: /^not-linearizable/,
    runsMax: 6,
  },
  {
    name: 'scans-pass-locks',
    text: 'A scan does not stop at a lock',
    edits: [
      CONFIRM_IGNORES_LOCKS,
      {
        file: 'node/features/kv/state/transactions/transaction-table.ts',
        replace: '    return first;',
        by: '    return undefined;',
      },
    ],
    scenario: 'late-reads',
    check: /^not-linearizable/,
    runsMax: 6,
  },
  {
    name: 'scan-waits-once',
    text: 'A scan that has waited for one lock reads through all others',
    edits: [
      {
        file: 'node/features/kv/keys/read-requests.ts',
        replace: '=> this.scan(next, deadline, onRead);',
        by: '=> this.scan({ ...next, hasWaited: true }, deadline, onRead);',
      },
      {
        file: 'node/features/kv/keys/read-requests.ts',
        replace: 'const { lock, ...readable } = unlockedPart(replica, scan);',
        by: 'const { lock, ...readable } = request.hasWaited ? intersectRanges(replica.meta, scan) : unlockedPart(replica, scan);',
      },
    ],
    scenario: 'two-locks',
    check: /No serial order explains the reads/,
    runsMax: 6,
  },
  {
    name: 'puts-pass-locks',
    text: 'A single write ignores locks',
    edits: [
      {
        file: 'node/features/kv/state/transactions/transaction-table.ts',
        replace: 'if (this.#locks.size === 0) return undefined;',
        by: 'if (own === undefined && claims.length === 1) return undefined;',
      },
    ],
    scenario: 'transactions',
    check: /^not-linearizable/,
    runsMax: 20,
  },
  {
    name: 'abort-without-fence',
    text: 'An aborted transaction can still commit',
    edits: [
      {
        file: 'node/features/kv/state/transactions/two-phase-commit.ts',
        replace: 'sessions.record(stampOf(transaction), encodeResult(outcome), batch);',
        by: '',
      },
    ],
    scenario: 'transactions',
    check: /is resolved as .* and as /,
    runsMax: 20,
  },
  {
    name: 'check-without-lock',
    text: 'A check takes no lock',
    edits: [
      {
        file: 'node/features/kv/state/transactions/transaction-table.ts',
        replace: 'for (const write of writes) this.#byKey.set(',
        by: "for (const write of writes) if (write.type !== 'check') this.#byKey.set(",
      },
    ],
    scenario: 'transactions',
    check: /No serial order fits/,
    runsMax: 20,
  },
  {
    name: 'forget-before-resolve',
    text: 'A commit record is deleted before its locks are resolved',
    edits: [
      {
        file: 'node/features/kv/transactions/lock-resolver.ts',
        replace: 'await this.resolve(record);',
        by: "await this.#send({ type: 'forget', transaction: record.transaction }); await this.resolve(record);",
      },
    ],
    scenario: 'transactions',
    check: /is forgotten before its lock/,
    runsMax: 20,
  },
  {
    name: 'rejection-without-primary',
    text: 'A failed condition is reported without asking the primary, where a retry may have committed',
    edits: [
      {
        file: 'node/features/kv/transactions/batch-coordinator.ts',
        replace: "const result = await this.#decide({ type: 'commit', ...fields,",
        by: "const result = await this.#decide({ type: 'commit', ...fields, ...(prepared.some((one) => !one.conditionHeld) && { session: this.#context.session.begin().stamp }),",
      },
    ],
    scenario: 'transaction-retries',
    check: /^not-linearizable/,
    runsMax: 40,
  },
  {
    name: 'commit-record-stays',
    text: 'A split does not move a commit record with its primary key',
    edits: [
      {
        file: 'node/features/kv/state/transactions/transaction-table.ts',
        replace: 'if (isPrimaryOf(part, record)) this.#commits.putInto(part.id, record, batch);',
        by: '',
      },
    ],
    scenario: 'commit-splits',
    check: /is resolved as .* and as /,
    runsMax: 6,
  },
  {
    name: 'locks-stay',
    text: 'A split does not move locks with their keys',
    edits: [
      {
        file: 'node/features/kv/state/transactions/transaction-table.ts',
        replace: 'if (share !== undefined) this.#locks.putInto(part.id, share, batch);',
        by: '',
      },
    ],
    scenario: 'transaction-splits',
    check: /No serial order fits|No order of the operations on key/,
    runsMax: 20,
  },
  {
    name: 'resolve-trusts-route',
    text: 'A resolve is assumed to cover all keys of the cached route',
    edits: [
      {
        file: 'node/features/kv/transactions/lock-resolver.ts',
        replace: 'if (rest.length > 0) await',
        by: 'if (false) await',
      },
    ],
    scenario: 'commit-splits',
    check: /is forgotten before its lock/,
    runsMax: 6,
  },
  {
    name: 'everybody-waits',
    text: 'An older transaction waits for a younger one, so only a timeout ends a deadlock',
    edits: [
      {
        file: 'node/features/kv/transactions/lock-waits.ts',
        replace: 'this.#options.cleaner.abortNow(shardId, holder);',
        by: ';',
      },
    ],
    scenario: 'transaction-conflicts',
    check: /A lock timed out/,
    runsMax: 10,
  },
  {
    name: 'waiters-reserve-nothing',
    text: 'Younger transactions lock the keys for which an older call waits',
    edits: [
      {
        file: 'node/features/kv/transactions/lock-waits.ts',
        replace: 'this.#reservations.add(reservation);',
        by: '',
      },
    ],
    scenario: 'hot-keys',
    check: /hot keys starved/,
    runsMax: 5,
  },
  {
    name: 'stuck-lock-awaited',
    text: 'A call that waits for a stuck lock keeps its other keys reserved',
    edits: [
      {
        file: 'node/features/kv/transactions/lock-waits.ts',
        replace: 'if (!this.#options.cleaner.isStuck(shardId, transaction)) return;',
        by: 'return;',
      },
    ],
    scenario: 'stuck-shard',
    check: /delayed a call on other keys/,
    runsMax: 5,
  },
  {
    name: 'prepare-without-session',
    text: 'A late duplicate of a prepare locks its keys again',
    edits: [
      {
        file: 'node/features/kv/state/kv-machine.ts',
        replace: 'const check = this.#sessions.check(command.session, batch);',
        by: "const check = command.type === 'prepare' ? { type: 'new' } : this.#sessions.check(command.session, batch);",
      },
      {
        file: 'node/features/kv/state/kv-machine.ts',
        replace: 'this.#sessions.record(command.session, encoded, batch);',
        by: "if (command.type !== 'prepare') this.#sessions.record(command.session, encoded, batch);",
      },
    ],
    scenario: 'transaction-conflicts',
    check: /A lock timed out/,
    runsMax: 10,
  },
  {
    name: 'backup-drops-locks',
    text: 'A backup omits the locked writes of committed transactions',
    edits: [
      {
        file: 'node/features/backup/snapshot/cluster-snapshots.ts',
        replace: 'names.has(nameOf(transaction))',
        by: 'false',
      },
    ],
    scenario: 'transaction-backups',
    check: /is not the state of one instant/,
    runsMax: 20,
  },
  {
    name: 'backup-takes-all-locks',
    text: 'A backup includes the locked writes of undecided transactions',
    edits: [
      {
        file: 'node/features/backup/snapshot/attempt.ts',
        replace: 'this.#commits.has(toHex(one))',
        by: 'true',
      },
    ],
    scenario: 'transaction-backups',
    check: /has a wrong or missing value/,
    runsMax: 20,
  },
];
