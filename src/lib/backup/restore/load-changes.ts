// Loads a keyspace as it was at a revision after its backup.

import type { KeyspaceLease } from '../../api/keyspace/keyspace-service.ts';
import type { Advance } from '../context.ts';
import type { Moment } from '../continuous/find-moment.ts';
import { Replay, type ReplayOptions } from '../continuous/replay.ts';
import type { KeyspaceSummary } from '../format/manifest.ts';
import {
  checkCounts,
  type Import,
  type ImportContext,
  load,
  loadedSoFar,
} from './keyspace-import.ts';

/** A placeholder. No lease expires before the keyspace opens, and the real TTLs are set first. */
const PROVISIONAL_TTL_SECONDS = 60;

type Context = ImportContext & Pick<ReplayOptions, 'seenBytesMax'> & { readonly advance: Advance };

/** A dry run reads everything, and sends nothing. */
export async function loadChanges(
  context: Context & { readonly dryRun?: boolean },
  { job, moment }: { readonly job: Import; readonly moment: Moment },
): Promise<KeyspaceSummary> {
  const { revision, segments } = moment;
  const replay = new Replay({ ...context, base: job.keyspace, revision, segments });
  const isSending = context.dryRun !== true;
  // Every replay has the same order, so if an earlier run loaded N keys, skip the first N.
  let skipped = isSending ? (await loadedSoFar(context, job)).keys : Number.POSITIVE_INFINITY;
  for await (const batch of replay.batches()) {
    const keys = batch.slice(skipped);
    skipped = Math.max(0, skipped - batch.length);
    const ids = new Set(keys.map(({ lease }) => lease).filter((id) => id !== 0n));
    const leases = Array.from(
      ids,
      (id): KeyspaceLease => ({ id, ttlSeconds: PROVISIONAL_TTL_SECONDS }),
    );
    await load(context, { job, content: { leases, keys } });
  }
  const leases = await replay.leases();
  const summary = { name: job.keyspace.name, revision, ...replay.totals, leases: leases.length };
  if (isSending) {
    await load(context, { job, content: { leases, keys: [] } });
    await checkCounts(context, { job, expected: summary });
  }
  return summary;
}
