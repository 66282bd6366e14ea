// Names the commands in a log, and lists those that the lagging node of an archive must hold.

import { isKeyspaceShard } from '../../../src/lib/api/keyspace/keyspace-name.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { toHex } from '../../../src/lib/kernel/bytes.ts';
import { PROPHET_SHARD } from '../../../src/lib/kernel/ids.ts';
import type { Entry } from '../../../src/node/core/raft/messages.ts';
import { commandsOf } from '../../../src/node/core/shard/entry-batch.ts';
import { isHashCommand } from '../../../src/node/core/shard/hash-commands.ts';
import type { ShardMeta } from '../../../src/node/core/shard/model/shard-meta.ts';
import { decodeKeyspaceCommand } from '../../../src/node/features/etcd/state/commands.ts';
import { KIND, kindOf } from '../../../src/node/features/kv/state/commands.ts';
import { readTimestamped } from '../../../src/node/features/kv/state/expiry/timestamped-command.ts';
import { decodeRestoreCommand } from '../../../src/node/features/kv/state/restore/restore-commands.ts';
import { decodeShardCommand } from '../../../src/node/features/kv/state/shard-command.ts';
import { isSplit } from '../../../src/node/features/machine/split-command.ts';
import { decodeCommand } from '../../../src/node/prophet/state/commands.ts';

/** The limit of cluster version 13. */
const RANGE_LOCKS_MAX = 256;

/** By the data format that introduced them. */
const KINDS: Readonly<Record<number, readonly string[]>> = {
  1: ['put', 'delete', 'batch', 'split', 'prophet put-shards'],
  5: ['prophet change-policy'],
  6: ['restore begin', 'restore load', 'restore finish'],
  7: ['prepare', 'commit', 'resolve', 'forget'],
  8: ['grant', 'renew', 'revoke', 'expire-lease', 'drop', 'expire', 'keep-history'],
  9: ['start-count', 'finish-count', 'merge', 'delete-keys', 'prophet delete-shards'],
  10: keyspace('load open configure txn grant renew revoke expire compact trim'),
  12: ['entry increment', 'entry touch with ttlMs', 'entry put with keepTtl'],
  13: keyspace('discard'),
  14: ['lock-ranges', '257th range lock'],
  15: keyspace('exempt'),
  16: [...keyspace('replace purgeSpare'), 'prophet add-keyspace', 'prophet drop-keyspace'],
  17: [...keyspace('amend openWithAuth auth'), 'keyspace by user'],
};

function keyspace(actions: string): readonly string[] {
  return actions.split(' ').map((action) => `keyspace ${action}`);
}

export function requiredKinds(format: number): readonly string[] {
  return Object.entries(KINDS).flatMap(([since, kinds]) => (Number(since) <= format ? kinds : []));
}

export function kindsIn(meta: ShardMeta, entries: readonly Entry[]): readonly string[] {
  const commands = entries.filter(({ kind }) => kind === 'normal').flatMap(commandsOf);
  const own = commands.filter((bytes) => !isHashCommand(bytes));
  if (meta.id === PROPHET_SHARD) return own.map((bytes) => `prophet ${decodeCommand(bytes).type}`);
  const others = own.filter((bytes) => !isSplit(bytes));
  return [
    ...(others.length < own.length ? ['split'] : []),
    ...(isKeyspaceShard(meta) ? others.flatMap(keyspaceKinds) : nativeKinds(others)),
  ];
}

function keyspaceKinds(bytes: Uint8Array): readonly string[] {
  const { action, isExempt, user } = must(decodeKeyspaceCommand(bytes), 'The command is valid');
  const flags = [...(isExempt ? ['exempt'] : []), ...(user === '' ? [] : ['by user'])];
  return [action.case, ...flags].map((kind) => `keyspace ${kind}`);
}

function nativeKinds(logged: readonly Uint8Array[]): readonly string[] {
  const kinds: string[] = [];
  /** The transaction of each range that was requested, and is not resolved yet. */
  let locks: string[] = [];
  for (const bytes of logged.map((one) => readTimestamped(one)?.command ?? one)) {
    if (bytes.length === 0) kinds.push('timestamp');
    else if (kindOf(bytes) === KIND.restore)
      kinds.push(`restore ${decodeRestoreCommand(bytes).action}`);
    else {
      const command = decodeShardCommand(bytes);
      kinds.push(command.type);
      if ('writes' in command) kinds.push(...command.writes.map(entryKind));
      if (!('transaction' in command)) continue;
      const id = toHex(command.transaction.id);
      if (command.type === 'resolve') locks = locks.filter((other) => other !== id);
      if (command.type === 'lock-ranges') locks.push(...command.ranges.map(() => id));
      if (locks.length > RANGE_LOCKS_MAX) kinds.push('257th range lock');
    }
  }
  return kinds;
}

function entryKind(entry: { readonly type: string }): string {
  const option = ['ttlMs', 'lease', 'keepTtl', 'sweep'].find((name) => name in entry);
  return `entry ${entry.type}${option === undefined ? '' : ` with ${option}`}`;
}
