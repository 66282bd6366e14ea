// A store's parts of the open read snapshots. A pin is an engine snapshot of a range without
// locks. It does not depend on the replica, so it outlives splits, merges and elections. Backups
// keep their own pins (`cluster-snapshots.ts`), so that clients cannot use up their limit.

import type { ScanItem, ScanResult } from '../../../../lib/api/kv/kv-types.ts';
import { READ_BYTES_MAX, readTooLarge, SNAPSHOT_TTL_MS } from '../../../../lib/api/kv/reads.ts';
import { forgetOldest } from '../../../../lib/collections/forget-oldest.ts';
import { SharedLimit } from '../../../../lib/collections/shared-limit.ts';
import { assert } from '../../../../lib/kernel/assert.ts';
import { isEmptyRange, type KeyRange, rangeCovers } from '../../../../lib/kernel/bytes.ts';
import type { Timer } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { Mark } from '../../../../lib/wire/gen/matrixkv/v1/reads_pb.ts';
import type { WriteOperation } from '../../../core/storage/engine.ts';
import { dataRange } from '../../../core/storage/keys.ts';
import { pointRange } from '../../../core/store/shard-access.ts';
import type { StoreContext } from '../../../core/store/store-context.ts';
import type { Pinned, ReadRequests, ShardScan } from '../keys/read-requests.ts';
import type { KvReplica } from '../kv-shards.ts';

export interface PinsOptions
  extends Pick<StoreContext, 'engine' | 'clock' | 'observer' | 'storeId' | 'failed'> {
  readonly reads: ReadRequests;
}

/** reads.proto describes the fields. */
export interface PinCall extends Pick<ShardScan, 'budget'> {
  readonly snapshotId: string;
  readonly deadline: number;
  readonly close?: boolean;
  readonly mark?: Mark | undefined;
  readonly keys?: readonly Uint8Array[];
  readonly scan?: ShardScan['scan'] | undefined;
}

interface NewPin {
  readonly replica: KvReplica;
  readonly range: KeyRange;
  readonly mark: Mark;
  /** Empty without `--auth`. */
  readonly user: string;
}

interface Pin extends Pinned, KeyRange {
  /** The shard's version. A repeated collect may have pinned another state of the same shard. */
  readonly version: number;
}

interface OpenReadSnapshot {
  readonly pins: Pin[];
  readonly user: string;
  readonly memtable: Memtable;
  /** The reads in flight, which may still be waiting for the disk when it is closed. */
  readonly reads: Set<Promise<ScanResult>>;
  expiry?: Timer;
}

/** Snapshots that were opened close together retain the same memtables. */
interface Memtable {
  readonly number: number;
  /** The user who retained this memtable first. It counts against their share of MEMTABLES_MAX. */
  readonly user: string;
}

/** Limited because a checkpoint must save before-images for each open snapshot (ADR 0036). */
const SNAPSHOTS_MAX = 64;
/** A pin retains the engine's memtables, which are replaced after about this many bytes. */
const MEMTABLE_BYTES = 4 * 1024 * 1024;
const MEMTABLES_MAX = 16;
/** How many expired snapshots are remembered, to tell their clients the reason. */
const EXPIRED_MAX = 256;
const ONE_KEY = { limit: 1, reverse: false, keysOnly: false };

export class Pins {
  readonly #options: PinsOptions;
  readonly #open = new Map<string, OpenReadSnapshot>();
  readonly #snapshots = new SharedLimit(SNAPSHOTS_MAX);
  readonly #memtables = new SharedLimit(MEMTABLES_MAX);
  readonly #expired = new Map<string, MatrixError>();
  #writtenBytes = 0;

  constructor(options: PinsOptions) {
    this.#options = options;
  }

  /** Throws OVERLOADED if the user's share of a limit is used up. */
  add(id: string, { replica, range, mark, user }: NewPin): void {
    assert(replica.isFlushed, 'A range was pinned before the flush');
    const open = this.#open.get(id) ?? this.#admit(user);
    // Copy the bounds, because they are views that would retain the whole frame.
    const bounds = { start: Uint8Array.from(range.start), end: Uint8Array.from(range.end) };
    const snapshot = this.#options.engine.snapshot([dataRange(bounds)]);
    open.pins.push({ ...bounds, ...mark, snapshot, clock: replica.machine.clock });
    this.#open.set(id, open);
    this.#publish();
    this.#renew(id);
  }

