// Recreates Prophet's group in one data directory, if the plan requires it. The old state is
// deleted, and every member gets the same initial state, as if all had installed the same snapshot.

import { NO_ID, PROPHET_SHARD } from '../lib/kernel/ids.ts';
import { putApplyState, putHardState, putMeta } from '../node/core/shard/shard-records.ts';
import {
  applyStateKey,
  garbageKey,
  hardStateKey,
  logRange,
  metaCopyKey,
  metaKey,
  prophetRange,
  quarantineKey,
} from '../node/core/storage/keys.ts';
import { readPages } from '../node/core/storage/read-pages.ts';
import type { Draft } from './draft.ts';
import type { Plan } from './plan.ts';
import { prophetGroupOf } from './prophet-plan.ts';

export async function recreateProphet(draft: Draft, plan: Plan, node: string): Promise<void> {
  const { prophet, epoch } = plan;
  if (prophet === undefined) return;
  await forget(draft);
  const replicaId = prophet.members.indexOf(node) + 1;
  if (replicaId === 0) return;
  const { batch } = draft;
  const { first, records } = prophet;
  for (const { key, value } of records) batch.put(key, value);
  putMeta(batch, {
    state: 'normal',
    meta: prophetGroupOf(prophet, epoch),
    replicaId,
    minReplicaId: replicaId,
  });
  putHardState(batch, PROPHET_SHARD, { term: first.term, vote: NO_ID, commit: first.index });
  putApplyState(batch, PROPHET_SHARD, { applied: first, truncated: first });
}

/** Deletes Prophet's log and state. Writes no tombstone, whose range would cover all shards. */
async function forget({ engine, batch }: Draft): Promise<void> {
  const log = logRange(PROPHET_SHARD, 0, Number.MAX_SAFE_INTEGER);
  for (const range of [log, prophetRange()]) {
    const options = { ...range, limit: 1000, bytesMax: Number.MAX_SAFE_INTEGER, keysOnly: true };
    for await (const page of readPages(engine, options)) {
      for (const { key } of page) batch.delete(key);
    }
  }
  const records = [metaKey, metaCopyKey, hardStateKey, applyStateKey, quarantineKey, garbageKey];
  for (const keyOf of records) {
    batch.delete(keyOf(PROPHET_SHARD));
  }
}
