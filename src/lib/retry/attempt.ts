// One attempt of a request, shared by the retry loop and the connection that carries it. The
// connection reports the progress of the call, and the loop cancels the call when the request ends.

/** Given to the connection that carries an attempt. */
export interface Attempt {
  /** The deadline of the whole request: a late response is as good as a prompt one. */
  readonly deadline: number;
  /** Set by the connection. Undefined for an attempt that runs in this process. */
  call: RemoteCall | undefined;
  /** Makes the loop try elsewhere now. The attempt stays open. */
  interrupt(): void;
}

export interface RemoteCall {
  readonly address: string;
  /** When the connection last moved data that this call may have to wait for. */
  progressAt(): number;
  /** Rejects the call, and keeps it from being sent if it is still queued. Idempotent. */
  cancel(): void;
}
