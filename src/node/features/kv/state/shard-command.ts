// All commands that are routed by a key: writes, transactions, expiry, leases, history and merges.

import { leaseOf } from '../../../../lib/api/kv/batches.ts';
import type { BatchEntry } from '../../../../lib/api/kv/kv-types.ts';
import type { LeaseId } from '../../../../lib/api/kv/lease-id.ts';
import { EMPTY } from '../../../../lib/kernel/bytes.ts';
import type { SplitCommand } from '../../machine/split-command.ts';
import {
  type BatchCommand,
  decodeCommand,
  encodeCommand,
  KIND,
  kindOf,
  type WriteCommand,
} from './commands.ts';
import { type DeleteKeysCommand, decodeDeleteKeys, encodeDeleteKeys } from './delete-keys.ts';
import {
  decodeExpiryCommand,
  type ExpiryCommand,
  encodeExpiryCommand,
  isExpiryCommand,
} from './expiry/expiry-commands.ts';
import {
  decodeHistoryCommand,
  encodeHistoryCommand,
  type HistoryCommand,
  isHistoryCommand,
} from './history/history-commands.ts';
import {
  decodeMaintenanceCommand,
  encodeMaintenanceCommand,
  isMaintenanceCommand,
  type MaintenanceCommand,
} from './resizing/maintenance-commands.ts';
import type { Age, Claim } from './transactions/transaction.ts';
import {
  type CleanupCommand,
  type CommitCommand,
  decodeTransactionCommand,
  encodeTransactionCommand,
  type LockingCommand,
  type PrepareCommand,
} from './transactions/transaction-commands.ts';

/** A command that its session stamp makes exactly-once. */
export type StampedCommand =
  WriteCommand | BatchCommand | DeleteKeysCommand | PrepareCommand | CommitCommand;

/** The keys that one batch puts under a lease. */
export interface LeasedKeys {
  readonly lease: LeaseId;
  readonly keys: readonly Uint8Array[];
}

export type ShardCommand =
  | StampedCommand
  | LockingCommand
  | CleanupCommand
  | ExpiryCommand
  | HistoryCommand
  | MaintenanceCommand;

export function encodeShardCommand(command: ShardCommand): Uint8Array {
  if ('transaction' in command) return encodeTransactionCommand(command);
  if (command.type === 'delete-keys') return encodeDeleteKeys(command);
  if ('session' in command) return encodeCommand(command);
  if (isMaintenanceCommand(command)) return encodeMaintenanceCommand(command);
  return isHistoryCommand(command) ? encodeHistoryCommand(command) : encodeExpiryCommand(command);
}

/** Throws DecodeError. */
export function decodeShardCommand(bytes: Uint8Array): ShardCommand | SplitCommand {
  const kind = kindOf(bytes);
  if (kind === KIND.expiry) return decodeExpiryCommand(bytes);
  if (kind === KIND.history) return decodeHistoryCommand(bytes);
  if (kind === KIND.deleteKeys) return decodeDeleteKeys(bytes);
  if (kind === KIND.maintenance) return decodeMaintenanceCommand(bytes);
  return kind === KIND.transaction ? decodeTransactionCommand(bytes) : decodeCommand(bytes);
}

/** The entries that the command evaluates in its own shard. */
export function entriesOf(command: ShardCommand): readonly BatchEntry[] {
  if ('writes' in command) return command.writes;
  return command.type === 'put' || command.type === 'delete' ? [command] : [];
}

/** The keys or the ranges on which the command waits for the locks of others. */
export function claimsOf(command: ShardCommand): readonly Claim[] {
  if (command.type !== 'lock-ranges') return entriesOf(command);
  return command.ranges.map(({ start, end }) => ({ key: start, end }));
}

/** Undefined for a plain write, which is younger than all transactions until it first waits. */
export function ageOf(command: ShardCommand): Age | undefined {
  if ('transaction' in command) return command.transaction;
  const startedAt = command.type === 'batch' ? command.startedAt : undefined;
  return startedAt === undefined ? undefined : { startedAt, id: EMPTY };
}

/** The key that selects the command's shard. */
export function routingKeyOf(command: ShardCommand): Uint8Array {
  if ('key' in command) return command.key;
  if ('lease' in command) return command.lease.name;
  switch (command.type) {
    case 'batch':
      return primaryKeyOf(command.writes);
    case 'prepare':
      return command.writes[0]?.key ?? EMPTY;
    case 'lock-ranges':
      return command.ranges[0]?.start ?? EMPTY;
    case 'expire':
      return command.keys[0] ?? EMPTY;
    default:
      return command.transaction.primaryKey;
  }
}

/** The key whose shard decides a batch. With a lease it is the lease's name, to bind the keys. */
export function primaryKeyOf(writes: readonly BatchEntry[]): Uint8Array {
  return leaseOf(writes)?.name ?? writes[0]?.key ?? EMPTY;
}

/** Whether the command sets or tests a deadline, so that the leader must add its time. */
export function needsTime(command: ShardCommand): boolean {
  if ('writes' in command)
    return command.writes.some((write) => 'ttlMs' in write && write.ttlMs !== undefined);
  if (command.type === 'merge') return command.source.keys.some(({ ttlMs }) => ttlMs > 0);
  return !('session' in command) && isExpiryCommand(command);
}

/** The keys that the command binds to a lease if it is applied. */
export function leasedKeysOf(command: StampedCommand): LeasedKeys | undefined {
  if (command.type !== 'batch' && command.type !== 'commit') return undefined;
  const entries =
    command.type === 'batch' ? command.writes : [...command.writes, ...command.prepared];
  const lease = leaseOf(entries);
  return (
    lease && { lease, keys: entries.filter((entry) => leaseOf([entry])).map(({ key }) => key) }
  );
}
