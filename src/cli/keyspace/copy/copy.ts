// What both directions of a copy share: its source, its totals, and the check that it is current.

import type { KeyspaceKey, KeyspaceLease } from '../../../lib/api/keyspace/keyspace-service.ts';

export interface Page {
  readonly revision: number;
  /** In key order. */
  readonly keys: readonly KeyspaceKey[];
}

export interface CopySource {
  revision(): Promise<number>;
  /** All keys of the newest revision, on at least one page. */
  pages(): AsyncIterable<Page>;
  leases(): Promise<readonly KeyspaceLease[]>;
}

export interface CopyResult {
  /** Of the source. */
  readonly revision: number;
  readonly keys: number;
  readonly sizeBytes: number;
  readonly leases: number;
}

export class Tally {
  keys = 0;
  keyBytes = 0;
  sizeBytes = 0;
  /** The keys without a lease count under 0. */
  readonly keysByLease = new Map<bigint, number>();

  add(keys: readonly KeyspaceKey[]): void {
    for (const one of keys) {
      this.keys += 1;
      this.keyBytes += one.key.length;
      this.sizeBytes += sizeOf(one);
      this.keysByLease.set(one.lease, (this.keysByLease.get(one.lease) ?? 0) + 1);
    }
  }
}

export function sizeOf({ key, value }: KeyspaceKey): number {
  return key.length + value.length;
}

/**
 * Whether the source differs from what was read at the revision. Leases keep ending after the
 * writers have stopped, so the loss of their keys does not count: they end in the copy too.
 */
export async function hasChanged(
  source: CopySource,
  { revision, tally }: { readonly revision: number; readonly tally: Tally },
): Promise<boolean> {
  if ((await source.revision()) === revision) return false;
  const current = new Tally();
  for await (const { keys } of source.pages()) {
    if (keys.some(({ modRevision }) => modRevision > revision)) return true;
    current.add(keys);
  }
  const alive = [0n, ...(await source.leases()).map(({ id }) => id)];
  return alive.some((id) => current.keysByLease.get(id) !== tally.keysByLease.get(id));
}
