// `mkv scan`: lists keys in order. The output is streamed, so even a full scan holds at most two
// pages in memory.

import { type Command, Option } from 'commander';
import type { CallOptions } from '../../client/connect.ts';
import { describeBytes, intersectRanges, prefixEnd, utf8 } from '../../lib/kernel/bytes.ts';
import { formatSize } from '../../lib/kernel/quantity.ts';
import { type CommandContext, parseInteger } from '../command-context.ts';
import { type KeysOptions, keyspaceOption, withKeys } from '../key-client.ts';
import type { Keys, StoredKey } from '../keys.ts';
import { keyToJson } from '../output/key-json.ts';
import { formatTable } from '../output/table.ts';
import type { Terminal } from '../output/terminal.ts';

/** Rows per printed table. Each table computes its own column widths. */
const TABLE_ROWS_MAX = 1_000;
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
  const keysOnly = options.keysOnly === true;
  const printer =
    options.output === 'json' ? jsonPrinter(terminal, keysOnly) : tablePrinter(terminal, keysOnly);
  const hasMore = await withKeys(options, context, (kv, call) =>
    eachItem({ kv, call, prefix, options }, async (item) => {
      printer.item(item);
      return (await terminal.flush()) === undefined;
    }),
  );
  printer.finish();
  if (hasMore) {
    const shown =
      options.limit === 1 ? 'Showing the first key' : `Showing the first ${options.limit} keys`;
    terminal.note(`${shown}; there are more: use --limit 0 to list all`);
  }
}

interface ItemScan {
  readonly kv: Keys;
  readonly call: CallOptions;
  readonly prefix: string;
  readonly options: ScanOptions;
}

/** Returns whether more keys exist beyond the limit. Stops early if `print` returns false. */
async function eachItem(
  { kv, call, prefix, options }: ItemScan,
  print: (item: StoredKey) => Promise<boolean>,
): Promise<boolean> {
  const { limit, reverse = false, keysOnly = false, snapshot = false } = options;
  const start = utf8(prefix);
  const range = intersectRanges(
    { start, end: prefixEnd(start) },
    { start: utf8(options.start), end: utf8(options.end) },
  );
  const itemsMax = limit === 0 ? Number.POSITIVE_INFINITY : limit;
  let count = 0;
  // Fetch one extra item to find out whether there are more.
  const items = kv.scan({ ...range, ...call, reverse, keysOnly, snapshot, limit: itemsMax + 1 });
  for await (const item of items) {
    if (count === itemsMax) return true;
    count += 1;
    if (!(await print(item))) break;
  }
  return false;
}

interface Printer {
  item(item: StoredKey): void;
  finish(): void;
}

/** Prints one JSON array, with one element per line. */
function jsonPrinter(terminal: Terminal, keysOnly: boolean): Printer {
  let before = '[\n';
  return {
    item: (item) => {
      terminal.out(`${before}  ${JSON.stringify(keyToJson(item, keysOnly))}`);
      before = ',\n';
    },
    finish: () => terminal.out(before === '[\n' ? '[]\n' : '\n]\n'),
  };
}

/** Buffers rows, because columns that shift every few lines are hard to read. */
function tablePrinter(terminal: Terminal, keysOnly: boolean): Printer {
  let heads = keysOnly ? ['KEY', 'VERSION'] : ['KEY', 'VERSION', 'VALUE'];
  let rows: string[][] = [];
  const flush = (): void => {
    if (rows.length === 0) return;
    terminal.out(formatTable(heads, rows));
    heads = [];
    rows = [];
  };
  return {
    item: ({ key, value, version }) => {
      const row = [shown(key), String(version)];
      rows.push(keysOnly ? row : [...row, shown(value)]);
      if (rows.length >= TABLE_ROWS_MAX) flush();
    },
    finish: () => {
      flush();
      if (heads.length > 0) terminal.note('No keys');
    },
  };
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
