// Holds back the calls that need a higher cluster version than this node has learned (ADR 0040).

import { type Clock, sleep } from '../../../lib/kernel/clock.ts';
import {
  KEYSPACE_VERSION,
  TRANSACTION_VERSION,
  UPDATE_VERSION,
  WATCH_VERSION,
} from '../../../lib/kernel/cluster/cluster-version.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { CallContext } from '../../core/routing/call-context.ts';

const FEATURES = {
  check: { subject: 'A check', version: TRANSACTION_VERSION },
  lifetime: { subject: 'A TTL or lease', version: WATCH_VERSION },
  watch: { subject: 'A watch', version: WATCH_VERSION },
  update: { subject: 'An increment, a touch or keeping a TTL', version: UPDATE_VERSION },
  inspection: { subject: 'Listing or showing leases', version: UPDATE_VERSION },
  keyspace: { subject: 'A keyspace', version: KEYSPACE_VERSION },
} as const;

type Feature = keyof typeof FEATURES;

/** A new cluster reaches its version moments after it has started to serve. */
const WAIT_MS = 5000;
const POLL_MS = 50;

/** Asks Prophet for the cluster version. */
export type CommittedVersion = (deadline: number) => Promise<number>;

export class VersionGate {
  readonly #clock: Clock;
  readonly #clusterVersion: () => number;
  readonly #committedVersion: CommittedVersion;

  constructor(clock: Clock, clusterVersion: () => number, committedVersion: CommittedVersion) {
    this.#clock = clock;
    this.#clusterVersion = clusterVersion;
    this.#committedVersion = committedVersion;
  }

  /** Waits briefly for the version. Fails with UNSUPPORTED only if the whole cluster lacks it. */
  run<Result>(
    feature: Feature,
    context: CallContext,
    call: () => Promise<Result>,
  ): Promise<Result> {
    return this.#has(feature) ? call() : this.#await(feature, context).then(call);
  }

  #has(feature: Feature): boolean {
    return this.#clusterVersion() >= FEATURES[feature].version;
  }

  async #await(feature: Feature, { deadline }: CallContext): Promise<void> {
    const clock = this.#clock;
    const untilMs = this.#partOf(deadline);
    while (!this.#has(feature) && clock.now() < untilMs) await sleep(clock, POLL_MS);
    if (this.#has(feature)) return;
    const { subject, version } = FEATURES[feature];
    // A new disk starts at the first version, and UNSUPPORTED would end a running watch.
    if (!(await this.#isClusterBelow(version, deadline))) {
      const reason = `${subject} needs cluster version ${version}, which this node has not learned`;
      throw new MatrixError('UNAVAILABLE', reason, { outcome: 'not-applied' });
    }
    const text = `${subject} needs cluster version ${version}: upgrade all nodes; \`mkv status\` shows which are missing`;
    throw new MatrixError('UNSUPPORTED', text);
  }

  /** False if Prophet does not respond. */
  async #isClusterBelow(version: number, deadline: number): Promise<boolean> {
    try {
      return (await this.#committedVersion(this.#partOf(deadline))) < version;
    } catch (error) {
      if (error instanceof MatrixError) return false;
      throw error;
    }
  }

  /** Half of the time remains for the call itself, or for the explanation. */
  #partOf(deadline: number): number {
    const now = this.#clock.now();
    return now + Math.min(WAIT_MS, (deadline - now) / 2);
  }
}
