// The size of a keyspace, as a share of its limits.

import type { Keyspace } from '../../lib/api/admin/cluster.ts';
import { formatSize } from '../../lib/kernel/quantity.ts';

/** Shows the index too, if it is at least half full and as close to its limit as the data is. */
export function Usage({ keyspace }: { keyspace: Keyspace }) {
  const { sizeBytes, quotaBytes, indexBytes = 0, indexLimitBytes = Infinity, full = [] } = keyspace;
  const showsIndex = indexBytes / indexLimitBytes >= Math.max(0.5, sizeBytes / quotaBytes);
  return (
    <span class="meters">
      <Meter used={sizeBytes} limit={quotaBytes} isFull={full.includes('quota')} />
      {showsIndex && (
        <Meter
          used={indexBytes}
          limit={indexLimitBytes}
          isFull={full.includes('index')}
          label="Index"
        />
      )}
    </span>
  );
}

function Meter(props: { used: number; limit: number; isFull: boolean; label?: string }) {
  const percent = Math.min(100, (100 * props.used) / props.limit);
  return (
    <span class={`disk ${props.isFull || percent >= 95 ? 'critical' : ''}`}>
      <span class="meter">
        <span style={{ width: `${percent}%` }} />
      </span>
      {props.label && `${props.label}: `}
      {formatSize(props.used)} of {formatSize(props.limit)}
    </span>
  );
}
