// The log of what Prophet did and why.

import { useMemo, useState } from 'preact/hooks';
import type { ListedEvent } from '../../lib/api/admin/activity.ts';
import { eventKey, withoutFinishedStarts } from '../model/events.ts';
import { formatClock } from '../model/format.ts';
import { Card, Choice, Empty, Pending } from '../ui/elements.tsx';
import { Icon, type IconName } from '../ui/icon.tsx';
import { useSession } from '../ui/session.ts';

const ICONS: Readonly<Record<string, IconName>> = {
  'prophet-elected': 'leader',
  'shard-split': 'split',
  'operation-started': 'move',
  'operation-finished': 'done',
};
const SHOWN_MAX = 100;

export function EventLog({ filter }: { filter?: (event: ListedEvent) => boolean }) {
  const { data, error, isStale } = useSession().events;
  const [view, setView] = useState<'All' | 'Warnings'>('All');
  const items = useMemo(
    () =>
      withoutFinishedStarts(data ?? [])
        .filter(
          (event) => (view === 'All' || event.severity === 'warning') && (filter?.(event) ?? true),
        )
        .slice(0, SHOWN_MAX)
        .map((event) => <EventItem key={eventKey(event)} event={event} />),
    [data, view, filter],
  );
  const choice = (
    <Choice label="Severity" options={['All', 'Warnings']} value={view} onChange={setView} />
  );
  const empty = <Empty title={view === 'All' ? 'No recent events' : 'No recent warnings'} />;
  return (
    <Card title="Events" class="events" aside={choice} isStale={isStale && data !== undefined}>
      {items.length > 0 ? <ol>{items}</ol> : data ? empty : <Pending error={error} />}
    </Card>
  );
}

function EventItem({ event }: { event: ListedEvent }) {
  const { type, severity, message, reason, time, shardId, storeId } = event;
  const other = storeId ? `#/nodes/${storeId}` : '#/nodes';
  const icon = ICONS[type] ?? (type.startsWith('store-') ? 'node' : 'info');
  return (
    <li class={severity === 'warning' ? 'warning' : undefined}>
      <Icon name={severity === 'warning' ? 'warning' : icon} />
      <div>
        <time dateTime={time} title={time}>
          {formatClock(Date.parse(time))}
        </time>
        {severity === 'warning' && <span class="visually-hidden">Warning: </span>}
        <a href={shardId ? `#/shards/${shardId}` : other}>{message}</a>
        {reason && <p>{reason}</p>}
      </div>
    </li>
  );
}
