// The interfaces through which modules below the servers use the node's memory budget.
// `node/server/admission.ts` implements them (ADR 0037).

export interface WaitLimit {
  /** An absolute time on the node's clock. */
  readonly deadline: number;
  readonly signal?: AbortSignal | undefined;
}

/** The memory for the result of one read, whose size is unknown until it has been read. */
export interface ReadBudget {
  /**
   * Set if other tenants had exhausted the memory when the attempt began. A result that can be sent
   * in parts should then keep to this size, because its client may be as slow as theirs.
   */
  readonly pieceBytes?: number | undefined;
  /**
   * Calls `read` when its result is likely to fit, and again after `check` or `claim` has thrown.
   * Rejects with OVERLOADED if no memory becomes available in time.
   */
  run<Result>(read: () => Promise<Result>, limit: WaitLimit): Promise<Result>;
  /** Throws if the result is unlikely to fit, which saves reading it. */
  check(): void;
  /** Counts a result or a part of it. Throws if it does not fit, and the caller must drop it. */
  claim(bytes: number): void;
  /** Frees the reserved but unclaimed memory for other reads. Call it if no result is due soon. */
  unreserve(): void;
}

/** Counts the responses of one connection until they have left its socket. */
export interface ResponseCounter {
  queued(bytes: number): void;
  sent(bytes: number): void;
}

/** One admitted request. */
export interface Admitted {
  readonly reads: ReadBudget | undefined;
  release(): void;
}

/** The part of the budget that one connection uses. */
export interface ConnectionBudget extends ResponseCounter {
  /** Admits a request of this size, or throws OVERLOADED. */
  enter(bytes: number): Admitted;
  /** The connection is closed: its unsent responses no longer count. */
  close(): void;
}
