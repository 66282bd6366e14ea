// `mkv scan`: lists keys in order. The output is streamed, so even a full scan holds at most two
// pages in memory.

import { type Command, Option } from 'commander';
import { describeBytes, intersectRanges, prefixEnd, utf8 } from '../../lib/kernel/bytes.ts';
import { formatSize } from '../../lib/kernel/quantity.ts';
import { type CommandContext, parseInteger } from '../command-context.ts';
import { type KeysOptions, keyspaceOption, withKeys } from '../key-client.ts';
import { keyToJson } from '../output/key-json.ts';
import { printList } from '../output/list-printer.ts';

const SHOWN_LENGTH_MAX = 60;

interface ScanOptions extends KeysOptions {
  readonly start: string;
  readonly end: string;
  readonly limit: number;
  readonly reverse?: boolean;
  readonly keysOnly?: boolean;
  readonly snapshot?: boolean;
}

export function addScanCommand(program: Command, context: CommandContext): void {
  program
    .command('scan')
    .description('list keys in order, across all shards')
    .argument('[prefix]', 'list only keys with this prefix', '')
    .addOption(new Option('--start <key>', 'start of the range, inclusive').default('', 'none'))
    .addOption(new Option('--end <key>', 'end of the range, exclusive').default('', 'none'))
    .addOption(
      new Option('--limit <n>', 'maximum number of keys; 0 for no limit')
        .argParser(parseInteger({ min: 0, max: Number.MAX_SAFE_INTEGER }))
        .default(100),
    )
    .option('--reverse', 'list in descending order')
    .option('--keys-only', 'omit the values')
    .option('--snapshot', 'read all keys at one point in time')
    .addOption(keyspaceOption())
    .addHelpText('after', EXAMPLES)
    .action((prefix: string, options: ScanOptions) => runScan(prefix, options, context));
}

const EXAMPLES = `
Keys are sorted bytewise. The table shows binary data as 0x... and truncates long values; -o json
prints them in full, and shows the lifetime of keys that expire. Each page of up to 1000 keys shows
one point in time, and with --snapshot the whole scan does. A keyspace is always read at one revision.

Examples:
  mkv scan user:                          all keys that begin with user:
  mkv scan --start a --end b --keys-only
  mkv scan /registry/ --keyspace kubernetes --keys-only
  mkv scan --limit 0 --snapshot -o json > all.json`;

async function runScan(
  prefix: string,
  options: ScanOptions,
  context: CommandContext,
): Promise<void> {
  const { terminal } = context;
  const { reverse = false, keysOnly = false, snapshot = false } = options;
  const start = utf8(prefix);
  const range = intersectRanges(
    { start, end: prefixEnd(start) },
    { start: utf8(options.start), end: utf8(options.end) },
  );
  const limit = options.limit === 0 ? Number.POSITIVE_INFINITY : options.limit;
  // Fetch one extra item to find out whether there are more.
  const scan = { ...range, reverse, keysOnly, snapshot, limit: limit + 1 };
  const hasMore = await withKeys(options, context, (kv, call) =>
    printList(kv.scan({ ...scan, ...call }), terminal, {
      limit,
      isJson: options.output === 'json',
      heads: keysOnly ? ['KEY', 'VERSION'] : ['KEY', 'VERSION', 'VALUE'],
      toRow: ({ key, value, version }) => [
        shown(key),
        `${version}`,
        ...(keysOnly ? [] : [shown(value)]),
      ],
      toJson: (item) => keyToJson(item, keysOnly),
      none: 'No keys',
    }),
  );
  if (hasMore) {
    const first = limit === 1 ? 'key' : `${limit} keys`;
    terminal.note(`Showing the first ${first}; there are more: use --limit 0 to list all`);
  }
}

/** Formats bytes for a table cell and truncates long values. */
function shown(bytes: Uint8Array): string {
  if (bytes.length === 0) return '""';
  const head = bytes.subarray(0, SHOWN_LENGTH_MAX * 4);
  const text = describeBytes(head);
  const unquoted = text.startsWith('"') ? text.slice(1, -1) : text;
  const isComplete = head.length === bytes.length && unquoted.length <= SHOWN_LENGTH_MAX;
  return isComplete
    ? unquoted
    : `${unquoted.slice(0, SHOWN_LENGTH_MAX)}… (${formatSize(bytes.length)})`;
}
