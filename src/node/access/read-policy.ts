// Reads the policy from Prophet's leader.

import type { Policy } from '../../lib/auth/policy.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import type { ProphetService } from '../prophet/client/prophet-calls.ts';

export type PolicyReader = Pick<ProphetService, 'readPolicy'>;

/** A linearizable read. Returns `known` itself if it is still the current revision. */
export async function readPolicy(
  prophet: PolicyReader,
  { known, deadline }: { readonly known: Policy | undefined; readonly deadline: number },
): Promise<Policy> {
  const minRevision = known === undefined ? 0 : known.revision + 1;
  const { revision, policy } = await prophet.readPolicy({ minRevision }, deadline);
  if (revision === known?.revision) return known;
  if (revision >= minRevision && policy !== undefined) return policy;
  const text = `Prophet sent no policy for revision ${revision}: this node has revision ${known?.revision ?? 'none'}`;
  throw new MatrixError('UNAVAILABLE', text);
}

export async function readRevision(prophet: PolicyReader, deadline: number): Promise<number> {
  return (await prophet.readPolicy({ minRevision: Number.MAX_SAFE_INTEGER }, deadline)).revision;
}
