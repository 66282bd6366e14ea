// The history of one user's access, and the invariants that every response to that user must meet.

import { violated } from '../invariants/violation.ts';

/** `--auth-max-age`. It is short, so that partitions outlast it. */
export const POLICY_MAX_AGE_MS = 4_000;
/** The same time on the simulator's clock, from which a node's clock drifts. */
export const STALE_MS_MAX = 1.01 * POLICY_MAX_AGE_MS;

/** An acknowledged change of the policy. */
export interface Acknowledgement {
  readonly atMs: number;
  readonly pendingNodes: readonly string[];
}

export interface Probe {
  readonly node: string;
  readonly startedMs: number;
  readonly request: string;
  /** Whether the request touches only keys of the granted prefix. */
  readonly isWithinPrefix: boolean;
  readonly result: 'served' | 'denied' | 'failed';
}

export class Grant {
  readonly user: string;
  readonly #granted: Acknowledgement;
  #isRevoking = false;
  #revoked: Acknowledgement | undefined;

  constructor(user: string, granted: Acknowledgement) {
    this.user = user;
    this.#granted = granted;
  }

  /** From the first attempt on, the revocation may take effect at any time. */
  revoking(): void {
    this.#isRevoking = true;
  }

  revoked(acknowledgement: Acknowledgement): void {
    this.#revoked = acknowledgement;
  }

  /** Throws InvariantViolation. Returns the name under which the run counts the probe. */
  check(probe: Probe): string {
    const { node, request, isWithinPrefix, result } = probe;
    const text = `${node} ${result} the ${request} of ${this.user}`;
    if (!isWithinPrefix) {
      if (result === 'served') violated(`${text}, which leaves the granted prefix`);
      return `${result} outside the prefix`;
    }
    if (this.#revoked !== undefined && applies(this.#revoked, probe)) {
      const afterMs = Math.round(probe.startedMs - this.#revoked.atMs);
      if (result === 'served') violated(`${text} ${afterMs} ms after the revocation`);
      return `${result} after a revocation`;
    }
    if (result === 'denied' && !this.#isRevoking && applies(this.#granted, probe)) {
      violated(`${text} although it was granted`);
    }
    return `${result} with a token`;
  }
}

/** A change applies at once on the nodes that confirmed it, and on the others within the age. */
function applies({ atMs, pendingNodes }: Acknowledgement, { node, startedMs }: Probe): boolean {
  return startedMs > atMs + (pendingNodes.includes(node) ? STALE_MS_MAX : 0);
}
