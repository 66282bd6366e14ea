// All commands that read or change keys, whether they belong to a transaction or not.

import { EMPTY } from '../../../kernel/bytes.ts';
import type { BatchEntry } from '../../../kernel/kv-types.ts';
import {
  type BatchCommand,
  decodeCommand,
  encodeCommand,
  type SplitCommand,
  type WriteCommand,
} from './commands.ts';
import {
  type CleanupCommand,
  type CommitCommand,
  decodeTransactionCommand,
  encodeTransactionCommand,
  isTransactionCommand,
  type PrepareCommand,
} from './transaction-commands.ts';

/** A command that its session stamp makes exactly-once. */
export type StampedCommand = WriteCommand | BatchCommand | PrepareCommand | CommitCommand;

export type ShardCommand = StampedCommand | CleanupCommand;

export function encodeShardCommand(command: ShardCommand): Uint8Array {
  return 'transaction' in command ? encodeTransactionCommand(command) : encodeCommand(command);
}

/** Throws DecodeError. */
export function decodeShardCommand(bytes: Uint8Array): ShardCommand | SplitCommand {
  return isTransactionCommand(bytes) ? decodeTransactionCommand(bytes) : decodeCommand(bytes);
}

/** The puts, deletes and checks that the command evaluates in its own shard. */
export function entriesOf(command: ShardCommand): readonly BatchEntry[] {
  if ('writes' in command) return command.writes;
  return command.type === 'put' || command.type === 'delete' ? [command] : [];
}

/** The key that selects the command's shard. */
export function routingKeyOf(command: ShardCommand): Uint8Array {
  if ('key' in command) return command.key;
  if ('writes' in command) return command.writes[0]?.key ?? EMPTY;
  return command.transaction.primaryKey;
}
