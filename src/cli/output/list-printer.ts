// Prints a list of any length as it arrives: as a JSON array with one item per line, or as tables.

import { formatTable } from './table.ts';
import type { Terminal } from './terminal.ts';

interface ListOptions<Item> {
  readonly limit: number;
  readonly isJson: boolean;
  readonly heads: readonly string[];
  readonly toRow: (item: Item) => readonly string[];
  readonly toJson: (item: Item) => object;
  /** The note in place of an empty table. */
  readonly none: string;
}

/** Rows are buffered, because columns that shift every few lines are hard to read. */
const TABLE_ROWS_MAX = 1_000;

/** Returns whether items exist beyond the limit. Stops early if the output fails. */
export async function printList<Item>(
  items: AsyncIterable<Item>,
  terminal: Terminal,
  { isJson, heads, toRow, toJson, none, limit }: ListOptions<Item>,
): Promise<boolean> {
  const rows: (readonly string[])[] = [];
  let count = 0;
  let hasMore = false;
  const printRows = (): void =>
    terminal.out(formatTable(count <= TABLE_ROWS_MAX ? heads : [], rows.splice(0)));
  for await (const item of items) {
    hasMore = count === limit;
    if (hasMore) break;
    count += 1;
    if (isJson) terminal.out(`${count === 1 ? '[' : ','}\n  ${JSON.stringify(toJson(item))}`);
    else if (rows.push(toRow(item)) === TABLE_ROWS_MAX) printRows();
    if ((await terminal.flush()) !== undefined) break;
  }
  if (isJson) terminal.out(count === 0 ? '[]\n' : '\n]\n');
  else if (count === 0) terminal.note(none);
  else if (rows.length > 0) printRows();
  return hasMore;
}
