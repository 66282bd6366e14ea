// The log of what Prophet did and why.

import { formatClock } from '../model/format.ts';
import type { ClusterEvent } from '../model/responses.ts';
import { Card, Empty, Pending } from '../ui/elements.tsx';
import { Icon, type IconName } from '../ui/icon.tsx';
import { useSession } from '../ui/session.ts';

const ICONS: Readonly<Record<string, IconName>> = {
  'prophet-elected': 'leader',
  'shard-split': 'split',
  'operation-started': 'move',
  'operation-finished': 'done',
};

export function EventLog({ filter = () => true }: { filter?: (event: ClusterEvent) => boolean }) {
  const { data, error, isStale } = useSession().events;
  const events = data?.filter(filter);
  return (
    <Card
      title="Events"
      class="events"
      aside="Newest first"
      isStale={isStale && data !== undefined}
    >
      {events === undefined && <Pending error={error} />}
      {events?.length === 0 && (
        <Empty title="No recent events">Splits, moves and repairs appear here.</Empty>
      )}
      {events !== undefined && events.length > 0 && (
        <ol>
          {events.map((event) => (
            <EventItem key={`${event.id} ${event.time}`} event={event} />
          ))}
        </ol>
      )}
    </Card>
  );
}

function EventItem({ event }: { event: ClusterEvent }) {
  const { type, severity, message, reason, time, shardId, storeId } = event;
  const other = storeId ? `#/nodes/${storeId}` : '#/nodes';
  const icon = ICONS[type] ?? (type.startsWith('store-') ? 'node' : 'info');
  return (
    <li class={severity === 'warning' ? 'warning' : undefined}>
      <Icon name={severity === 'warning' ? 'warning' : icon} />
      <div>
        {severity === 'warning' && <span class="visually-hidden">Warning: </span>}
        <a href={shardId ? `#/shards/${shardId}` : other}>{message}</a>
        {reason && <p>{reason}</p>}
      </div>
      <time dateTime={time} title={time}>
        {formatClock(Date.parse(time))}
      </time>
    </li>
  );
}
