// Fails status requests early when Prophet has no quorum, because waiting for a leader is then
// pointless. While a response is overdue, this node probes Prophet's members, and the error names
// those that are unreachable.

import { sleep } from '../../../lib/kernel/clock.ts';
import { isClaimed } from '../../../lib/kernel/cluster/membership.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { askHistory, type ProbeContext } from '../../integrity/disk-identity/member-history.ts';
import type { AddressBook } from '../../prophet/client/address-book.ts';

export interface MajorityWatch extends ProbeContext {
  readonly addressBook: AddressBook;
  /** The name of this node, which needs no probe. */
  readonly nodeName: string;
}

/** The delay before each probe. A healthy Prophet responds within a few milliseconds. */
const PROBE_DELAY_MS = 500;

/** Returns Prophet's response, or rejects with UNAVAILABLE once probes show there is no quorum. */
export async function failWithoutQuorum<Result>(
  response: Promise<Result>,
  watch: MajorityWatch,
): Promise<Result> {
  const settled = new AbortController();
  try {
    return await Promise.race([response, watchQuorum(watch, settled.signal).then(() => response)]);
  } finally {
    settled.abort();
  }
}

/** Rejects if no majority of the members responds. Resolves once the request has settled. */
async function watchQuorum(watch: MajorityWatch, settled: AbortSignal): Promise<void> {
  const { clock, addressBook, nodeName } = watch;
  // During a membership change, only the leader knows which members vote.
  const { members, membership } = addressBook;
  if (membership?.members.some((member) => member.isLeaving || !isClaimed(member))) return;
  for (;;) {
    await sleep(clock, PROBE_DELAY_MS, settled);
    if (settled.aborted) return;
    const probes = await Promise.all(
      members.map(async ({ name, address }) => ({
        name,
        isReachable: name === nodeName || (await askHistory(watch, address)) !== 'unknown',
      })),
    );
    const reachable = probes.filter(({ isReachable }) => isReachable).map(({ name }) => name);
    const missing = probes.filter(({ isReachable }) => !isReachable).map(({ name }) => name);
    if (reachable.length <= members.length / 2) throw noQuorum({ reachable, missing });
  }
}

/** The retry advice is `elsewhere`, because this node may be the partitioned one. */
function noQuorum({
  reachable,
  missing,
}: {
  readonly reachable: readonly string[];
  readonly missing: readonly string[];
}): MatrixError {
  const total = reachable.length + missing.length;
  return new MatrixError(
    'UNAVAILABLE',
    `Prophet has no quorum: ${reachable.length} of ${total} members reachable, no response from ${missing.join(', ')}. ` +
      'Start the missing nodes (in a local cluster: `npx mkv local start`); ' +
      'if their disks are lost, see docs/operate/recovery.md',
    { retry: 'elsewhere' },
  );
}
