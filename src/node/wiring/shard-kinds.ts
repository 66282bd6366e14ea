// Decides which state machine a shard has. A new kind of shard is added here.

import { isKeyspaceShard } from '../../lib/api/keyspace/keyspace-name.ts';
import type { KeyRange } from '../../lib/kernel/bytes.ts';
import type { Clock } from '../../lib/kernel/clock.ts';
import type { ShardMeta } from '../core/shard/model/shard-meta.ts';
import type { KindOf, ShardKind } from '../core/shard/model/state-machine.ts';
import { keyspaceKind } from '../features/etcd/state/keyspace-kind.ts';
import type { KeyspaceMachine } from '../features/etcd/state/keyspace-machine.ts';
import { kvKind } from '../features/kv/state/kv-kind.ts';
import type { KvMachine } from '../features/kv/state/kv-machine.ts';
import { withProphet } from './prophet-role.ts';

export interface ShardKinds {
  readonly kv: ShardKind<KvMachine>;
  readonly keyspace: ShardKind<KeyspaceMachine>;
  readonly kindOf: KindOf;
}

export function shardKinds(clock: Pick<Clock, 'now'> = { now: () => 0 }): ShardKinds {
  const kv = kvKind(clock);
  const keyspace = keyspaceKind(clock);
  const kindOf = withProphet((meta) => (isKeyspaceShard(meta) ? keyspace : kv));
  return { kv, keyspace, kindOf };
}

/** For tools that read a disk without running a node. */
export function stateRangesOf(meta: ShardMeta): readonly KeyRange[] {
  return shardKinds().kindOf(meta).stateRanges(meta);
}