  /** Renews or closes the snapshot, and reads the requested keys. Fails with SNAPSHOT_GONE. */
  async handle(call: PinCall): Promise<ScanResult> {
    const { snapshotId, keys = [], scan } = call;
    if (call.close === true) this.#close(snapshotId);
    else this.#renew(snapshotId);
    if (scan !== undefined) return await this.#scan(call, scan);
    const items: ScanItem[] = [];
    const unbudgeted = { ...call, budget: undefined };
    let bytes = 0;
    let claimed = 0;
    for (const key of keys) {
      if (bytes > READ_BYTES_MAX) throw readTooLarge('bytes');
      if (this.#options.clock.now() >= call.deadline)
        throw new MatrixError('TIMEOUT', 'The snapshot was not read in time', {
          outcome: 'not-applied',
        });
      const [item] = (await this.#scan(unbudgeted, { ...pointRange(key), ...ONE_KEY })).items;
      if (item !== undefined) items.push(item);
      bytes += item?.value.length ?? 0;
      if (bytes <= claimed) continue;
      // The claim doubles, because the read starts over whenever one does not fit.
      call.budget?.claim(2 * bytes - claimed);
      claimed = 2 * bytes;
    }
    return { items };
  }

  written(operations: readonly WriteOperation[]): void {
    if (this.#open.size === 0) return;
    for (const one of operations) {
      if (one.inLog !== true)
        this.#writtenBytes += one.key.length + (one.type === 'put' ? one.value.length : 0);
    }
  }

  clear(): void {
    for (const id of this.#open.keys()) this.#close(id);
  }

  /** A rejection forbids retries, because the caller must not wait while it has other pins. */
  #admit(user: string): OpenReadSnapshot {
    const number = Math.floor(this.#writtenBytes / MEMTABLE_BYTES);
    const retained = this.#retained(number);
    if (this.#snapshots.freeFor(user) < 1 || !(retained ?? this.#memtables.take(user, 1))) {
      const whose = user === '' ? '' : ` of user ${user}`;
      const text = `Store ${this.#options.storeId()} has ${this.#open.size} open snapshots, and no room for another${whose}: close some`;
      throw new MatrixError('OVERLOADED', text, { retry: 'no' });
    }
    this.#snapshots.add(user, 1);
    return { pins: [], user, memtable: retained ?? { number, user }, reads: new Set() };
  }

  #retained(number: number): Memtable | undefined {
    return [...this.#open.values()].find(({ memtable }) => memtable.number === number)?.memtable;
  }

  async #scan(
    { snapshotId, mark, budget, deadline }: PinCall,
    scan: ShardScan['scan'],
  ): Promise<ScanResult> {
    const isWanted = (pin: Pin): boolean =>
      pin.shardId === mark?.shardId && pin.version === mark.version && rangeCovers(pin, scan);
    const open = this.#open.get(snapshotId);
    const pin = open?.pins.find(isWanted);
    if (open === undefined || pin === undefined || isEmptyRange(scan)) throw this.#gone(snapshotId);
    const read = this.#options.reads.scanPinned(pin, { scan, budget }, deadline);
    open.reads.add(read);
    try {
      return await read;
    } catch (error) {
      // The engine has dropped the snapshot, or one of its records is corrupt.
      const isLost =
        error instanceof MatrixError && ['UNAVAILABLE', 'SHARD_NOT_FOUND'].includes(error.code);
      if (!isLost) throw error;
      throw pin.snapshot.isExpired ? this.#expire(snapshotId) : snapshotGone();
    } finally {
      open.reads.delete(read);
    }
  }

  #renew(id: string): void {
    const open = this.#open.get(id);
    if (open === undefined) throw this.#gone(id);
    if (open.pins.some(({ snapshot }) => snapshot.isExpired)) throw this.#expire(id);
    open.expiry?.cancel();
    open.expiry = this.#options.clock.after(SNAPSHOT_TTL_MS, () => this.#close(id));
  }

  /** Closes a snapshot that the engine has ended in favour of writers, and returns its error. */
  #expire(id: string): MatrixError {
    const { observer, storeId } = this.#options;
    const open = this.#open.get(id);
    if (open === undefined) return this.#gone(id);
    const { user } = open;
    observer.log.warn({ user }, "A client's snapshot was ended because the disk is short of space");
    const text = `Store ${storeId()} has ended the snapshot, because it retained overwritten values and the disk is short of space: open a new one, and close it sooner`;
    this.#expired.set(id, new MatrixError('SNAPSHOT_GONE', text));
    forgetOldest(this.#expired, EXPIRED_MAX);
    this.#close(id);
    return this.#gone(id);
  }

  #gone(id: string): MatrixError {
    return this.#expired.get(id) ?? snapshotGone();
  }

  #close(id: string): void {
    const open = this.#open.get(id);
    if (open === undefined) return;
    open.expiry?.cancel();
    Promise.allSettled(open.reads)
      .then(() => Promise.all(open.pins.map(({ snapshot }) => snapshot.close())))
      .catch(this.#options.failed);
    this.#open.delete(id);
    const { user, memtable } = open;
    this.#snapshots.release(user, 1);
    if (this.#retained(memtable.number) === undefined) this.#memtables.release(memtable.user, 1);
    this.#publish();
  }

  #publish(): void {
    this.#options.observer.metrics.gauge('matrixkv_read_snapshots', this.#open.size);
  }
}

function snapshotGone(): MatrixError {
  const text =
    'The snapshot was closed or not renewed in time, or one of its nodes restarted or ran out of space: open a new one';
  return new MatrixError('SNAPSHOT_GONE', text);
}
