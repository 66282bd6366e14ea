// No transaction is resolved both ways, and a commit record exists only while each of its writes is
// locked or carried out (ADR 0050).
//
// Most locks and commit records are deleted before a flush, so the evidence is the commands in the
// logs. An entry need not be committed: a node sends a command only after those that justify it
// were applied, and so were on some disk. The rules therefore hold for the order in which commands
// first reach any disk, whatever the replicas lose later.

import { describeKey } from '../../../src/lib/api/kv/batches.ts';
import {
  EMPTY,
  equalBytes,
  type KeyRange,
  rangeContains,
  toMapKey,
} from '../../../src/lib/kernel/bytes.ts';
import { PROPHET_SHARD } from '../../../src/lib/kernel/ids.ts';
import { commandsOf } from '../../../src/node/core/shard/entry-batch.ts';
import type { ShardMeta } from '../../../src/node/core/shard/model/shard-meta.ts';
import { KIND, kindOf } from '../../../src/node/features/kv/state/commands.ts';
import { readTimestamped } from '../../../src/node/features/kv/state/expiry/timestamped-command.ts';
import {
  NOT_COMMITTED,
  nameOf,
} from '../../../src/node/features/kv/state/transactions/transaction.ts';
import {
  decodeTransactionCommand,
  rangesOf,
  type TransactionCommand,
} from '../../../src/node/features/kv/state/transactions/transaction-commands.ts';
import { dataOf, type WriteSeen } from './stored-machine.ts';
import { violated } from './violation.ts';

interface Progress {
  /** The keys for which a prepare was seen, and which no resolve has covered. */
  readonly unresolved: Map<string, Uint8Array>;
  readonly prepared: Set<string>;
  /** The first keys of its range locks, which the commit lists as checks. */
  readonly ranges: Set<string>;
  /** Of the first resolve. */
  version?: number;
  isForgotten?: true;
}

export class TransactionOutcomes {
  readonly #byId = new Map<string, Progress>();

  written({ machine, before, entries }: WriteSeen): void {
    for (const { shardId, record } of entries) {
      if (shardId === PROPHET_SHARD) continue;
      for (const bytes of commandsOf({ data: dataOf({ record }) })) {
        const command = readTimestamped(bytes)?.command ?? bytes;
        if (kindOf(command) !== KIND.transaction) continue;
        const decoded = decodeTransactionCommand(command);
        const wrong = this.#follow(decoded, rangeAt(decoded, before.get(shardId)?.meta?.meta));
        if (wrong !== undefined) violated(`${wrong} (shard ${shardId} on ${machine.name})`);
      }
    }
  }

  /** Describes the violation, if there is one. */
  #follow(command: TransactionCommand, range: KeyRange | undefined): string | undefined {
    const id = toMapKey(command.transaction.id);
    const progress: Progress = this.#byId.get(id) ?? {
      unresolved: new Map(),
      prepared: new Set(),
      ranges: new Set(),
    };
    this.#byId.set(id, progress);
    // The primary reports a forgotten commit as an abort, which can only drop range locks.
    if (progress.isForgotten) return undefined;
    const wrong = follow(progress, command, range);
    return wrong && `Transaction ${nameOf(command.transaction)} ${wrong}`;
  }
}

/** Includes the range in which the command is applied. A merge may move the start before that. */
function rangeAt(
  { generation }: TransactionCommand,
  stored: ShardMeta | undefined,
): KeyRange | undefined {
  return stored && stored.epoch.generation < generation
    ? { start: EMPTY, end: stored.end }
    : stored;
}

function follow(
  progress: Progress,
  command: TransactionCommand,
  range: KeyRange | undefined,
): string | undefined {
  const { prepared, ranges, unresolved } = progress;
  switch (command.type) {
    case 'prepare':
      for (const { key } of command.writes) {
        // A lagging replica stores the prepare after others have stored the resolve.
        if (!prepared.has(toMapKey(key))) unresolved.set(toMapKey(key), key);
        prepared.add(toMapKey(key));
      }
      return undefined;
    case 'lock-ranges':
      for (const { start } of rangesOf(command)) ranges.add(toMapKey(start));
      return undefined;
    case 'commit': {
      // If a range check fails before any lock is taken, the results carry the primary key.
      const hasFailed = command.prepared.some(({ conditionHeld }) => !conditionHeld);
      const isOfRange = (key: Uint8Array): boolean =>
        ranges.has(toMapKey(key)) || (hasFailed && equalBytes(key, command.transaction.primaryKey));
      const free = command.prepared.find(
        ({ key, isCheck }) => !(prepared.has(toMapKey(key)) || (isCheck && isOfRange(key))),
      );
      return free && `commits without a lock on ${describeKey(free.key)}`;
    }
    case 'resolve':
      progress.version ??= command.version;
      if (progress.version !== command.version) {
        return `is resolved as ${outcomeOf(progress.version)} and as ${outcomeOf(command.version)}`;
      }
      for (const [name, key] of unresolved) {
        if (range === undefined || rangeContains(range, key)) unresolved.delete(name);
      }
      return undefined;
    case 'forget': {
      progress.isForgotten = true;
      const [key] = unresolved.values();
      return key && `is forgotten before its lock on ${describeKey(key)} is resolved`;
    }
    case 'abort':
      return undefined;
  }
}

function outcomeOf(version: number): string {
  return version === NOT_COMMITTED ? 'aborted' : `committed with version ${version}`;
}
