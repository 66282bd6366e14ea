// Moves a recovered keyspace past the revisions of its lost writes, and gives it a new id. Only one
// replica remains, so the replicas that are added later copy these values from it.

import { createHash } from 'node:crypto';
import { aboveLostRevisions, revisionFloorAt } from '../lib/api/kv/version-floor.ts';
import type { KeyRange } from '../lib/kernel/bytes.ts';
import type { ShardId } from '../lib/kernel/ids.ts';
import { stateReader } from '../node/core/store/replicas/state-reader.ts';
import { KeyspaceMachine } from '../node/features/etcd/state/keyspace-machine.ts';
import { spilledRanges } from '../node/features/etcd/state/records.ts';
import type { Draft } from './draft.ts';
import type { Plan } from './plan.ts';

export interface KeyspaceRestart extends Pick<Plan, 'decision'> {
  /** Milliseconds since 1970. */
  readonly now: number;
}

export function restartKeyspace(
  machine: KeyspaceMachine,
  { end, decision, now }: KeyspaceRestart & Pick<KeyRange, 'end'>,
): void {
  const floor = revisionFloorAt(now);
  // The lost entries may have activated the spare content, so count its revision too.
  const reached = Math.max(machine.state.revision, machine.state.spare?.revision ?? 0);
  const revision = aboveLostRevisions({ revision: reached, floor });
  const hash = createHash('sha256').update(`${decision.clusterId}/${revision}`).update(end);
  machine.recoverAbove({ revision, id: hash.digest().readBigUInt64BE() });
}

/**
 * Deletes spilled records of commands that this log lacks, which a snapshot can bring. A higher
 * revision would expose them.
 */
export async function deleteSpilled(
  { engine, batch }: Draft,
  shardId: ShardId,
  { state }: KeyspaceMachine,
): Promise<void> {
  for (const later of spilledRanges(shardId, state)) {
    for await (const page of stateReader(engine).pages(later))
      for (const { key } of page) batch.delete(key);
  }
}

/** Writes the state of a shard whose keyspace is lost. */
export function beginVacant(
  { batch }: Draft,
  shard: KeyspaceRestart & Pick<KeyRange, 'end'> & { readonly shardId: ShardId },
): void {
  const machine = new KeyspaceMachine(shard.shardId, { now: () => 0 });
  restartKeyspace(machine, shard);
  machine.flush(batch);
}
