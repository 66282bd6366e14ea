// Decodes and validates Prophet's membership. It is copied because it outlives its frame.

import { MEMBERS_MAX, type Membership } from '../../kernel/cluster/membership.ts';
import { invalid } from '../../kernel/errors.ts';
import type { Membership as WireMembership } from '../gen/matrixkv/v1/peer_pb.ts';
import { checkedId } from './shard-codec.ts';

/** The founders, the members, and their predecessors that are still leaving. */
const LISTED_MAX = 3 * MEMBERS_MAX;
const FIELD_LENGTH_MAX = 512;

/** Throws INVALID_ARGUMENT. */
export function fromMembership(wire: WireMembership | undefined): Membership | undefined {
  if (wire === undefined) return undefined;
  const all = [...wire.members, ...wire.founders];
  const fields = [
    ...all.flatMap(({ name, address }) => [name, address]),
    ...wire.members.map(({ nonce }) => nonce),
  ];
  if (all.length > LISTED_MAX || fields.some(({ length }) => length > FIELD_LENGTH_MAX)) {
    throw invalid("Prophet's membership is too large");
  }
  return {
    revision: checkedId(wire.revision, 'revision'),
    members: wire.members.map(({ replicaId, name, address, nonce, isLeaving }) => ({
      replicaId: checkedId(replicaId, 'replica_id'),
      name,
      address,
      isLeaving,
      nonce: Uint8Array.from(nonce),
    })),
    founders: wire.founders.map(({ name, address }) => ({ name, address })),
  };
}
