// A table that renders one page of its rows.

import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { formatCount } from '../model/format.ts';
import { Button } from './elements.tsx';

export interface Column<Row> {
  readonly title: string;
  readonly cell: (row: Row) => ComponentChildren;
  /** `number` aligns to the right. Tablets hide `optional` columns, and phones also `secondary`. */
  readonly class?: string;
}

interface TableProps<Row> {
  readonly columns: readonly Column<Row>[];
  readonly rows: readonly Row[];
  readonly keyOf: (row: Row) => string | number;
}

const PAGE_ROWS = 25;

export function Table<Row>({ columns, rows, keyOf }: TableProps<Row>) {
  const [wanted, setPage] = useState(0);
  const lastPage = Math.max(Math.ceil(rows.length / PAGE_ROWS) - 1, 0);
  const page = Math.min(wanted, lastPage);
  const first = page * PAGE_ROWS;
  const shown = rows.slice(first, first + PAGE_ROWS);
  const head = columns.map((column) => (
    <th key={column.title} scope="col" class={column.class}>
      {column.title}
    </th>
  ));
  const cellsOf = (row: Row) =>
    columns.map((column) => (
      <td key={column.title} class={column.class}>
        {column.cell(row)}
      </td>
    ));
  return (
    <>
      <div class="table">
        <table>
          <thead>
            <tr>{head}</tr>
          </thead>
          <tbody>
            {shown.map((row) => (
              <tr key={keyOf(row)}>{cellsOf(row)}</tr>
            ))}
          </tbody>
        </table>
      </div>
      {lastPage > 0 && (
        <Pager
          label={`${formatCount(first + 1)}–${formatCount(first + shown.length)} of ${formatCount(rows.length)}`}
          onPrevious={page > 0 && (() => setPage(page - 1))}
          onNext={page < lastPage && (() => setPage(page + 1))}
        />
      )}
    </>
  );
}

interface PagerProps {
  readonly label: string;
  /** False if there is no such page. */
  readonly onPrevious: (() => void) | false;
  readonly onNext: (() => void) | false;
}

export function Pager({ label, onPrevious, onNext }: PagerProps) {
  return (
    <footer class="pager">
      <span>{label}</span>
      <Button disabled={!onPrevious} onClick={onPrevious || undefined}>
        Previous
      </Button>
      <Button disabled={!onNext} onClick={onNext || undefined}>
        Next
      </Button>
    </footer>
  );
}
