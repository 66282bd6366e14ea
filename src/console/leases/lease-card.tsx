// One lease with its remaining time and its keys.

import { useMemo } from 'preact/hooks';
import { readLease } from '../api/leases-api.ts';
import { hasCode } from '../api/request.ts';
import { LifetimeTag } from '../keys/lifetime.tsx';
import type { Bytes } from '../model/bytes.ts';
import { formatKey } from '../model/key-notation.ts';
import { formatTtl } from '../model/lifetime.ts';
import { Button, Card, Empty, Facts, KeyText, Pending } from '../ui/elements.tsx';
import { usePoll } from '../ui/hooks.ts';
import { Lookup, polling } from '../ui/lookup.tsx';
import { keysLink } from '../ui/route.ts';
import { type Column, Table } from '../ui/table.tsx';

interface LeaseProps {
  readonly id: string;
  /** Shows the lock with this name, given as `formatKey` writes it. */
  readonly onLock: (name: string) => void;
}

const COLUMNS: readonly Column<Bytes>[] = [
  {
    title: 'Key',
    cell: (key) => (
      <a href={keysLink({ key: formatKey(key) })}>
        <KeyText bytes={key} />
      </a>
    ),
  },
];

export function LeaseCard({ id, onId, onLock }: LeaseProps & { onId: (id: string) => void }) {
  const lookup = (
    <Lookup label="Lease id" action="Show" value={id} onSubmit={(text) => onId(text.trim())} />
  );
  return (
    <Card title="Lease" aside={lookup}>
      {id === '' ? (
        <Empty title="No lease is selected">Select a lease, or enter its id.</Empty>
      ) : (
        <LeaseView key={id} id={id} onLock={onLock} />
      )}
    </Card>
  );
}

function LeaseView({ id, onLock }: LeaseProps) {
  const { data: lease, error } = usePoll(useMemo(() => polling(() => readLease(id)), [id]));
  if (hasCode(error, 'NOT_FOUND')) return <Empty title="The lease has ended" />;
  if (lease === undefined || error !== undefined) return <Pending error={error} />;
  const name = formatKey(lease.name);
  // The lease of a lock has the lock's name, and holds its key or a ticket.
  const isLock = lease.keys
    .map(formatKey)
    .some((key) => key === name || key.startsWith(`${name}#queue/`));
  return (
    <>
      <div class="key-heading">
        <KeyText bytes={lease.name} />
        {isLock && <Button onClick={() => onLock(name)}>Show lock</Button>}
      </div>
      <Facts
        facts={{
          Remaining: <LifetimeTag lifetime={lease} />,
          'Granted TTL': formatTtl(lease.ttlMs),
        }}
      />
      {lease.keys.length === 0 ? (
        <Empty title="No keys">The lease has no key that you may read.</Empty>
      ) : (
        <Table columns={COLUMNS} rows={lease.keys} keyOf={formatKey} />
      )}
    </>
  );
}
