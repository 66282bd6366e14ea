// Turns a leader's description of its shard into the status that administrators see.

import type { KeyspaceStatus } from '../../../../lib/api/keyspace/keyspace-service.ts';
import { requestLimitsOf } from '../../../../lib/api/keyspace/request-limits.ts';
import { joinRestores, restoreIdIn } from '../../../../lib/api/keyspace/restore-ids.ts';
import {
  type KeyspaceDescription,
  KeyspacePhase,
} from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import { indexBytesMax } from '../etcd-limits.ts';

const PHASES: Readonly<Record<number, KeyspaceStatus['phase']>> = {
  [KeyspacePhase.LOADING]: 'loading',
  [KeyspacePhase.OPEN]: 'open',
  [KeyspacePhase.DELETING]: 'deleting',
};

/** Undefined for a shard without a keyspace. */
export function statusOf({ state, ...shard }: KeyspaceDescription): KeyspaceStatus | undefined {
  const phase = state && PHASES[state.phase];
  if (state === undefined || phase === undefined) return undefined;
  const { source, quotaBytes, retentionMs, revision, compacted: compactedRevision } = state;
  const { name, sizeBytes, liveBytes, keys, leases, shardId } = shard;
  const limits = requestLimitsOf(state);
  const { largestPutBytes: oversizedPutBytes } = shard;
  const oversized = oversizedPutBytes > limits.maxRequestBytes && { oversizedPutBytes };
  const settings = { name, phase, source, quotaBytes, retentionMs, ...limits, ...oversized };
  const content = { revision, compactedRevision, sizeBytes, liveBytes, keys, leases, shardId };
  const { spareKeys, spareLeases } = shard;
  const loaded = { source: state.spare?.source ?? '', keys: spareKeys, leases: spareLeases };
  const modes = { readOnly: state.readOnly, ...(loaded.source !== '' && { replacement: loaded }) };
  const restores = restoresOf({ ...shard, state });
  return {
    ...settings,
    ...modes,
    ...(shard.auth && { auth: shard.auth }),
    ...(shard.owner && { owner: shard.owner }),
    ...(restores.length > 0 && { restores }),
    ...content,
    full: shard.full,
    indexBytes: shard.indexBytes ?? 0,
    indexLimitBytes: indexBytesMax(quotaBytes),
  };
}

/** The ids of the finished restores, oldest first. */
export function restoresOf({ state, restores }: KeyspaceDescription): readonly string[] {
  const last = state?.phase === KeyspacePhase.OPEN ? restoreIdIn(state.source) : undefined;
  return last === undefined ? restores : joinRestores(restores, [last]);
}
