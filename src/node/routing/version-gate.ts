// Holds back the calls that need a higher cluster version than this node has learned (ADR 0040).

import { type Clock, sleep } from '../../kernel/clock.ts';
import { TRANSACTION_VERSION, WATCH_VERSION } from '../../kernel/cluster-version.ts';
import { MatrixError } from '../../kernel/errors.ts';
import type { CallContext } from './services.ts';

const FEATURES = {
  check: { subject: 'A check', version: TRANSACTION_VERSION },
  lifetime: { subject: 'A TTL or lease', version: WATCH_VERSION },
  watch: { subject: 'A watch', version: WATCH_VERSION },
} as const;

type Feature = keyof typeof FEATURES;

/** A new cluster reaches its version moments after it has started to serve. */
const WAIT_MS = 5000;
const POLL_MS = 50;

export class VersionGate {
  readonly #clock: Clock;
  readonly #clusterVersion: () => number;

  constructor(clock: Clock, clusterVersion: () => number) {
    this.#clock = clock;
    this.#clusterVersion = clusterVersion;
  }

  /** Fails with UNSUPPORTED if the version does not arrive in time. */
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
    // Half of the time remains for the call itself, or for the explanation.
    const untilMs = clock.now() + Math.min(WAIT_MS, (deadline - clock.now()) / 2);
    while (!this.#has(feature) && clock.now() < untilMs) await sleep(clock, POLL_MS);
    if (this.#has(feature)) return;
    const { subject, version } = FEATURES[feature];
    const text = `${subject} needs cluster version ${version}: upgrade all nodes; \`mkv status\` shows which are missing`;
    throw new MatrixError('UNSUPPORTED', text);
  }
}
