export interface CallOptions {
  /** An absolute time on the clock of the process that makes the call, in milliseconds. */
  readonly deadline: number;
  readonly signal?: AbortSignal;
}
