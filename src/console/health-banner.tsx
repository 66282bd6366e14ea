// The health of the cluster in one sentence. Data that is not current never counts as healthy.

import { hasCode } from './api/request.ts';
import { formatClock } from './model/format.ts';
import { type Health, healthOf, unknownHealth } from './model/health.ts';
import type { Topology } from './model/nodes.ts';
import type { Live } from './ui/hooks.ts';
import { Icon } from './ui/icon.tsx';

export function currentHealth({ data, error, isStale }: Live<Topology>): Health {
  if (hasCode(error, 'UNREACHABLE')) {
    return unknownHealth('the node that serves this console is unreachable');
  }
  if (hasCode(error, 'UNAVAILABLE') || hasCode(error, 'TIMEOUT')) {
    return unknownHealth('Prophet has no leader, or this node cannot reach it');
  }
  if (error !== undefined) return unknownHealth(`the status request failed (${error.message})`);
  return data === undefined || isStale ? unknownHealth('the status is loading') : healthOf(data);
}

export function HealthBanner({ topology }: { topology: Live<Topology> }) {
  const { tone, verdict, causes } = currentHealth(topology);
  const { isStale, updatedAtMs } = topology;
  return (
    <div class={`health ${tone}`}>
      <Icon name={tone} />
      <p role="status">
        <strong>{verdict}:</strong> {causes}.
      </p>
      {updatedAtMs !== undefined && (
        <small>
          {isStale ? 'Stale data from' : 'Updated'} {formatClock(updatedAtMs)}
        </small>
      )}
    </div>
  );
}
