// The snapshot and restore services over a sorted array, for tests of the backup procedures. Each
// call takes simulated time, and `intercept` can make it fail.

import assert from 'node:assert/strict';
import { EMPTY_POLICY, type Policy } from '../../auth/policy.ts';
import { compareBytes, EMPTY, type KeyRange, rangeContains, toHex } from '../../kernel/bytes.ts';
import { type Clock, sleep } from '../../kernel/clock.ts';
import { MatrixError } from '../../kernel/errors.ts';
import type { CallOptions } from '../api/call-options.ts';
import { decodeEntries, type Entry, encodedSize, encodeEntries } from '../api/entries.ts';
import {
  LOAD_BYTES_MAX,
  type RestoreService,
  type RestoreStatus,
  SPLIT_KEYS_MAX,
} from '../api/restore-service.ts';
import { type ClusterSnapshotService, SNAPSHOT_LEASE_MS } from '../api/snapshot-service.ts';

const CALL_MS = 2;
const PAGE_ENTRIES = 25;
const COUNT_STEP = 40;

export interface Call {
  readonly method: keyof ClusterSnapshotService | keyof RestoreService;
  readonly storeId?: number;
}

interface Pin {
  readonly shards: (readonly Entry[] | undefined)[];
  expiresAt: number;
}

export class MemoryCluster {
  clusterId = 'demo';
  /** Undefined, to make a backup like those of older releases. */
  instanceId: string | undefined = '0'.repeat(16);
  /** Changes with each restart. */
  processId = '0'.repeat(16);
  policy: Policy = EMPTY_POLICY;
  status: RestoreStatus = { state: 'empty' };
  versionFloor = 0;
  clockSkewMs = 0;
  /** Runs before each call. */
  intercept: (call: Call) => void | Promise<void> = () => {};
  readonly pins = new Map<string, Pin>();
  readonly shards = [{ start: EMPTY, lastVersion: 0 }];
  readonly #clock: Clock;
  readonly #entries = new Map<string, Entry>();
  #snapshotCount = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  entries(range: KeyRange = { start: EMPTY, end: EMPTY }): Entry[] {
    return [...this.#entries.values()]
      .filter(({ key }) => rangeContains(range, key))
      .sort((a, b) => compareBytes(a.key, b.key));
  }

  /** An undefined value deletes the key. */
  write(key: Uint8Array, value: Uint8Array | undefined, ttlMs?: number): void {
    const ttl = ttlMs !== undefined && { ttlMs };
    if (value === undefined) this.#entries.delete(toHex(key));
    else
      this.#entries.set(toHex(key), { key: Buffer.from(key), value: Buffer.from(value), ...ttl });
    const shard = this.shards.findLast(({ start }) => compareBytes(start, key) <= 0);
    if (shard !== undefined) shard.lastVersion += 1;
    if (this.status.state === 'empty') this.status = { state: 'in-use' };
  }

  splitAt(key: Uint8Array): void {
    const index = this.shards.findLastIndex(({ start }) => compareBytes(start, key) <= 0);
    const { start = key, lastVersion = 0 } = this.shards[index] ?? {};
    if (compareBytes(start, key) < 0) this.shards.splice(index + 1, 0, { start: key, lastVersion });
  }

