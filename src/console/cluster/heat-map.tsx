// The requests per second by key range and time. The shard table has the latest values as text.

import { useMemo } from 'preact/hooks';
import type { ShardList } from '../api/cluster-api.ts';
import { countOf, formatClock, formatRate } from '../model/format.ts';
import { type HeatRow, heatRows, SAMPLES_MAX } from '../model/heat-map.ts';
import { Card, Empty } from '../ui/elements.tsx';
import { ShardRange } from './labels.tsx';

export function HeatMap({ list, isStale }: { list: ShardList; isStale: boolean }) {
  const { shards, loads } = list;
  // The list is polled more often than the load changes.
  const rows = useMemo(() => heatRows(shards, loads), [loads, shards.length]);
  const peak = Math.max(0, ...rows.flatMap(({ rates }) => rates));
  const firstColumn = SAMPLES_MAX - loads.length;
  const scale = peak > 0 && <span class="muted">Up to {formatRate(peak)} requests/s</span>;
  return (
    <Card title="Load in the last five minutes" aside={scale} isStale={isStale}>
      {peak === 0 ? (
        <Empty title="No requests" />
      ) : (
        <div class="heat-map">
          {rows.map((row) => (
            <div class="map-row" key={row.shards[0]?.id}>
              <RowLabel row={row} />
              <svg viewBox={`0 0 ${SAMPLES_MAX} 1`} preserveAspectRatio="none" aria-hidden="true">
                {loads.map(({ timeMs }, at) => {
                  const rate = row.rates[at] ?? 0;
                  return (
                    <rect
                      key={timeMs}
                      x={firstColumn + at}
                      width="1"
                      height="1"
                      fill-opacity={rate / peak}
                    >
                      <title>{`${formatClock(timeMs)}: ${formatRate(rate)} requests/s`}</title>
                    </rect>
                  );
                })}
              </svg>
            </div>
          ))}
          <div class="map-row map-axis">
            <div class="time-axis">
              {['5 min ago', '4', '3', '2', '1', 'now'].map((label) => (
                <span key={label}>{label}</span>
              ))}
            </div>
          </div>
        </div>
      )}
    </Card>
  );
}

function RowLabel({ row: { shards } }: { row: HeatRow }) {
  const [first] = shards;
  if (first === undefined) return null;
  return (
    <a href={`#/shards/${first.id}`}>
      <ShardRange shard={first} />
      {shards.length > 1 && (
        <span class="muted"> and {countOf(shards.length - 1, 'more shard')}</span>
      )}
    </a>
  );
}
