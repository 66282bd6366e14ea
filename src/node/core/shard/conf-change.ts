// A single-step configuration change: add a learner, promote a learner, or remove a replica. The
// change is a log entry and takes effect on each replica when it is applied.

import { ByteReader, ByteWriter, DecodeError } from '../../../lib/kernel/byte-codec.ts';
import type { LogIndex, ReplicaId, StoreId } from '../../../lib/kernel/ids.ts';
import type { Entry } from '../raft/messages.ts';
import {
  confStateOf,
  type Epoch,
  replicaById,
  replicaOn,
  type ShardMeta,
} from './model/shard-meta.ts';

export type ConfChange =
  | {
      readonly type: 'add-learner';
      readonly epoch: Epoch;
      readonly replicaId: ReplicaId;
      readonly storeId: StoreId;
    }
  | { readonly type: 'promote'; readonly epoch: Epoch; readonly replicaId: ReplicaId }
  | { readonly type: 'remove'; readonly epoch: Epoch; readonly replicaId: ReplicaId };

const CHANGE_VERSION = 1;
const TYPES = ['add-learner', 'promote', 'remove'] as const;

export function encodeConfChange(change: ConfChange): Uint8Array {
  const writer = new ByteWriter(48).u8(CHANGE_VERSION).u8(TYPES.indexOf(change.type));
  writer.u64(change.epoch.generation).u64(change.epoch.confVersion).u64(change.replicaId);
  if (change.type === 'add-learner') writer.u64(change.storeId);
  return writer.finish();
}

/** Throws DecodeError. */
export function decodeConfChange(bytes: Uint8Array): ConfChange {
  const reader = new ByteReader(bytes);
  const change = decodeChange(reader);
  reader.end();
  return change;
}

function decodeChange(reader: ByteReader): ConfChange {
  const version = reader.u8();
  if (version !== CHANGE_VERSION) throw new DecodeError(`Unknown change version ${version}`);
  const type = TYPES[reader.u8()];
  const epoch = { generation: reader.u64(), confVersion: reader.u64() };
  const replicaId = reader.u64();
  switch (type) {
    case undefined:
      throw new DecodeError('Unknown kind of membership change');
    case 'add-learner':
      return { type, epoch, replicaId, storeId: reader.u64() };
    default:
      return { type, epoch, replicaId };
  }
}

/**
 * Returns the metadata after the change, or the reason for rejecting it. The result is the same on
 * all replicas because it depends only on the arguments.
 */
export function changedMeta(
  meta: ShardMeta,
  change: ConfChange,
):
  | { readonly type: 'changed'; readonly meta: ShardMeta }
  | { readonly type: 'rejected'; readonly reason: string } {
  if (change.epoch.confVersion !== meta.epoch.confVersion) {
    return rejected(
      `the configuration version is ${meta.epoch.confVersion}, not ${change.epoch.confVersion}`,
    );
  }
  const existing = replicaById(meta, change.replicaId);
  switch (change.type) {
    case 'add-learner': {
      if (existing !== undefined)
        return rejected(`replica ${change.replicaId} is already a member`);
      const other = replicaOn(meta, change.storeId);
      if (other !== undefined)
        return rejected(`store ${change.storeId} already has replica ${other.replicaId}`);
      const learner = {
        replicaId: change.replicaId,
        storeId: change.storeId,
        role: 'learner',
      } as const;
      return changed(meta, [...meta.replicas, learner]);
    }
    case 'promote':
      if (existing?.role !== 'learner')
        return rejected(`replica ${change.replicaId} is not a learner`);
      return changed(meta, [
        ...meta.replicas.filter((replica) => replica !== existing),
        { ...existing, role: 'voter' },
      ]);
    case 'remove':
      if (existing === undefined) return rejected(`replica ${change.replicaId} is not a member`);
      if (isOnlyVoter(meta, change.replicaId)) return rejected('the last voter cannot be removed');
      return changed(
        meta,
        meta.replicas.filter((replica) => replica !== existing),
      );
  }
}

/** `changedMeta` for an encoded change. Returns undefined if it is malformed or rejected. */
export function metaAfter(meta: ShardMeta, data: Uint8Array): ShardMeta | undefined {
  try {
    const result = changedMeta(meta, decodeConfChange(data));
    return result.type === 'changed' ? result.meta : undefined;
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}

/**
 * Lets the survivor of two voters learn that the other's removal is committed. The removed voter
 * may apply the change and shut down before the survivor has persisted the commit index. After a
 * crash, the survivor would wait indefinitely for a vote that no replica can grant. The removed
 * voter's tombstone resolves this: it holds the configuration after the removal (`proof`), which
 * only applying the entry can produce.
 *
 * Returns the index of the removal if `proof` shows that it is committed. This is sound only for
 * two voters: every committed entry is in both logs, so the next change in the local log is the one
 * that the other voter applied.
 */
export function committedRemoval(
  proof: ShardMeta,
  own: { readonly meta: ShardMeta; readonly replicaId: ReplicaId; readonly unapplied: Entry[] },
): LogIndex | undefined {
  const { meta, replicaId, unapplied } = own;
  const { voters } = confStateOf(meta.replicas);
  if (voters.length !== 2 || !isOnlyVoter(proof, replicaId)) return undefined;
  if (proof.epoch.confVersion !== meta.epoch.confVersion + 1) return undefined;
  for (const entry of unapplied) {
    const next = entry.kind === 'conf' ? metaAfter(meta, entry.data) : undefined;
    if (next !== undefined) return isOnlyVoter(next, replicaId) ? entry.index : undefined;
  }
  return undefined;
}

function isOnlyVoter({ replicas }: ShardMeta, replicaId: ReplicaId): boolean {
  const { voters } = confStateOf(replicas);
  return voters.length === 1 && voters[0] === replicaId;
}

function changed(
  meta: ShardMeta,
  replicas: ShardMeta['replicas'],
): { readonly type: 'changed'; readonly meta: ShardMeta } {
  const epoch = { ...meta.epoch, confVersion: meta.epoch.confVersion + 1 };
  const sorted = [...replicas].sort((a, b) => a.replicaId - b.replicaId);
  return { type: 'changed', meta: { ...meta, epoch, replicas: sorted } };
}

function rejected(reason: string): { readonly type: 'rejected'; readonly reason: string } {
  return { type: 'rejected', reason };
}
