// What both directions of a copy share: its source, its totals, and the check that it is current.

import { createHash } from 'node:crypto';
import { sizeOf } from '../../../lib/api/keyspace/batches.ts';
import type {
  KeyspaceContent,
  KeyspaceKey,
  KeyspaceLease,
} from '../../../lib/api/keyspace/keyspace-service.ts';
import { putBytesOf, type RequestLimits } from '../../../lib/api/keyspace/request-limits.ts';
import { equalBytes } from '../../../lib/kernel/bytes.ts';
import type { UsersSummary } from './carried-users.ts';

export interface Page {
  readonly revision: number;
  readonly keys: readonly KeyspaceKey[];
}

export interface SourceSummary {
  /** Identifies the source. A copy replaces an unfinished keyspace only if the origin matches. */
  readonly origin: string;
  readonly revision: number;
  readonly keys: number;
  /** The size of the keys and values, and of the keys alone. Only a file knows them in advance. */
  readonly size?: Pick<Tally, 'sizeBytes' | 'keyBytes'>;
}

/** What a copy has read. */
export interface Copied {
  readonly revision: number;
  readonly tally: Tally;
}

/** An etcd or a keyspace. */
export interface Server {
  /** All keys of the newest revision, in at least one page. */
  pages(): AsyncIterable<Page>;
  leases(): Promise<readonly KeyspaceLease[]>;
  /** Leaves out the leases that have ended. */
  findLeases(ids: readonly bigint[]): Promise<readonly KeyspaceLease[]>;
}

/** The source of an import: a running etcd, or its snapshot or database file. */
export interface ImportSource {
  readonly description: string;
  /** Set if the source has only these keys and their leases. Its users are not the customer's. */
  readonly prefix: string | undefined;
  summary(): Promise<SourceSummary>;
  /** Warns of what the source's clients may need, but a keyspace with these limits rejects. */
  warnings(keyspace: RequestLimits & { readonly name: string }): Promise<readonly string[]>;
  /** Leaves out the keys whose lease has ended. A lease comes before or with its first key. */
  content(revision: number): AsyncGenerator<KeyspaceContent>;
  /** The source's current users and roles, encoded as `KeyspaceService.users` returns them. */
  users(): Promise<Uint8Array>;
  /** Whether its clients must log in. */
  checksLogins(): Promise<boolean>;
  hasChanged(copied: Copied): Promise<boolean>;
}

export interface CopyResult {
  /** The revision of the source that was copied. */
  readonly revision: number;
  readonly keys: number;
  readonly sizeBytes: number;
  readonly leases: number;
  /** Absent unless the copy included users or roles. */
  readonly auth?: UsersSummary;
}

export class Tally {
  keys = 0;
  keyBytes = 0;
  sizeBytes = 0;
  /** The highest revision at which a key was written. */
  modRevision = 0;
  /** A hash of the keys and values of each lease. The keys without a lease count under 0. */
  readonly hashes = new Map<bigint, bigint>();

  static async of(pages: AsyncIterable<Page>): Promise<Tally> {
    const tally = new Tally();
    for await (const { keys } of pages) tally.add(keys);
    return tally;
  }

  add(keys: readonly KeyspaceKey[]): void {
    for (const one of keys) {
      this.keys += 1;
      this.keyBytes += one.key.length;
      this.sizeBytes += sizeOf(one);
      this.modRevision = Math.max(this.modRevision, one.modRevision);
      this.hashes.set(one.lease, (this.hashes.get(one.lease) ?? 0n) ^ hashOf(one));
    }
  }
}

/** Ignores the revisions. */
export function isSameKey(a: KeyspaceKey, b: KeyspaceKey): boolean {
  return a.lease === b.lease && equalBytes(a.key, b.key) && equalBytes(a.value, b.value);
}

export function putSizeOf({ key, value }: KeyspaceKey): number {
  return putBytesOf({ keyBytes: key.length, valueBytes: value.length });
}

/**
 * Whether the source differs from what was read at the revision. It reads all keys again, because
 * another etcd behind the same address can have the same cluster id and revision.
 */
export async function hasChanged(source: Server, { revision, tally }: Copied): Promise<boolean> {
  const current = await Tally.of(source.pages());
  return current.modRevision > revision || (await differs(current, { tally, source }));
}

/**
 * Whether `current` has other keys than were copied. Leases keep ending after the writers have
 * stopped, so it may lack all keys of a lease that the source no longer has.
 */
export async function differs(
  current: Tally,
  { tally, source }: { readonly tally: Tally; readonly source: Server },
): Promise<boolean> {
  for (const [id, hash] of current.hashes) if (tally.hashes.get(id) !== hash) return true;
  const missing = [...tally.hashes.keys()].filter((id) => !current.hashes.has(id));
  if (missing.length === 0) return false;
  return missing.includes(0n) || (await source.findLeases(missing)).length > 0;
}

function hashOf({ key, value }: KeyspaceKey): bigint {
  const hash = createHash('sha256').update(`${key.length}:`).update(key).update(value);
  return hash.digest().readBigUInt64BE();
}
