// What the record that all nodes have run with `--auth` means for this node (ADR 0081).

import type { Lockout } from '../../lib/auth/credential.ts';
import type { Clock } from '../../lib/kernel/clock.ts';
import { isProtected } from '../../lib/kernel/cluster/protection.ts';
import type { Observer } from '../../lib/kernel/observer.ts';

export interface ProtectionOptions {
  readonly clock: Clock;
  readonly observer: Observer;
  readonly hasAuth: boolean;
  /** The newest record that the node has heard of. */
  readonly record: () => number;
  /** False while the node could belong to a protected cluster without having heard of it. */
  readonly knowsCluster: () => boolean;
}

export const LOCKED_OUT: Lockout = {
  text: 'The cluster is protected, but this node runs without --auth: restart it with --tls require and --auth. To open the cluster, run `mkv unprotect` on a node with --auth',
  spares: ['none'],
};

const NOT_JOINED: Lockout = {
  text: 'This node has not reached its cluster yet, which may require --auth',
  spares: ['none', 'authenticated', 'monitor'],
};

/** The time that an administrator has to start the rolling restart after clearing the record. */
const CLEARED_MS = 24 * 3_600_000;

export class Protection {
  readonly #options: ProtectionOptions;
  #record: number;
  #changedAt = Number.NEGATIVE_INFINITY;

  constructor(options: ProtectionOptions) {
    this.#options = options;
    this.#record = options.record();
  }

  get isSet(): boolean {
    return isProtected(this.#record);
  }

  /** Whether this node agrees to set the record. It objects after it has seen it cleared. */
  get isWanted(): boolean {
    const { clock, hasAuth } = this.#options;
    return hasAuth && clock.wallNow() - this.#changedAt >= CLEARED_MS;
  }

  readonly lockout = (): Lockout | undefined => {
    const { hasAuth, knowsCluster } = this.#options;
    if (hasAuth) return undefined;
    if (this.isSet) return LOCKED_OUT;
    return knowsCluster() ? undefined : NOT_JOINED;
  };

  /** Call when the node starts, and whenever the record may have changed. */
  update({ isStart = false } = {}): void {
    const { clock, observer, record } = this.#options;
    const hasChanged = record() !== this.#record;
    if (hasChanged) {
      this.#record = record();
      this.#changedAt = clock.wallNow();
      observer.log.info({ isProtected: this.isSet }, "The cluster's protection changed");
    }
    if ((hasChanged || isStart) && this.lockout() === LOCKED_OUT)
      observer.log.error({ reason: LOCKED_OUT.text }, 'Node rejects all clients');
  }
}
