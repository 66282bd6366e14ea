// `mkv lock --show`: prints the holder and the waiters of a lock.

import type { LockStatus } from '../../client/connect.ts';
import { describeKey } from '../../lib/api/kv/batches.ts';
import { bytesToJson } from '../../lib/wire/byte-json.ts';
import { type CommandContext, type GlobalOptions, printJson } from '../command-context.ts';
import { withClient } from '../key-client.ts';
import { formatTable } from '../output/table.ts';

export async function showLock(
  name: string,
  options: GlobalOptions,
  context: CommandContext,
): Promise<void> {
  const { terminal } = context;
  const status = await withClient(options, context, (kv, call) => kv.showLock(name, call));
  if (options.output === 'json') {
    printJson(terminal, toJson(status));
    return;
  }
  const { holder, waiters, hasMoreWaiters } = status;
  const rows = [
    ...(holder ? [['holder', holder.fencingToken, describeKey(holder.value)]] : []),
    ...waiters.map(({ value }, at) => [`waiter ${at + 1}`, '', describeKey(value)]),
  ];
  terminal.out(
    rows.length === 0
      ? 'The lock is free\n'
      : formatTable(['ROLE', 'FENCING TOKEN', 'VALUE'], rows),
  );
  if (hasMoreWaiters) terminal.note('More waiters may follow.');
  if (holder?.isLeased === false)
    terminal.note('Warning: the key has no lease, so it blocks the lock while it exists.');
}

function toJson({ holder, waiters, hasMoreWaiters }: LockStatus): object {
  return {
    holder: holder
      ? {
          ...bytesToJson({ value: holder.value }),
          fencingToken: holder.fencingToken,
          leased: holder.isLeased,
        }
      : null,
    waiters: waiters.map(({ value }) => bytesToJson({ value })),
    hasMoreWaiters,
  };
}
