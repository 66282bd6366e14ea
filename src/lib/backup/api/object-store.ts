// Where backups are kept: a directory, or a bucket of S3-compatible storage. Names are relative to
// the location and use `/`. An implementation retries transient failures itself.

export interface ObjectStore {
  /** The location for messages, without credentials. */
  readonly location: string;
  /** Atomic and durable: a reader sees the whole object or none of it. Replaces an existing one. */
  put(name: string, bytes: Uint8Array, signal?: AbortSignal): Promise<void>;
  /** Undefined if the object does not exist. Fails with TOO_LARGE if it exceeds `bytesMax`. */
  get(name: string, bytesMax: number, signal?: AbortSignal): Promise<Uint8Array | undefined>;
  /** The objects under a prefix that ends in `/`, in any order. It sees all finished writes. */
  list(prefix: string, signal?: AbortSignal): AsyncIterable<StoredObject>;
  /** Idempotent. `beforeAttempt` runs before the first attempt and each retry, and may throw. */
  delete(name: string, signal?: AbortSignal, beforeAttempt?: () => void): Promise<void>;
  close(): void;
}

export interface StoredObject {
  readonly name: string;
  readonly sizeBytes: number;
  /** Milliseconds since 1970, on the storage's clock. */
  readonly modifiedAt: number;
}
