// The page of leases and locks. The id of a lease is a secret, so it stays out of the URL.

import { useMemo, useState } from 'preact/hooks';
import { type Lease, listLeases } from '../api/leases-api.ts';
import { LifetimeTag } from '../keys/lifetime.tsx';
import { covers } from '../model/access.ts';
import { formatKey, parseKey } from '../model/key-notation.ts';
import { Card, Empty, KeyText, PageHeader, Pending } from '../ui/elements.tsx';
import { usePoll } from '../ui/hooks.ts';
import { Lookup, polling } from '../ui/lookup.tsx';
import { useSession } from '../ui/session.ts';
import { Pager } from '../ui/table.tsx';
import { LeaseCard } from './lease-card.tsx';
import { LockCard } from './lock-card.tsx';

export function LeasesPage() {
  const { readable, writable } = useSession().access;
  const [prefix, setPrefix] = useState(formatKey(readable[0] ?? new Uint8Array()));
  const [id, setId] = useState('');
  const [lock, setLock] = useState('');
  const mayList = covers(writable, new Uint8Array());
  const select = (lease: Lease): void => {
    setId(lease.id);
    // Scroll up, because a narrow screen shows the lease above the list.
    scrollTo(0, 0);
  };
  return (
    <>
      <PageHeader title="Leases and locks" />
      <div class="keys leases">
        <Card
          title="Leases"
          class="key-list"
          aside={
            mayList && <Lookup label="Prefix" action="List" value={prefix} onSubmit={setPrefix} />
          }
        >
          {mayList ? (
            <LeaseList key={prefix} prefix={prefix} selected={id} onSelect={select} />
          ) : (
            <Empty title="You cannot list leases">
              That needs the permission to write every key. You can show a lease by its id.
            </Empty>
          )}
        </Card>
        <div class="key-detail">
          <LeaseCard id={id} onId={setId} onLock={setLock} />
          <LockCard name={lock} onName={setLock} />
        </div>
      </div>
    </>
  );
}

interface LeaseListProps {
  readonly prefix: string;
  readonly selected: string;
  readonly onSelect: (lease: Lease) => void;
}

function LeaseList({ prefix, selected, onSelect }: LeaseListProps) {
  // A stack with the continuation token of each visited page, except the first page.
  const [starts, setStarts] = useState<readonly string[]>([]);
  const source = useMemo(
    () => polling(async () => ({ ...(await listLeases(parseKey(prefix), starts.at(-1))), starts })),
    [prefix, starts],
  );
  const { data, error } = usePoll(source);
  if (data === undefined || error !== undefined) return <Pending error={error} />;
  const { leases, next } = data;
  return (
    <>
      {leases.length === 0 && <Empty title="No leases" />}
      <ul>
        {leases.map((lease) => (
          <li key={lease.id}>
            <button
              type="button"
              aria-current={lease.id === selected}
              onClick={() => onSelect(lease)}
            >
              <KeyText bytes={lease.name} />
              <LifetimeTag lifetime={lease} />
            </button>
          </li>
        ))}
      </ul>
      {(next !== undefined || data.starts.length > 0) && (
        <Pager
          label={`Page ${data.starts.length + 1}`}
          onPrevious={data.starts.length > 0 && (() => setStarts(data.starts.slice(0, -1)))}
          onNext={next !== undefined && (() => setStarts([...data.starts, next]))}
        />
      )}
    </>
  );
}
