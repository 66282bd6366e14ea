// Fences the replicas of a store whose disk has lost fsynced writes. Such a store cannot know which
// votes and entries it acknowledged, or even which replicas it hosted. Replica ids are never
// reused, so a newly allocated id serves as a fence: every replica below it, known locally or not,
// is treated as corrupt and replaced by its group. Replicas from the fence upward are unaffected.

import { every, type Timer } from '../../../../lib/kernel/clock.ts';
import { CorruptionError } from '../../../../lib/kernel/corruption.ts';
import { NO_ID, type ReplicaId } from '../../../../lib/kernel/ids.ts';
import type { Engine } from '../../storage/engine.ts';
import { lossRecord, readLoss } from '../../storage/loss-record.ts';
import type { StoreContext } from '../store-context.ts';

export type FenceOptions = Pick<StoreContext, 'clock' | 'engine' | 'submit' | 'allocateIds'>;

const RETRY_MS = 500;

/** Throws CorruptionError if this replica may have existed here before the disk lost writes. */
export function requireAboveFence(engine: Pick<Engine, 'get'>, replicaId: ReplicaId): void {
  const loss = readLoss(engine);
  if (loss === undefined || (loss.before !== NO_ID && replicaId >= loss.before)) return;
  throw new CorruptionError(`The disk has lost synced writes: ${loss.reason}`);
}

/** Records the fence as soon as Prophet allocates a new id. Until then, every replica is fenced. */
export function establishFence({
  clock,
  engine,
  submit,
  allocateIds,
}: FenceOptions): Timer | undefined {
  const loss = readLoss(engine);
  if (loss === undefined || loss.before !== NO_ID) return undefined;
  let isPending = false;
  const timer = every(clock, RETRY_MS, () => {
    if (isPending) return;
    isPending = true;
    allocateIds(1)
      .then((before) => submit([lossRecord({ ...loss, before })]))
      .then(
        () => timer.cancel(),
        // Prophet is unreachable or the node is stopping. Retry later, or after the next start.
        () => {
          isPending = false;
        },
      );
  });
  return timer;
}
