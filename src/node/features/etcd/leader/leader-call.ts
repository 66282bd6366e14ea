// A call at the leader of a keyspace, and its response.

import type { ReadBudget } from '../../../../lib/kernel/budget.ts';
import type {
  KeyspaceRequest,
  KeyspaceResponse,
} from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import type { Cancellable } from '../../../core/routing/shard-operation.ts';
import type { Replica } from '../../../core/shard/replica.ts';
import type { Address, LocalRead, ShardAddress } from '../../../core/store/shard-access.ts';
import { ITEM_BYTES, LEASE_ID_BYTES } from '../etcd-limits.ts';
import { sizeOfList } from '../events.ts';
import type { KeyspaceMachine } from '../state/keyspace-machine.ts';
import type { Position } from '../state/positions.ts';

export interface KeyspaceCall
  extends Omit<KeyspaceRequest, 'user'>,
    Partial<Pick<KeyspaceRequest, 'user'>>,
    Pick<Address, 'range'>,
    LocalRead,
    Cancellable {
  /** Each result is counted immediately, because one turn may release thousands of reads. */
  readonly budget?: ReadBudget | undefined;
}

export type Call = KeyspaceCall & ShardAddress & { readonly deadline: number };
/** The replica that executes a call. For a `LocalRead` it may be a follower. */
export type Leader = Replica<KeyspaceMachine>;
export type Result = KeyspaceResponse['result'];

/** True if all changes before the position are applied. */
export function hasReached({ machine }: Leader, { revision, subRevision }: Position): boolean {
  return machine.state.revision >= (subRevision === 0 ? revision - 1 : revision);
}

/** Builds the response. A read that ran in steps passes the revision at which it began. */
export function respond(
  { machine, term }: Leader,
  result: Result,
  revision = machine.state.revision,
): KeyspaceResponse {
  const header = { clusterId: machine.state.id, memberId: 0n, revision, raftTerm: term };
  return { header, sizeBytes: sizeOfResult(result), result, authTag: machine.auth.tag };
}

function sizeOfResult({ case: type, value }: Result): number {
  if (type === 'range') return sizeOfList(value.kvs);
  if (type === 'lease') return value.keys.reduce((sum, key) => sum + ITEM_BYTES + key.length, 0);
  if (type === 'leaseIds') return (value.length / LEASE_ID_BYTES) * ITEM_BYTES;
  return type === 'leases' ? value.leases.length * ITEM_BYTES : 0;
}
