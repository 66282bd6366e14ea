// Decides which state machine a shard has. A new kind of shard is added here.

import type { KeyRange } from '../kernel/bytes.ts';
import type { Clock } from '../kernel/clock.ts';
import { PROPHET_SHARD } from '../kernel/ids.ts';
import { kvKind } from './kv/state/kv-kind.ts';
import type { KvMachine } from './kv/state/kv-machine.ts';
import { ProphetMachine } from './prophet/state/prophet-machine.ts';
import type { ShardMeta } from './shard/model/shard-meta.ts';
import type { KindOf, ShardKind } from './shard/model/state-machine.ts';
import { prophetRange } from './storage/keys.ts';

export interface ShardKinds {
  readonly kv: ShardKind<KvMachine>;
  readonly kindOf: KindOf;
}

/** A node with the role `prophet` passes the machine that its Prophet reads. */
export function shardKinds(
  clock: Pick<Clock, 'now'> = { now: () => 0 },
  prophetMachine?: ProphetMachine,
): ShardKinds {
  const kv = kvKind(clock);
  const prophet: ShardKind = {
    create: () => prophetMachine ?? new ProphetMachine(),
    stateRanges: () => [prophetRange()],
    addsData: () => false,
  };
  return { kv, kindOf: ({ id }) => (id === PROPHET_SHARD ? prophet : kv) };
}

/** For tools that read a disk without running a node. */
export function stateRangesOf(meta: ShardMeta): readonly KeyRange[] {
  return shardKinds().kindOf(meta).stateRanges(meta);
}
