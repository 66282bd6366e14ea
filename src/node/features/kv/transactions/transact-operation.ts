// The shard operation that proposes a batch, a step of a transaction, or any other `ShardCommand`.

import { withoutSecret } from '../../../../lib/api/kv/lease-id.ts';
import { DecodeError, tryDecode } from '../../../../lib/kernel/byte-codec.ts';
import { equalBytes } from '../../../../lib/kernel/bytes.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { ShardId } from '../../../../lib/kernel/ids.ts';
import {
  type Cancellable,
  checkedKey,
  type ShardOperation,
} from '../../../core/routing/shard-operation.ts';
import { type CommandResult, decodeRemoteResult, encodeResult } from '../state/results.ts';
import {
  decodeShardCommand,
  encodeShardCommand,
  entriesOf,
  routingKeyOf,
  type ShardCommand,
} from '../state/shard-command.ts';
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

interface Transact {
  readonly command: Unaddressed;
  /** This node's priority clock. The request and the response each carry the sender's time. */
  readonly priority: PriorityClock;
}

export interface TransactLeader {
  readonly priority: PriorityClock;
  readonly writes: {
    transact(
      request: { shardId: ShardId; command: ShardCommand } & Cancellable,
      deadline: number,
    ): Promise<CommandResult>;
  };
}

export const TRANSACT: ShardOperation<'transact', TransactLeader, Transact, CommandResult> = {
  name: 'transact',
  keyOf: ({ command }) => routingKeyOf({ ...command, generation: 0 }),
  isWrite: ({ command }) => DECIDING.has(command.type),
  isLogged: true,
  isCancellable: ({ command }) => command.type === 'batch',
  keysOf: ({ command }) => {
    const addressed = { ...command, generation: 0 };
    const keys = entriesOf(addressed).map(({ key }) => key);
    const key = routingKeyOf(addressed);
    // Any other routing key may be the name of a lease.
    return [keys.some((one) => equalBytes(one, key)) ? key : withoutSecret(key), ...keys];
  },
  dependsOnRange: ({ type }) => type === 'keys-apart',
  run: ({ writes }, { shardId, generation, command, signal }, deadline) =>
    writes.transact({ shardId, command: { ...command, generation }, signal }, deadline),
  encodeRequest: ({ command, priority }, { generation }) => ({
    value: {
      command: encodeShardCommand({ ...command, generation }),
      time: priority.now(),
      writablePrefixes: (command.type === 'revoke' && command.writablePrefixes) || [],
      startedAt: command.type === 'batch' ? command.startedAt : undefined,
    },
  }),
  decodeRequest: (
    { command: bytes, time, writablePrefixes, startedAt },
    { leader: { priority } },
  ) => {
    const command = checkedCommand(bytes);
    priority.observe(time);
    if (command.type === 'batch' && startedAt !== undefined)
      return { command: { ...command, startedAt }, priority };
    return {
      command: command.type === 'revoke' ? { ...command, writablePrefixes } : command,
      priority,
    };
  },
  encodeResult: (result, { priority }) => ({
    case: 'transact',
    value: { result: encodeResult(result), time: priority.now() },
  }),
  decodeResult: (result, { priority }) => {
    if (result.case !== 'transact') return undefined;
    priority.observe(result.value.time);
    return tryDecode(result.value.result, decodeRemoteResult);
  },
};

/** The error for a result that the command cannot have. */
export function unexpected({ type }: CommandResult): MatrixError {
  return new MatrixError('INTERNAL', `A shard responded to a command with ${type}`);
}

export function leaseNotFound(): MatrixError {
  return new MatrixError('NOT_FOUND', 'The lease has expired or was revoked');
}

function checkedCommand(bytes: Uint8Array): ShardCommand {
  try {
    const command = decodeShardCommand(bytes);
    if (command.type === 'put' || command.type === 'delete' || command.type === 'split') {
      throw new DecodeError(`a ${command.type} has a call of its own`);
    }
    checkedKey(routingKeyOf(command));
    for (const { key } of entriesOf(command)) checkedKey(key);
    return command;
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new MatrixError('INVALID_ARGUMENT', `Command is malformed: ${error.message}`);
  }
}
