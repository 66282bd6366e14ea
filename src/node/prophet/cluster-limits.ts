// Enforces the limit on the number of shards, and warns before the cluster reaches a limit.

import { MatrixError } from '../../lib/kernel/errors.ts';
import { LIMITS } from './prophet-config.ts';

type Counts = Readonly<Record<'shards' | 'stores', { readonly size: number }>>;

/** Throws at the shard limit. Splits under way still finish, so it can be exceeded slightly. */
export function checkSplit({ shards }: Counts): void {
  if (shards.size < LIMITS.shardsMax) return;
  const text = `Cannot split a shard: the cluster has reached its limit of ${LIMITS.shardsMax} shards`;
  throw new MatrixError('PRECONDITION_FAILED', text);
}

export function limitWarnings({ shards, stores }: Counts): readonly string[] {
  const warnings: string[] = [];
  if (shards.size >= warningThreshold(LIMITS.shardsMax)) {
    const count = `${shards.size} of at most ${LIMITS.shardsMax} shards`;
    warnings.push(`the cluster has ${count}; splits stop at the limit, so raise --shard-capacity`);
  }
  if (stores.size >= warningThreshold(LIMITS.storesMax)) {
    const count = `${stores.size} of at most ${LIMITS.storesMax} stores`;
    warnings.push(
      `${count} have registered, including removed ones; no disk can join at the limit`,
    );
  }
  return warnings;
}

export function warningThreshold(limit: number): number {
  return (limit * LIMITS.warningPercent) / 100;
}
