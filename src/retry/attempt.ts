// One attempt of a request, as the retry loop and the connection that carries it both see it. The
// connection says whether the call is still moving, and the loop cancels it when it is done.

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
