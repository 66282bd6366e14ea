// Asks each keyspace of the catalog for its status, and names those that do not respond.

import type {
  KeyspaceStatus,
  KeyspaceSurvey,
  UnavailableKeyspace,
} from '../../../../lib/api/keyspace/keyspace-service.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { CatalogEntry } from '../../../prophet/protocol.ts';

export interface SurveyOptions {
  readonly clock: Clock;
  /** Undefined for a vacant shard. */
  readonly find: (name: string, deadline: number) => Promise<KeyspaceStatus | undefined>;
  readonly deadline: number;
  /** How long one keyspace may take. */
  readonly patienceMs: number;
}

/** Half of the calls that administrators may have in flight. */
const AT_ONCE = 128;

export async function surveyKeyspaces(
  entries: readonly CatalogEntry[],
  { clock, find, deadline, patienceMs }: SurveyOptions,
): Promise<KeyspaceSurvey> {
  const keyspaces: KeyspaceStatus[] = [];
  const unavailable: UnavailableKeyspace[] = [];
  const waiting = [...entries];
  const work = async (): Promise<void> => {
    for (let entry = waiting.pop(); entry !== undefined; entry = waiting.pop()) {
      // Each keyspace gets a share of the remaining time, even if all the others time out.
      const shareMs = (deadline - clock.now()) / (1.1 + waiting.length / AT_ONCE);
      try {
        const status = await find(entry.name, clock.now() + Math.min(patienceMs, shareMs));
        if (status !== undefined) keyspaces.push(status);
      } catch (error) {
        if (!(error instanceof MatrixError)) throw error;
        unavailable.push({ ...entry, reason: error.text });
      }
    }
  };
  await Promise.all(entries.slice(0, AT_ONCE).map(work));
  return { keyspaces: keyspaces.sort(byName), unavailable: unavailable.sort(byName) };
}

function byName(a: { readonly name: string }, b: { readonly name: string }): number {
  return a.name < b.name ? -1 : 1;
}
