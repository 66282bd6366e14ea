// The engine key ranges that hold a shard's applied state. A snapshot copies and replaces these
// ranges, and garbage collection deletes them after the replica is removed.

import type { KeyRange } from '../../../kernel/bytes.ts';
import { PROPHET_SHARD } from '../../../kernel/ids.ts';
import {
  dataRange,
  historyRange,
  leaseRange,
  machineRange,
  prophetRange,
  timerRange,
} from '../../storage/keys.ts';
import type { ShardMeta } from './shard-meta.ts';

export function stateRangesOf(meta: ShardMeta): readonly KeyRange[] {
  if (meta.id === PROPHET_SHARD) return [prophetRange()];
  const byKey = [dataRange(meta), timerRange(meta), leaseRange(meta)];
  return [machineRange(meta.id), ...byKey, historyRange(meta.id)];
}
