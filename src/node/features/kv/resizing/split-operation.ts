// The shard operation that splits a shard at the key that an administrator names.

import { equalBytes } from '../../../../lib/kernel/bytes.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import { NO_ID, type ShardId } from '../../../../lib/kernel/ids.ts';
import { checkedKey, type ShardOperation } from '../../../core/routing/shard-operation.ts';
import { pointRange, type ShardAddress } from '../../../core/store/shard-access.ts';
import type { KvShards } from '../kv-shards.ts';
import type { SplitAttempt, Splitter } from './splitter.ts';

export interface ShardSplit extends ShardAddress {
  readonly key: Uint8Array;
}

export interface SplitOutcome {
  /** The shard that starts at the key. */
  readonly shardId: ShardId;
  /** The new shard that ends at the key, or NO_ID if no split was needed. */
  readonly leftShardId: ShardId;
}

export interface SplitLeader {
  readonly clock: Clock;
  readonly shards: KvShards;
  readonly splitter: Splitter;
}

/** A split needs no session, because repeating it has no further effect. */
export const SPLIT: ShardOperation<'split', SplitLeader, Pick<ShardSplit, 'key'>, SplitOutcome> = {
  name: 'split',
  keyOf: ({ key }) => key,
  isWrite: () => true,
  run: split,
  encodeRequest: ({ key }) => ({ value: { key } }),
  decodeRequest: ({ key }) => ({ key: checkedKey(key) }),
  encodeResult: (value) => ({ case: 'split', value }),
  decodeResult: (result) => (result.case === 'split' ? result.value : undefined),
};

/** Resolves once the split is applied. Does nothing if the shard starts at the key. */
async function split(
  { shards, splitter, clock }: SplitLeader,
  { shardId, generation, key }: ShardSplit,
  deadline: number,
): Promise<SplitOutcome> {
  const replica = shards.leaderAt({ shardId, generation, range: pointRange(key) });
  if (equalBytes(key, replica.meta.start)) return { shardId, leftShardId: NO_ID };
  const { promise, resolve, reject } = Promise.withResolvers<SplitAttempt>();
  // The split continues after the deadline, so its outcome is unknown.
  const timer = clock.after(Math.max(0, deadline - clock.now()), () => {
    const text = `The split of shard ${shardId} still waits for its scan, Prophet or a quorum`;
    reject(new MatrixError('TIMEOUT', text));
  });
  // The key is copied, because it outlives the frame that it arrived in.
  splitter
    .splitAt(replica, [Uint8Array.from(key)], 'An administrator requested it')
    .then(resolve, reject);
  const attempt = await promise;
  timer.cancel();
  if (attempt.type === 'done') return { shardId, leftShardId: attempt.created[0] ?? NO_ID };
  if (attempt.type === 'failed') throw attempt.error;
  throw new MatrixError('EPOCH_NOT_MATCH', `Shard ${shardId} changed before it could be split`);
}
