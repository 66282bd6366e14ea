// Where backups are kept: a directory, or a bucket of S3-compatible storage. Names are relative to
// the location and use `/`. An implementation retries transient failures itself.

/** The limit of S3's DeleteObjects. */
export const DELETE_OBJECTS_MAX = 1_000;

export interface ObjectStore {
  /** The location for messages, without credentials. */
  readonly location: string;
  /** Atomic and durable: a reader sees the whole object or none of it. Replaces an existing one. */
  put(name: string, bytes: Uint8Array, signal?: AbortSignal): Promise<void>;
  /** Undefined if the object does not exist. Fails with TOO_LARGE if it exceeds `bytesMax`. */
  get(name: string, bytesMax: number, signal?: AbortSignal): Promise<Uint8Array | undefined>;
  /**
   * The objects at any depth under a prefix that ends in `/`. It sees all finished writes. Those
   * directly inside one folder come in ascending order of their names. `startAfter` is a name
   * directly inside `prefix`, which need not exist. Skipping and stopping early are cheap.
   */
  list(prefix: string, signal?: AbortSignal, startAfter?: string): AsyncIterable<StoredObject>;
  /** The bare names of the folders directly inside `prefix`, ascending. Some may be empty. */
  folders(prefix: string, signal?: AbortSignal): Promise<string[]>;
  /** Idempotent. `beforeAttempt` runs before the first attempt and each retry, and may throw. */
  delete(name: string, signal?: AbortSignal, beforeAttempt?: () => void): Promise<void>;
  /** Like `delete`, for up to DELETE_OBJECTS_MAX names in any order. A failure may leave any. */
  deleteMany(
    names: readonly string[],
    signal?: AbortSignal,
    beforeAttempt?: () => void,
  ): Promise<void>;
  close(): void;
}

export interface StoredObject {
  readonly name: string;
  readonly sizeBytes: number;
  /** Milliseconds since 1970, on the storage's clock. */
  readonly modifiedAt: number;
}
