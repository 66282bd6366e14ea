// A store whose disk has lost synced writes cannot tell what its replicas promised: votes, entries,
// or that they were here at all. Ids are never used again, so a line can be drawn: every replica
// with an id below it is damaged, known here or not, and is replaced by its group. Above it
// everything is as if nothing had been.

import { every, type Timer } from '../../../kernel/clock.ts';
import { CorruptionError } from '../../../kernel/corruption.ts';
import { NO_ID, type ReplicaId } from '../../../kernel/ids.ts';
import type { Engine } from '../../storage/engine.ts';
import { lossRecord, readLoss } from '../../storage/loss-record.ts';
import type { StoreContext } from '../store-context.ts';

export type FenceOptions = Pick<StoreContext, 'clock' | 'engine' | 'submit' | 'allocateIds'>;

const RETRY_MS = 500;

/** Throws CorruptionError when this replica may have been here before the disk lost writes. */
export function requireAboveFence(engine: Pick<Engine, 'get'>, replicaId: ReplicaId): void {
  const loss = readLoss(engine);
  if (loss === undefined || (loss.before !== NO_ID && replicaId >= loss.before)) return;
  throw new CorruptionError(`The disk has lost synced writes: ${loss.reason}`);
}

/**
 * Draws the line as soon as Prophet gives an id that is new. Until then every replica is below it.
 */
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
        // Prophet cannot be reached, or the node stops: asked again, or at the next start.
        () => {
          isPending = false;
        },
      );
  });
  return timer;
}
