// The first step of deleting a keyspace: no user of the cluster keeps a permission for its name.

import { batchesOf } from '../../../../lib/api/keyspace/batches.ts';
import { keyspaceRevocationOf } from '../../../../lib/auth/keyspace-revocation.ts';
import type { PolicyContext, PolicyService } from '../../../../lib/auth/policy-service.ts';
import { hasCode } from '../../../../lib/kernel/errors.ts';

/** The changes of a batch share the wait for a node that does not respond. */
const BATCH = { itemsMax: 256, bytesMax: 0 };

/** Returns whether there were any. */
export async function revokePermissions(
  policy: PolicyService,
  { keyspace, ...context }: PolicyContext & { readonly keyspace: string },
): Promise<boolean> {
  const steps = keyspaceRevocationOf(await policy.read(context), keyspace);
  const batches = steps.flatMap((changes) => [...batchesOf(changes, BATCH, () => 0)]);
  for (const batch of batches)
    await Promise.all(batch.map((change) => policy.change(change, context).catch(ignoreRevoked)));
  return steps.flat().length > 0;
}

function ignoreRevoked(error: unknown): void {
  if (!hasCode(error, 'NOT_FOUND')) throw error;
}
