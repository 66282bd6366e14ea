// `mkv lease list` and `mkv lease show`.

import { type Command, Option } from 'commander';
import type { LeaseStatus } from '../../client/connect.ts';
import { describeBytes } from '../../lib/kernel/bytes.ts';
import { formatDuration } from '../../lib/kernel/quantity.ts';
import { bytesToJson } from '../../lib/wire/byte-json.ts';
import {
  type CommandContext,
  type GlobalOptions,
  parseInteger,
  printJson,
} from '../command-context.ts';
import { withClient } from '../key-client.ts';
import { toLeaseId } from '../lifetime-options.ts';
import { printList } from '../output/list-printer.ts';
import { formatTable } from '../output/table.ts';

interface ListOptions extends GlobalOptions {
  readonly limit: number;
}

const HEADS = ['NAME', 'TTL', 'REMAINING', 'ID'];

export function addLeaseInspection(lease: Command, context: CommandContext): void {
  lease
    .command('list')
    .description('list the live leases by name')
    .argument('[prefix]', 'list only the leases whose names have this prefix', '')
    .addOption(
      new Option('--limit <n>', 'maximum number of leases; 0 for no limit')
        .argParser(parseInteger({ min: 0, max: Number.MAX_SAFE_INTEGER }))
        .default(100),
    )
    .action((prefix: string, options: ListOptions) => runList(prefix, options, context));
  lease
    .command('show')
    .description('show the remaining time and the keys of a lease; exit code 1 if it has ended')
    .argument('<id>', 'the id that `mkv lease grant` or `mkv lease list` printed', toLeaseId)
    .action((id: string, options: GlobalOptions) => runShow(id, options, context));
}

async function runList(
  prefix: string,
  options: ListOptions,
  context: CommandContext,
): Promise<void> {
  const { terminal } = context;
  const limit = options.limit === 0 ? Number.POSITIVE_INFINITY : options.limit;
  const isJson = options.output === 'json';
  const list = { limit, isJson, heads: HEADS, toRow, toJson, none: 'No leases' };
  const hasMore = await withClient(options, context, (kv) =>
    printList(kv.listLeases({ prefix, limit: limit + 1 }), terminal, list),
  );
  if (hasMore) terminal.note('There are more leases: use --limit 0 to list all');
}

async function runShow(id: string, options: GlobalOptions, context: CommandContext): Promise<void> {
  const { terminal } = context;
  const lease = await withClient(options, context, (kv, call) => kv.showLease(id, call));
  if (options.output === 'json') {
    printJson(terminal, { ...toJson(lease), keys: lease.keys.map((key) => bytesToJson({ key })) });
    return;
  }
  const rows = lease.keys.map((key) => [describeBytes(key)]);
  const keys = rows.length === 0 ? 'No keys that you may read.\n' : formatTable(['KEY'], rows);
  terminal.out(`${formatTable(HEADS, [toRow(lease)])}\n${keys}`);
}

function toRow({ id, nameBytes: name, ttlMs, remainingMs }: LeaseStatus): readonly string[] {
  return [describeBytes(name), formatDuration(ttlMs), formatDuration(remainingMs), id];
}

function toJson({ id, nameBytes: name, ttlMs, remainingMs }: LeaseStatus): object {
  return { lease: id, ...bytesToJson({ name }), ttlMs, remainingMs };
}
