// Reads the policy from Prophet's leader, which may run a release that has no policy.

import { EMPTY_POLICY, type Policy } from '../../../lib/auth/policy.ts';
import { AUTH_VERSION } from '../../../lib/kernel/cluster/cluster-version.ts';
import { hasCode, MatrixError } from '../../../lib/kernel/errors.ts';
import type { ProphetService } from '../../prophet/client/prophet-calls.ts';
import type { ReadPolicyRequest, ReadPolicyResponse } from '../../prophet/protocol.ts';

export type PolicyReader = Pick<ProphetService, 'readPolicy' | 'cluster'>;

/** A linearizable read. Returns `known` itself if it is still the current revision. */
export async function readPolicy(
  prophet: PolicyReader,
  { known, deadline }: { readonly known: Policy | undefined; readonly deadline: number },
): Promise<Policy> {
  const minRevision = known === undefined ? 0 : known.revision + 1;
  const { revision, policy } = await query(prophet, { minRevision, deadline });
  if (revision === known?.revision) return known;
  if (revision >= minRevision && policy !== undefined) return policy;
  const text = `Prophet sent no policy for revision ${revision}: this node has revision ${known?.revision ?? 'none'}`;
  throw new MatrixError('UNAVAILABLE', text);
}

export async function readRevision(prophet: PolicyReader, deadline: number): Promise<number> {
  return (await query(prophet, { minRevision: Number.MAX_SAFE_INTEGER, deadline })).revision;
}

async function query(
  prophet: PolicyReader,
  { minRevision, deadline }: ReadPolicyRequest & { readonly deadline: number },
): Promise<ReadPolicyResponse> {
  try {
    return await prophet.readPolicy({ minRevision }, deadline);
  } catch (error) {
    if (!hasCode(error, 'UNSUPPORTED')) throw error;
  }
  // An older member rejects the call even if it is not the leader, so the rejection proves nothing.
  // Every release serves the cluster version linearizably, and this call also finds the leader.
  const { clusterVersion } = await prophet.cluster({}, deadline);
  if (clusterVersion < AUTH_VERSION) return { revision: 0, policy: EMPTY_POLICY };
  return prophet.readPolicy({ minRevision }, deadline);
}
