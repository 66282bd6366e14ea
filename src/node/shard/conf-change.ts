// One step of membership change: a learner comes, a learner becomes a voter, a replica goes.
// The change is an entry of the log; its effect comes with its application, on every replica alike.

import { ByteReader, ByteWriter, DecodeError } from '../../kernel/byte-codec.ts';
import type { LogIndex, ReplicaId, StoreId } from '../../kernel/ids.ts';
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
 * The shard after the change, or why the change does nothing. Equal on all replicas: it depends on
 * the meta and the change alone.
 */
export function changedMeta(
  meta: ShardMeta,
  change: ConfChange,
):
  | { readonly type: 'changed'; readonly meta: ShardMeta }
  | { readonly type: 'rejected'; readonly reason: string } {
  if (change.epoch.confVersion !== meta.epoch.confVersion) {
    return rejected(
      `members are at version ${meta.epoch.confVersion}, not ${change.epoch.confVersion}`,
    );
  }
  const existing = replicaById(meta, change.replicaId);
  switch (change.type) {
    case 'add-learner': {
      if (existing !== undefined)
        return rejected(`replica ${change.replicaId} is a member already`);
      const other = replicaOn(meta, change.storeId);
      if (other !== undefined)
        return rejected(`store ${change.storeId} holds replica ${other.replicaId}`);
      const learner = {
        replicaId: change.replicaId,
        storeId: change.storeId,
        role: 'learner',
      } as const;
      return changed(meta, [...meta.replicas, learner]);
    }
    case 'promote':
      if (existing?.role !== 'learner')
        return rejected(`replica ${change.replicaId} is no learner`);
      return changed(meta, [
        ...meta.replicas.filter((replica) => replica !== existing),
        { ...existing, role: 'voter' },
      ]);
    case 'remove':
      if (existing === undefined) return rejected(`replica ${change.replicaId} is no member`);
      if (isOnlyVoter(meta, change.replicaId)) return rejected('it is the last voter');
      return changed(
        meta,
        meta.replicas.filter((replica) => replica !== existing),
      );
  }
}

/** As `changedMeta`, for a change as it stands in the log. Undefined when it does nothing. */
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
 * How the last of two voters learns that it is the last. The one that is removed may apply that,
 * and be gone, before the one that stays has the commit on its disk. A crash then makes the latter
 * forget it, and wait for ever for a vote that nobody can give. So the tombstone of the former
 * answers, with the members as of its removal, which it can only know from applying the entry.
 *
 * The result is the index of the removal that `proof` shows to be committed, if it shows one. Only
 * of two voters: what they commit is in both logs, so that the next change in this one is the one
 * that was applied there.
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
