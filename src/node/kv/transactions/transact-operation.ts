// The call that proposes a batch, one step of a transaction or a command of a lease in one shard.

import { tryDecode } from '../../../kernel/byte-codec.ts';
import { MatrixError } from '../../../kernel/errors.ts';
import { type CommandResult, decodeRemoteResult } from '../state/results.ts';
import {
  encodeShardCommand,
  routingKeyOf,
  type ShardCommand,
} from '../state/shard-command.ts';
import type { ShardCall } from '../keys/key-operations.ts';
import type { PriorityClock } from './priority-clock.ts';

/** A command without its generation, which each attempt fills in. */
export type Unaddressed<Command = ShardCommand> = Command extends ShardCommand
  ? Omit<Command, 'generation'>
  : never;

/** Only these decide a client's call, so only they can make its outcome unknown. */
const DECIDING: ReadonlySet<ShardCommand['type']> = new Set([
  'batch',
  'commit',
  'grant',
  'renew',
  'revoke',
]);

export function transactCall(
  command: Unaddressed,
  priority: PriorityClock,
): ShardCall<CommandResult> {
  const at = (generation: number): ShardCommand => ({ ...command, generation });
  return {
    key: routingKeyOf(at(0)),
    isWrite: DECIDING.has(command.type),
    dependsOnRange: ({ type }) => type === 'keys-apart',
    runLocally: (store, { shardId, generation }, deadline) =>
      store.transact({ shardId, command: at(generation) }, deadline),
    toRequest: (address) => {
      const value = {
        command: encodeShardCommand(at(address.generation)),
        time: priority.now(),
        writablePrefixes: (command.type === 'revoke' && command.writablePrefixes) || [],
      };
      return { case: 'shard', value: { ...address, operation: { case: 'transact', value } } };
    },
    read: (result) => {
      if (result.case !== 'transact') return undefined;
      priority.observe(result.value.time);
      return tryDecode(result.value.result, decodeRemoteResult);
    },
  };
}

/** For a result that the command cannot have. */
export function unexpected({ type }: CommandResult): MatrixError {
  return new MatrixError('INTERNAL', `A shard responded to a command with ${type}`);
}

export function leaseNotFound(): MatrixError {
  return new MatrixError('NOT_FOUND', 'The lease has expired or was revoked');
}
