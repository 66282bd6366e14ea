// Finds the keyspaces with problems for `mkv status`.

import type { Cluster } from '../../lib/api/admin/cluster.ts';
import { type FullKeyspace, selectFull } from '../../lib/api/keyspace/keyspace-fullness.ts';
import {
  describeState,
  type KeyspaceState,
  problemsOfAll,
} from '../../lib/api/keyspace/keyspace-state.ts';
import { counted } from '../../lib/kernel/quantity.ts';
import type { Api } from '../http/api.ts';

export interface KeyspacesCheck {
  readonly problems: readonly KeyspaceState[];
  readonly full: readonly FullKeyspace[];
  /** Only these make the cluster unhealthy: a tenant or an administrator causes the others. */
  readonly outages: readonly string[];
  readonly warnings: readonly string[];
}

const LISTED_MAX = 10;

/**
 * Waits for a failover only if Prophet knows of no outage, so that a known one is reported soon.
 * Undefined after any failure, because a proxy may not expose the path.
 */
export async function checkKeyspaces(
  api: Api,
  { prophet, shardsWithoutLeader }: Cluster,
): Promise<KeyspacesCheck | undefined> {
  const hasOutage = prophet.leader === '' || shardsWithoutLeader > 0;
  const request = hasOutage ? api.quickKeyspaces() : api.keyspaces();
  const keyspaces = await request.catch(() => undefined);
  if (keyspaces === undefined) return undefined;
  const problems = problemsOfAll(keyspaces);
  return {
    problems,
    full: selectFull(keyspaces),
    outages: listed(problems.filter(({ state }) => state === 'Unavailable')),
    warnings: listed(problems.filter(({ state }) => state !== 'Unavailable')),
  };
}

function listed(problems: readonly KeyspaceState[]): readonly string[] {
  const texts = problems.slice(0, LISTED_MAX).map(describeState);
  const more = problems.length - texts.length;
  return more > 0
    ? [...texts, `\`mkv keyspace list\` shows ${counted(more, 'more problem')}`]
    : texts;
}
