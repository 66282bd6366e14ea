// A loading keyspace as the target of a live move. It keeps the revisions of the source's keys.

import { batchesOf, sizeOf } from '../../../../lib/api/keyspace/batches.ts';
import type {
  KeyspaceAmendment,
  KeyspaceContent,
  KeyspaceKey,
  KeyspaceLease,
} from '../../../../lib/api/keyspace/keyspace-service.ts';
import { checkSizes } from '../compare-limits.ts';
import { isSameKey } from '../copy.ts';
import { checkQuota, LOAD_BATCH, type Load, startAbove } from '../copy-from-etcd.ts';
import type { MoveTarget, Span } from './move-target.ts';

/** A load is exempt from the quota, so the size is checked after this many bytes. */
const UNCHECKED_BYTES_MAX = 4 * 1024 * 1024;

export class KeyspaceTarget implements MoveTarget {
  readonly description: string;
  readonly leases = new Map<bigint, number>();
  readonly #load: Load;
  /** `begin` resends this amendment after a failure, because the sequence must have no gap. */
  #last: KeyspaceAmendment;
  #uncheckedBytes = 0;

  constructor(load: Load) {
    const { name, source } = load;
    this.description = `Keyspace ${name}`;
    this.#load = load;
    this.#last = { name, source, sequence: 1, revision: 0, leases: [], keys: [] };
  }

  begin(): Promise<void> {
    return this.#send();
  }

  async *pages({ after }: Span): AsyncGenerator<readonly KeyspaceKey[]> {
    const { name, source, keyspaces } = this.#load;
    for (let lastKey: Uint8Array | undefined = after; lastKey !== undefined;) {
      const page = await keyspaces.service.readLoaded({ name, source, lastKey }, keyspaces.limit());
      yield page.keys;
      lastKey = page.isLast ? undefined : page.keys.at(-1)?.key;
    }
  }

  isSame(stored: KeyspaceKey, wanted: KeyspaceKey): boolean {
    const numbers = ['createRevision', 'modRevision', 'version'] as const;
    return isSameKey(stored, wanted) && numbers.every((name) => stored[name] === wanted[name]);
  }

  async write(all: readonly KeyspaceKey[]): Promise<void> {
    await checkSizes(this.#load, { page: { keys: all }, rest: [] });
    for (const keys of batchesOf(all, LOAD_BATCH, sizeOf)) {
      await this.#amend({ leases: [], keys }, Math.max(...keys.map((one) => one.modRevision)));
      for (const one of keys) this.#uncheckedBytes += sizeOf(one);
    }
    if (this.#uncheckedBytes > UNCHECKED_BYTES_MAX) await this.#checkSize();
  }

  async setLeases(all: readonly KeyspaceLease[]): Promise<void> {
    for (const leases of batchesOf(all, LOAD_BATCH, () => 0)) {
      for (const { id, ttlSeconds } of leases) {
        if (ttlSeconds > 0) this.leases.set(id, ttlSeconds);
        else this.leases.delete(id);
      }
      await this.#amend({ leases, keys: [] }, 0);
    }
  }

  async prepare(sourceRevision: number): Promise<number> {
    await this.#load.users.refresh();
    const revision = startAbove(sourceRevision, this.#load.clock.wallNow());
    await this.#amend({ leases: [], keys: [] }, revision);
    return await this.#checkSize();
  }

  open(): Promise<void> {
    const { name, source, keyspaces, users } = this.#load;
    return keyspaces.service.open({ name, source, users: users.encoded }, keyspaces.limit());
  }

  #amend(content: KeyspaceContent, revision: number): Promise<void> {
    this.#last = { ...this.#last, ...content, sequence: this.#last.sequence + 1, revision };
    return this.#send();
  }

  #send(): Promise<void> {
    const { service, limit } = this.#load.keyspaces;
    return service.amend(this.#last, limit());
  }

  /** Returns the number of keys. */
  async #checkSize(): Promise<number> {
    const { name, keyspaces } = this.#load;
    const {
      keys,
      sizeBytes,
      indexBytes = 0,
    } = await keyspaces.service.status(name, keyspaces.limit());
    checkQuota(this.#load, { keys, sizeBytes, indexBytes });
    this.#uncheckedBytes = 0;
    return keys;
  }
}
