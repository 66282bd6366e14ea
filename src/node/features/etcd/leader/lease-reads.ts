// Describes the leases of a keyspace.

import { sortInSteps } from '../../../../lib/collections/sort-in-steps.ts';
import { must } from '../../../../lib/kernel/assert.ts';
import { mapKeyBytes } from '../../../../lib/kernel/bytes.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import { ITEM_COST, type Steps } from '../../../../lib/kernel/steps.ts';
import type {
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
} from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import type { KeyspaceLease } from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import type { Replica } from '../../../core/shard/replica.ts';
import { etcdError } from '../etcd-error.ts';
import { LEASE_ID_BYTES, PAGE_BYTES } from '../etcd-limits.ts';
import type { KeyspaceMachine } from '../state/keyspace-machine.ts';
import { deadlineOf } from '../state/leases.ts';

const LEASE_KEYS_BYTES_MAX = 4 * PAGE_BYTES;

/** An unknown lease has a TTL of -1. The caller must prevent trims past the starting revision. */
export function* timeToLive(
  { machine, term }: Replica<KeyspaceMachine>,
  { ID, keys: wantsKeys }: LeaseTimeToLiveRequest,
): Steps<LeaseTimeToLiveResponse> {
  const { index } = machine.revisions;
  // A lease's key set has no history, so it would expose a half-applied revision.
  if (wantsKeys && machine.isWriting)
    throw new MatrixError('UNAVAILABLE', 'The keyspace is applying a large command');
  const lease = machine.leases.get(ID);
  const leftMs =
    lease && deadlineOf(lease, machine.state.openedAt) - machine.clock.leaderTime(term);
  const TTL = leftMs === undefined ? -1 : Math.max(0, Math.floor(leftMs / 1000));
  const keys: Uint8Array[] = [];
  let bytes = 0;
  for (const keyId of yield* index.sortKeys(wantsKeys ? [...(lease?.keys ?? [])] : [])) {
    const { key } = index.latestOf(keyId);
    bytes += key.length + 3;
    if (bytes > LEASE_KEYS_BYTES_MAX) throw etcdError('responseTooLarge');
    keys.push(mapKeyBytes(key));
    yield ITEM_COST + key.length;
  }
  return { header: undefined, ID, TTL, grantedTTL: lease?.ttlSeconds ?? 0, keys };
}

export function* listLeases({ leases }: KeyspaceMachine): Steps<KeyspaceLease[]> {
  const listed: KeyspaceLease[] = [];
  for (const { id, ttlSeconds, deadline } of [...leases.all()]) {
    listed.push({ id, ttlSeconds, deadline });
    yield ITEM_COST;
  }
  return listed;
}

/** Packs the lease ids by deadline, eight bytes each, so that a node can forward them cheaply. */
export function* packLeaseIds(machine: KeyspaceMachine): Steps<Uint8Array> {
  const leases = yield* listLeases(machine);
  const leaseAt = (at: number): KeyspaceLease => must(leases[at], 'A listed lease must exist');
  const compare = (a: number, b: number): number => leaseAt(a).deadline - leaseAt(b).deadline;
  const packed = Buffer.allocUnsafe(leases.length * LEASE_ID_BYTES);
  let end = 0;
  for (const at of yield* sortInSteps([...leases.keys()], compare)) {
    end = packed.writeBigInt64BE(leaseAt(at).id, end);
    yield ITEM_COST;
  }
  return packed;
}