  readonly snapshots: ClusterSnapshotService = {
    create: async (_request, options) => {
      await this.#enter({ method: 'create' }, options);
      this.#snapshotCount += 1;
      const id = `snapshot-${this.#snapshotCount}`;
      const pin: Pin = { shards: [], expiresAt: this.#clock.now() + SNAPSHOT_LEASE_MS };
      this.pins.set(id, pin);
      const shards = this.shards.map(({ start, lastVersion }, shardId) => {
        const range = { start, end: this.shards[shardId + 1]?.start ?? EMPTY };
        const entries = this.entries(range);
        pin.shards.push(entries);
        const sizeBytes = entries.reduce((sum, entry) => sum + encodedSize(entry), 0);
        const tags = [`${this.processId}-${shardId}-${this.shards.length}-${lastVersion}`];
        return { ...range, shardId, lastVersion, sizeBytes, storeIds: [1, 2, 3], tags };
      });
      const { clusterId, instanceId, policy } = this;
      const takenAt = this.#clock.wallNow() + this.clockSkewMs;
      await sleep(this.#clock, CALL_MS);
      const instance = instanceId !== undefined && { instanceId };
      return { id, clusterId, ...instance, takenAt, pauseMs: CALL_MS, shards, policy };
    },
    read: async ({ id, shardId, storeId, start }, options) => {
      await this.#enter({ method: 'read', storeId }, options);
      const rest = this.#pin(id)?.shards[shardId]?.filter(({ key }) => {
        return compareBytes(key, start) >= 0;
      });
      if (rest === undefined) throw new MatrixError('NOT_FOUND', 'The snapshot is gone');
      const entries = encodeEntries(rest.slice(0, PAGE_ENTRIES));
      return { entries, hasMore: rest.length > PAGE_ENTRIES };
    },
    renew: async (id, doneShardIds, options) => {
      await this.#enter({ method: 'renew' }, options);
      const pin = this.#pin(id);
      if (pin === undefined) return;
      pin.expiresAt = this.#clock.now() + SNAPSHOT_LEASE_MS;
      for (const shardId of doneShardIds) pin.shards[shardId] = undefined;
    },
    release: async (id, options) => {
      await this.#enter({ method: 'release' }, options);
      this.pins.delete(id);
    },
  };

  readonly restore: RestoreService = {
    status: async (options) => {
      await this.#enter({ method: 'status' }, options);
      return this.status;
    },
    begin: async ({ backupId, versionFloor }, options) => {
      await this.#enter({ method: 'begin' }, options);
      if (this.status.state === 'empty') {
        this.status = { state: 'restoring', backupId };
        this.versionFloor = versionFloor;
      }
      this.#expectRestoring(backupId);
    },
    split: async (backupId, keys, options) => {
      await this.#enter({ method: 'split' }, options);
      this.#expectRestoring(backupId);
      assert.ok(keys.length <= SPLIT_KEYS_MAX);
      for (const key of keys) this.splitAt(key);
    },
    load: async (backupId, bytes, options) => {
      await this.#enter({ method: 'load' }, options);
      this.#expectRestoring(backupId);
      const entries = decodeEntries(bytes);
      assert.ok(entries.length === 1 || (entries.length > 1 && bytes.length <= LOAD_BYTES_MAX));
      for (const { key, value, ttlMs } of entries) this.write(key, value, ttlMs);
    },
    count: async (backupId, range, options) => {
      await this.#enter({ method: 'count' }, options);
      this.#expectRestoring(backupId);
      const entries = this.entries(range);
      const next = entries[COUNT_STEP]?.key;
      return next === undefined ? { count: entries.length } : { count: COUNT_STEP, next };
    },
    loadPolicy: async (backupId, policy, options) => {
      await this.#enter({ method: 'loadPolicy' }, options);
      this.#expectRestoring(backupId);
      this.policy = policy;
    },
    finish: async (backupId, options) => {
      await this.#enter({ method: 'finish' }, options);
      this.status = { state: 'restored', backupId };
    },
  };

  async #enter(call: Call, { signal }: CallOptions): Promise<void> {
    await sleep(this.#clock, CALL_MS, signal);
    await this.intercept(call);
    if (signal?.aborted === true) throw new MatrixError('CANCELLED', 'The call was cancelled');
  }

  #pin(id: string): Pin | undefined {
    const pin = this.pins.get(id);
    return pin !== undefined && this.#clock.now() < pin.expiresAt ? pin : undefined;
  }

  #expectRestoring(backupId: string): void {
    assert.deepEqual(this.status, { state: 'restoring', backupId });
  }
}
