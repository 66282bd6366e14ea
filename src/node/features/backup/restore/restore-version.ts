// Waits for the cluster version that restores need. A new cluster reaches it moments after its
// last node has started (ADR 0040).

import { type Clock, sleep } from '../../../../lib/kernel/clock.ts';
import { RESTORE_VERSION, WATCH_VERSION } from '../../../../lib/kernel/cluster/cluster-version.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { ProphetService } from '../../../prophet/client/prophet-calls.ts';

export interface VersionWaitOptions {
  readonly clock: Clock;
  readonly prophet: Pick<ProphetService, 'cluster'>;
}

const WAIT_MS_MAX = 10_000;
const POLL_MS = 100;

/** Fails with PRECONDITION_FAILED, which names the nodes that block the version. */
export async function awaitRestoreVersion(
  { clock, prophet }: VersionWaitOptions,
  deadline: number,
  { hasTtls } = { hasTtls: false },
): Promise<void> {
  const version = hasTtls ? WATCH_VERSION : RESTORE_VERSION;
  // Half of the time remains for the call itself, or for the explanation.
  const untilMs = clock.now() + Math.min(WAIT_MS_MAX, (deadline - clock.now()) / 2);
  for (;;) {
    const { clusterVersion, clusterVersionBlockedBy } = await prophet.cluster({}, deadline);
    if (clusterVersion >= version) return;
    if (clock.now() >= untilMs) {
      // A leader of an older release sees no reason to raise the version, so it names no blocker.
      const reason = clusterVersionBlockedBy || "Prophet's leader may run an older release";
      const subject = hasTtls ? 'A restore of keys with a TTL' : 'A restore';
      const text = `${subject} needs cluster version ${version}, which is not available yet: ${reason}`;
      throw new MatrixError('PRECONDITION_FAILED', text);
    }
    await sleep(clock, POLL_MS);
  }
}
