// The health of the cluster in one sentence. Data that is not current never counts as healthy.

import { hasCode } from './api/request.ts';
import { StateNotices, useKeyspaces } from './keyspaces/keyspace-state.tsx';
import { formatClock } from './model/format.ts';
import { type Health, healthOf, unknownHealth } from './model/health.ts';
import { recentErrorShare } from './model/traffic.ts';
import { Notice } from './ui/elements.tsx';
import { Icon } from './ui/icon.tsx';
import { useSession } from './ui/session.ts';

export function useHealth(): Health {
  const { topology, traffic } = useSession();
  const keyspaces = useCurrentKeyspaces();
  const { data, error, isStale, updatedAtMs = 0 } = topology;
  if (hasCode(error, 'UNREACHABLE')) {
    return unknownHealth(
      'the node that serves this console is unreachable, so open the console of another node',
    );
  }
  if (hasCode(error, 'UNAVAILABLE') || hasCode(error, 'TIMEOUT')) {
    return unknownHealth('Prophet has no leader, or this node cannot reach it');
  }
  if (error !== undefined) return unknownHealth(`the status request failed (${error.message})`);
  if (data === undefined || isStale) return unknownHealth('the status is loading');
  const recent = traffic.isStale ? undefined : traffic.data;
  const errorShare = recent ? recentErrorShare(recent) : 0;
  return healthOf(data, { timeMs: updatedAtMs, errorShare, keyspaces: keyspaces ?? 'unknown' });
}

function useCurrentKeyspaces(): ReturnType<typeof useKeyspaces> {
  const keyspaces = useKeyspaces();
  return useSession().survey.isStale ? undefined : keyspaces;
}

export function HealthBanner({ warnings }: { warnings: readonly string[] }) {
  const { tone, verdict, causes } = useHealth();
  const { isStale, updatedAtMs } = useSession().topology;
  const keyspaces = useCurrentKeyspaces();
  return (
    <>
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
      {!isStale && <StateNotices keyspaces={keyspaces ?? []} />}
      {warnings.map((warning) => (
        <Notice key={warning} tone="warning">
          {warning}
        </Notice>
      ))}
    </>
  );
}
