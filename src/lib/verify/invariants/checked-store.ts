// The part of the client library that the invariant workloads call. Failures throw a MatrixError.

import type {
  BatchResult,
  IncrementResult,
  Precondition,
  WriteResult,
} from '../../api/kv/kv-types.ts';

export interface Call {
  readonly timeoutMs: number;
}

export interface Stored {
  readonly text: string;
  readonly version: number;
}

export type Entry =
  | {
      readonly type: 'put';
      readonly key: string;
      readonly value: string;
      readonly onlyIf?: Precondition;
    }
  | { readonly type: 'delete'; readonly key: string }
  | { readonly type: 'check'; readonly key: string; readonly onlyIf: Precondition };

export interface Increment {
  readonly type: 'increment';
  readonly key: string;
}

export interface PutCall extends Call {
  readonly ttlMs?: number;
  readonly onlyIf?: Precondition;
}

export interface LockCheck {
  readonly type: 'check';
  readonly key: string | Uint8Array;
  readonly onlyIf: Precondition;
}

export interface CheckedLock {
  readonly fencingToken: number;
  readonly check: LockCheck;
  release(call: Call): Promise<unknown>;
}

export interface SeenEvent extends Stored {
  readonly type: 'put' | 'delete';
  readonly name: string;
}

export interface CheckedWatch {
  batches(): AsyncIterable<{ readonly events: readonly SeenEvent[]; readonly isListing: boolean }>;
  close(): unknown;
}

export interface Named {
  readonly name: string;
  readonly text: string;
}

interface Bounds {
  readonly start: string;
  readonly end: string;
}

export interface CheckedReader {
  scan(range: Bounds & Partial<Call>): AsyncIterable<Named>;
}

interface CheckedTransaction extends CheckedReader {
  put(key: string, value: string): void;
  delete(key: string): void;
}

export interface CheckedStore {
  get(key: string, call: Call): Promise<Stored | undefined>;
  put(key: string, value: string, call: PutCall): Promise<WriteResult>;
  delete(key: string, call: Call): Promise<WriteResult>;
  increment(key: string, call: Call): Promise<IncrementResult>;
  touch(key: string, call: Call & { readonly ttlMs: number | null }): Promise<WriteResult>;
  batch(entries: readonly (Entry | Increment | LockCheck)[], call: Call): Promise<BatchResult>;
  lock(key: string, options: Call & { readonly ttlMs: number }): Promise<CheckedLock>;
  watch(range: Call & Bounds & { readonly initial: true }): CheckedWatch;
  getMany(
    keys: readonly string[],
    call: Call & { readonly atomic: true },
  ): Promise<readonly (Named | undefined)[]>;
  snapshot(range: Call & Bounds): Promise<CheckedReader & { close(): Promise<void> }>;
  transaction<Value>(work: (tx: CheckedTransaction) => Promise<Value>, call: Call): Promise<Value>;
}
