// Counts a snapshot page against the memory budget of the node that sends it (ADR 0037).

import type { ReadBudget, WaitLimit } from '../../kernel/budget.ts';
import type { ClusterSnapshotPage } from './snapshot-service.ts';

/** Reads a page and counts it. If it does not fit, calls `read` again once memory is free. */
export function readWithinBudget(
  read: () => Promise<ClusterSnapshotPage>,
  { budget, ...limit }: WaitLimit & { readonly budget?: ReadBudget | undefined },
): Promise<ClusterSnapshotPage> {
  if (budget === undefined) return read();
  return budget.run(async () => {
    const page = await read();
    budget.claim(page.entries.length);
    return page;
  }, limit);
}
