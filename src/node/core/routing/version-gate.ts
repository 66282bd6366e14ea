// Holds back the calls that need a higher cluster version than this node has learned (ADR 0040).

import { type Clock, sleep } from '../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { ignoreCallFailure } from './fan-out.ts';

export interface VersionGateOptions {
  readonly clock: Clock;
  /** The highest version that this node has learned. */
  readonly clusterVersion: () => number;
  /** Asks Prophet for the cluster version. */
  readonly committedVersion: (deadline: number) => Promise<number>;
}

/** A new cluster reaches its version moments after it has started to serve. */
const WAIT_MS = 5000;
const POLL_MS = 50;

export interface GatedFeature {
  /** Begins the error message. */
  readonly subject: string;
  readonly version: number;
}

/**
 * Waits briefly for the feature's version. A node that has not learned it may have a new disk or
 * have missed an upgrade, so this fails with UNSUPPORTED only if Prophet has a lower version too.
 */
export async function requireVersion(
  options: VersionGateOptions,
  { subject, version }: GatedFeature,
  deadline: number,
): Promise<void> {
  const { clock, clusterVersion } = options;
  const untilMs = partOf(clock, deadline);
  while (clusterVersion() < version && clock.now() < untilMs) await sleep(clock, POLL_MS);
  if (clusterVersion() >= version) return;
  const committed = await options
    .committedVersion(partOf(clock, deadline))
    .catch(ignoreCallFailure);
  if (committed === undefined || committed >= version) {
    const reason = `${subject} needs cluster version ${version}, which this node has not learned`;
    throw new MatrixError('UNAVAILABLE', reason, { outcome: 'not-applied' });
  }
  const text = `${subject} needs cluster version ${version}: upgrade all nodes; \`mkv status\` shows which are missing`;
  throw new MatrixError('UNSUPPORTED', text);
}

/** The end of a wait that leaves at least half of the time for the call or for its error. */
function partOf(clock: Clock, deadline: number): number {
  const now = clock.now();
  return now + Math.min(WAIT_MS, (deadline - now) / 2);
}
