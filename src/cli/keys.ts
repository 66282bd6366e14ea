// What a command needs to work on either the native keys or those of a keyspace.

import type { CallOptions, Item, ScanOptions, WatchEvent } from '../client/connect.ts';
import type { KeyRange } from '../lib/kernel/bytes.ts';

/** The part of the client library that a keyspace offers too. */
export interface Keys {
  get(key: string, call: CallOptions): Promise<StoredKey | undefined>;
  scan(options: KeyRange & ScanOptions): AsyncIterable<StoredKey>;
  batch(writes: readonly Put[]): Promise<PutResults>;
  shardStarts(call: CallOptions): Promise<readonly Uint8Array[]>;
  /** A keyspace has none. */
  instanceId?(call: CallOptions): Promise<string>;
}

/** Only a key of a keyspace has the fields that `Item` lacks. */
export interface StoredKey extends Omit<Item, 'name' | 'text'> {
  readonly createRevision?: number;
  readonly modRevision?: number;
  /** The lease id in hex, as etcdctl takes it. */
  readonly leaseId?: string;
}

export interface Put {
  readonly type: 'put';
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly ttlMs: number | undefined;
  readonly onlyIf: { readonly type: 'absent' } | undefined;
}

export interface PutResults {
  readonly applied: boolean;
  /** One for each write, if the batch was not applied. */
  readonly results: readonly { readonly existed: boolean }[];
}

export type Change = Omit<WatchEvent, 'name' | 'text'>;

export interface Changes {
  readonly events: readonly Change[];
  /** Undefined while the existing keys of a keyspace are listed. */
  readonly token: string | undefined;
}
