// What a leader tells administrators and probes about its shard.

import type { KeyspaceLimit } from '../../../../lib/api/keyspace/keyspace-fullness.ts';
import { keyspaceOf } from '../../../../lib/api/keyspace/keyspace-name.ts';
import type {
  KeyspaceAuthSummary,
  KeyspaceResponse,
} from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import type { ShardKind } from '../../../core/shard/model/state-machine.ts';
import type { Replica } from '../../../core/shard/replica.ts';
import type { DiskAdmission } from '../../../core/store/space/disk-admission.ts';
import type { MemoryAdmission } from '../../../core/store/space/memory-admission.ts';
import type { StoreContext } from '../../../core/store/store-context.ts';
import { LEASES_MAX } from '../etcd-limits.ts';
import type { AuthState } from '../state/auth/auth-state.ts';
import type { KeyspaceMachine } from '../state/keyspace-machine.ts';
import { type Leader, respond } from './leader-call.ts';

interface Space {
  readonly disk: DiskAdmission;
  readonly memory: MemoryAdmission;
}

/** The replica may be a native one, whose range holds the key of a keyspace without a shard. */
export function describe(
  leader: Replica,
  store: Space & Pick<StoreContext, 'storeId'> & { readonly kind: ShardKind<KeyspaceMachine> },
): KeyspaceResponse {
  const { shardId, meta } = leader;
  const machine = leader.is(store.kind) ? leader.machine : undefined;
  const full = leader.is(store.kind) ? reachedLimits(leader, store) : [];
  const value = {
    name: keyspaceOf(meta) ?? '',
    state: machine && { ...machine.state },
    sizeBytes: machine?.charged.sizeBytes ?? 0,
    liveBytes: machine?.revisions.live.sizeBytes ?? 0,
    keys: machine?.revisions.keys ?? 0,
    leases: machine?.leases.size ?? 0,
    largestPutBytes: machine?.revisions.largestPutBytes ?? 0,
    spareKeys: machine?.spare?.revisions.keys ?? 0,
    spareLeases: machine?.spare?.leases.size ?? 0,
    shardId,
    leaderStoreId: store.storeId(),
    appliedIndex: leader.status().commit,
    isFull: full.some((limit) => limit !== 'leases'),
    full,
    auth: machine && summaryOf(machine.auth),
    owner: machine?.auth.record.owner,
    epochs: [...(machine?.epochs ?? [])],
    restores: [...(machine?.restores ?? [])],
    indexBytes: machine?.indexBytesOf(machine.charged),
  };
  const authTag = machine?.auth.tag ?? 0;
  const header = leader.is(store.kind) ? respond(leader, { case: undefined }).header : undefined;
  return { header, sizeBytes: 0, result: { case: 'description', value }, authTag };
}

/** The limits at which a keyspace rejects new data. Only its leader knows those of the nodes. */
export function reachedLimits(leader: Leader, { disk, memory }: Space): KeyspaceLimit[] {
  const { machine } = leader;
  const limits: KeyspaceLimit[] = [];
  if (!machine.isOpen && !machine.isBulkLoading) return limits;
  const { quota, index } = machine.wantedShares;
  if (quota > 1) limits.push('quota');
  if (index > 1) limits.push('index');
  if (machine.leases.size >= LEASES_MAX) limits.push('leases');
  if (memory.isFull(leader)) limits.push('memory');
  if (disk.isFull(leader)) limits.push('disk');
  else if (disk.isOverShare(leader)) limits.push('share');
  return limits;
}

function summaryOf(auth: AuthState): KeyspaceAuthSummary | undefined {
  const { revision, clientAuthorities: pem } = auth.record;
  if (revision === 0 && pem === '' && !auth.hasUsersOrRoles) return undefined;
  const { isEnabled: enabled, users, roles, fingerprints: clientAuthorities } = auth;
  return { enabled, users: users.size, roles: roles.size, clientAuthorities };
}
