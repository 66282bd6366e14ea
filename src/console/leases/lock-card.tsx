// The holder and the waiters of one lock.

import { useMemo } from 'preact/hooks';
import { readLock } from '../api/leases-api.ts';
import type { Bytes } from '../model/bytes.ts';
import { parseKey } from '../model/key-notation.ts';
import { Card, Empty, KeyText, Notice, Pending } from '../ui/elements.tsx';
import { usePoll } from '../ui/hooks.ts';
import { Lookup, polling } from '../ui/lookup.tsx';
import { type Column, Table } from '../ui/table.tsx';

interface Row {
  readonly role: string;
  readonly value: Bytes;
  readonly fencingToken?: number;
}

/** Longer values are cut off here. The Keys page shows them in full. */
const VALUE_BYTES_SHOWN = 256;

const COLUMNS: readonly Column<Row>[] = [
  { title: 'Role', cell: ({ role }) => role },
  {
    title: 'Value',
    cell: ({ value }) => <KeyText bytes={value.subarray(0, VALUE_BYTES_SHOWN)} empty="empty" />,
  },
  { title: 'Fencing token', cell: ({ fencingToken }) => fencingToken, class: 'number' },
];

/** `name` is written like a key, in the notation of `parseKey`. */
export function LockCard({ name, onName }: { name: string; onName: (name: string) => void }) {
  return (
    <Card
      title="Lock"
      aside={<Lookup label="Lock name" action="Show" value={name} onSubmit={onName} />}
    >
      {name === '' ? (
        <Empty title="No lock is selected">Enter the name of a lock or an election.</Empty>
      ) : (
        <LockView key={name} name={name} />
      )}
    </Card>
  );
}

function LockView({ name }: { name: string }) {
  const source = useMemo(() => polling(async () => await readLock(parseKey(name))), [name]);
  const { data, error } = usePoll(source);
  if (data === undefined || error !== undefined) return <Pending error={error} />;
  const { holder, waiters, hasMoreWaiters } = data;
  const rows: readonly Row[] = [
    ...(holder ? [{ role: 'Holder', ...holder }] : []),
    ...waiters.map((value, at) => ({ role: `Waiter ${at + 1}`, value })),
  ];
  if (rows.length === 0) return <Empty title="The lock is free" />;
  return (
    <>
      <Table columns={COLUMNS} rows={rows} keyOf={({ role }) => role} />
      {hasMoreWaiters && <Notice tone="info">More waiters may follow.</Notice>}
      {holder?.isLeased === false && (
        <Notice tone="warning">The key has no lease, so it blocks the lock while it exists.</Notice>
      )}
    </>
  );
}
