// The client that `connect` returns. Every call is linearizable, whichever node it reaches. A write
// is applied at most once, however often the client retries it. Every failure is a MatrixError with
// a code, retry advice and the outcome of the write.

import type {
  BatchResult,
  CountResult,
  IncrementResult,
  Precondition,
  ScanRequest,
  ScanResult,
  WriteResult,
} from '../lib/api/kv/kv-types.ts';
import { RangeDeletion } from '../lib/api/kv/range-deletion.ts';
import type { KeyRange } from '../lib/kernel/bytes.ts';
import { hasCode, invalid } from '../lib/kernel/errors.ts';
import { promised } from '../lib/kernel/promised.ts';
import { Semaphore } from '../lib/kernel/semaphore.ts';
import { SharedTimers } from '../lib/retry/shared-timers.ts';
import { Calls } from './calls.ts';
import { toCredentialLoader } from './credential-options.ts';
import { CredentialCache } from './credentials.ts';
import { Cursor } from './cursor/cursor.ts';
import { CursorPool } from './cursor/cursor-pool.ts';
import { type Election, electionOf } from './election.ts';
import {
  type LeaseDetails,
  type LeaseStatus,
  type ListLeasesOptions,
  type LockStatus,
  listLeases,
  showLeaseRequest,
  showLockRequest,
} from './inspection.ts';
import {
  type Bytes,
  type CallOptions,
  type Check,
  type DeletedRange,
  type Increment,
  type IncrementFields,
  type Item,
  type LifetimeOptions,
  type Range,
  type ScanFields,
  type TouchOptions,
  toBatchEntry,
  toBytes,
  toDeletedRange,
  toFlag,
  toIncrement,
  toKeyRange,
  toKeyWrite,
  toNumber,
  toScanRequest,
  toTouch,
  type Write,
} from './item.ts';
import { type GrantOptions, type Lease, Leases, type Renewal } from './lease.ts';
import { CLIENT_LIMITS, type ClientLimits } from './limits.ts';
import { Locks } from './lock/locks.ts';
import type { Lock, LockOptions } from './lock.ts';
import { settleAll, settleWrites } from './many-calls.ts';
import { getAtOnce } from './many-keys.ts';
import { rejectMisplacedWatchOptions } from './misnamed-fields.ts';
import { Nodes } from './nodes.ts';
import type { ClientPorts } from './ports.ts';
import {
  batchRequest,
  countRequest,
  deleteRangeRequest,
  getRequest,
  IDENTIFY_REQUEST,
  incrementRequest,
  placesRequest,
  scanRequest,
  touchRequest,
  writeRequest,
} from './requests.ts';
import { type ItemScan, ItemStream, scanInParallel, scanPages } from './scan.ts';
import { SharedPolls } from './shared-polls.ts';
import { OpenReadSnapshot, rejectSnapshot, type Snapshot, snapshotPages } from './snapshot.ts';
import { runTransaction, type Transaction, type TransactionPorts } from './transaction.ts';
import { Watch, type WatchedRange, type WatchOptions, type WatchPorts } from './watch.ts';
import { wholePage } from './whole-page.ts';
import {
  checkFields,
  checkOptions,
  checkRangeSurplus,
  checkSurplus,
  WRITE_CALLS,
} from './write-options.ts';

export interface ClientOptions {
  /**
   * The client addresses of one or more nodes, as `host:port`, `http://host:port` or
   * `https://host:port`. Nodes listen on port 8080 by default. One reachable node is enough to
   * connect, but list several for failover: the client discovers other nodes only when they lead
   * shards that it uses.
   */
  readonly endpoints: readonly string[];
  /** The default timeout of a call in milliseconds, including retries. Default: 10,000. */
  readonly timeoutMs?: number;
  /**
   * Whether the client also connects to nodes that it discovers. Set it to false to use only
   * `endpoints`, for example behind a tunnel or proxy, or for a single call. Default: true.
   */
  readonly discover?: boolean;
  /**
   * Whether calls wait until their timeout while no node is reachable. If false, they fail
   * immediately with UNAVAILABLE. Default: true.
   */
  readonly waitForReady?: boolean;
  /**
   * Encrypts all connections, and verifies each node's certificate and host name. The client never
   * falls back to plain text. Default: true if an endpoint starts with `https://`.
   */
  readonly tls?: boolean | TlsOptions | undefined;
  /**
   * An API token, or the token of a Kubernetes service account. It requires TLS, and takes
   * precedence over a client certificate. A function is called every minute and when a node rejects
   * the token, so it can supply a replacement: `() => readFile(path)`.
   */
  readonly token?: Reloadable | undefined;
}

/** A value, or a function that returns its current version. */
export type Reloadable = Bytes | (() => Bytes | Promise<Bytes>);

export interface TlsOptions {
  /**
   * The authorities to trust: the content of `ca.crt`, in PEM. A function is called for each new
   * connection, so it can supply a replaced authority. Default: the authorities that Node trusts.
   */
  readonly ca?: Reloadable | undefined;
  /**
   * A client certificate and its private key: the contents of `tls.crt` and `tls.key`, in PEM.
   * Functions are called as for `token`.
   */
  readonly cert?: Reloadable | undefined;
  readonly key?: Reloadable | undefined;
}

export interface WriteOptions extends CallOptions {
  /** Write only if the key is absent, present, or at exactly this version. */
  readonly onlyIf?: Precondition;
}

export interface PutOptions extends WriteOptions, LifetimeOptions {}

export interface IncrementOptions extends CallOptions, IncrementFields {}

export interface ScanOptions extends CallOptions, ScanFields {
  /** Show all pages at one point in time. The scan can then fail with SNAPSHOT_GONE. */
  readonly snapshot?: boolean;
}

export interface GetManyOptions extends CallOptions {
  /** With false, each key is read at its own point in time. Default: true. */
  readonly atomic?: boolean;
}

export interface ParallelScanOptions extends CallOptions {
  readonly keysOnly?: boolean;
  /** The number of shards to read concurrently. Default: 4. */
  readonly parts?: number;
}

const PARTS_DEFAULT = 4;

/**
 * A connection to a cluster. Create one with `connect` and share it across your application. You
 * can start any number of calls concurrently; the client multiplexes them. A failed call rejects
 * with a `MatrixError`.
 */
export class Client implements AsyncDisposable {
  readonly #calls: Calls;
  readonly #forReads: TransactionPorts;
  readonly #forWatches: WatchPorts;
  readonly #locks: Locks;
  readonly #leases: Leases;
  readonly #cursors: CursorPool;

  /** @internal Takes injected dependencies. Applications call `connect`. */
  constructor(ports: ClientPorts, options: ClientOptions, given: Partial<ClientLimits> = {}) {
    const { clock, random, dial } = ports;
    const { endpoints, timeoutMs = CLIENT_LIMITS.timeoutMs } = options;
    const { discover = true, waitForReady = true } = options;
    if (endpoints.length === 0) {
      throw invalid('No endpoints: specify at least one host:port');
    }
    const known = discover ? {} : { nodes: endpoints.length, places: 0 };
    const limits = { ...CLIENT_LIMITS, timeoutMs, ...given, ...known };
    const load = toCredentialLoader(options);
    const credentials = load && new CredentialCache({ load, clock, limits });
    const nodes = new Nodes({ endpoints, clock, dial, limits, credentials });
    const timers = new SharedTimers(clock);
    this.#calls = new Calls({ clock, timers, random, limits, nodes, credentials, waitForReady });
    this.#forReads = {
      clock,
      random,
      calls: this.#calls,
      timeoutMs: limits.timeoutMs,
      pageItems: limits.scanPage,
    };
    const startTask = this.#calls.startTask.bind(this.#calls);
    const send = this.#calls.send.bind(this.#calls);
    const starts = new Semaphore({ clock, callsMax: limits.watchesStarting });
    this.#forWatches = { clock, limits, startTask, starts, polls: new SharedPolls() };
    this.#locks = new Locks({ clock, limits, startTask, send, kv: this });
    this.#leases = new Leases({ clock, limits, startTask, send });
    this.#cursors = new CursorPool(clock);
  }

  /** Resolves when a node has responded. */
  async ready(options: CallOptions = {}): Promise<void> {
    try {
      await this.#calls.send(placesRequest(toKeyRange({}), 1), options);
    } catch (error) {
      // The node has accepted the credentials of a user who may not read all keys.
      if (!hasCode(error, 'PERMISSION_DENIED')) throw error;
    }
  }

  /** Returns the current value of a key, or undefined if the key does not exist. */
  get(key: Bytes, options: CallOptions = {}): Promise<Item | undefined> {
    return promised(() => {
      rejectSnapshot('get', options);
      return this.#calls.send(getRequest(toBytes(key)), options);
    });
  }

  /**
   * Sets the value of a key. If the `onlyIf` condition fails, nothing is written and the result has
   * `applied: false`. A put under a lease that has ended rejects with NOT_FOUND.
   */
  put(
    key: Bytes,
    value: Bytes,
    options: PutOptions = {},
    ...surplus: never[]
  ): Promise<WriteResult> {
    return promised(() => {
      checkOptions(WRITE_CALLS.put, [options, ...surplus]);
      return this.#put({ key, value }, options);
    });
  }

  /** Deletes a key. Deleting a key that does not exist succeeds with `existed: false`. */
  delete(key: Bytes, options: WriteOptions = {}, ...surplus: never[]): Promise<WriteResult> {
    return promised(() => {
      checkOptions(WRITE_CALLS.delete, [options, ...surplus]);
      return this.#write({ type: 'delete', key }, options);
    });
  }

  /**
   * Sets the value only if the key still has the given version. Version 0 means that the key must
   * not exist. If the version differs, the result has `applied: false`.
   */
  compareAndSet(
    key: Bytes,
    change: { readonly version: number; readonly value: Bytes },
    options: CallOptions & LifetimeOptions = {},
    ...surplus: never[]
  ): Promise<WriteResult> {
    return promised(() => {
      checkOptions(WRITE_CALLS.compareAndSet, [options, ...surplus]);
      const { version, value } = change;
      // `{ ...item, value }` carries the item's remaining `ttlMs`, which is not meant as an option.
      checkFields('key' in change ? { ...change, ttlMs: undefined } : change, WRITE_CALLS.change);
      const onlyIf: Precondition =
        version === 0 ? { type: 'absent' } : { type: 'version', version };
      return this.#put({ key, value }, { ...options, onlyIf });
    });
  }

  /**
   * Adds to a counter atomically. A counter is a signed 64-bit integer in decimal, and an absent
   * key counts as 0. Another value or an overflow changes nothing, and fails with INVALID_ARGUMENT.
   */
  async increment(
    key: Bytes,
    options: IncrementOptions = {},
    ...surplus: never[]
  ): Promise<IncrementResult> {
    checkOptions(WRITE_CALLS.increment, [options, ...surplus]);
    return await this.#calls.send(incrementRequest(toIncrement(key, options)), options, true);
  }

  /**
   * Sets or removes the TTL of a key. Like every write, it gives the key a new version. If the key
   * does not exist, the result has `applied: false`.
   */
  async touch(key: Bytes, options: TouchOptions, ...surplus: never[]): Promise<WriteResult> {
    checkOptions(WRITE_CALLS.touch, [options, ...surplus]);
    return await this.#calls.send(touchRequest(toTouch(key, options)), options, true);
  }

  /**
   * Applies up to 16,384 writes and checks on distinct keys atomically. If any condition fails,
   * nothing is written and the result has `applied: false`. The result also reports the previous
   * state of each key.
   */
  async batch(
    writes: readonly (Write | Check | Increment)[],
    options: CallOptions = {},
    ...surplus: never[]
  ): Promise<BatchResult> {
    checkOptions(WRITE_CALLS.batch, [options, ...surplus]);
    return await this.#calls.send(batchRequest(Array.from(writes, toBatchEntry)), options, true);
  }

  /**
   * Calls `work`, and then applies its writes atomically if nothing that it read has changed.
   * Otherwise it calls `work` again, so `work` must have no other side effects. Resolves with the
   * value of the call that committed. `timeoutMs` applies to all attempts together.
   */
  async transaction<Value>(
    work: (tx: Transaction) => Value | Promise<Value>,
    options: CallOptions = {},
  ): Promise<Value> {
    checkOptions(WRITE_CALLS.transaction, [options]);
    return await runTransaction(this.#forReads, work, options);
  }

  /**
   * Iterates over a range in key order, fetching pages on demand. Each page shows one point in
   * time, and with `snapshot` all show the same. `timeoutMs` applies to each page.
   */
  scan(options: Range & ScanOptions = {}): AsyncIterableIterator<Item> {
    const scan = toScanRequest(options);
    return new ItemStream(
      toFlag('snapshot', options.snapshot)
        ? snapshotPages(this.#forReads, scan, options)
        : scanPages(this.#scanOf(scan, options)),
    );
  }

  /** Preserves the current state of a range until the snapshot is closed. */
  async snapshot(options: Range & CallOptions = {}): Promise<Snapshot> {
    return await OpenReadSnapshot.open(this.#forReads, toKeyRange(options), options);
  }

  /**
   * Reads several shards concurrently and calls `visit` with each page of the range, in no
   * particular order. A slow `visit` applies backpressure to the scan.
   */
  async parallelScan(
    options: Range & ParallelScanOptions,
    visit: (items: readonly Item[]) => void | Promise<void>,
  ): Promise<void> {
    rejectSnapshot('parallelScan', options);
    const range = toKeyRange(options);
    const { keysOnly = false, parts = PARTS_DEFAULT } = options;
    const endless = { limit: Number.POSITIVE_INFINITY, reverse: false, keysOnly };
    await scanInParallel({
      range,
      parts: toNumber('parts', parts),
      places: await this.#calls.send(placesRequest(range, 0), options),
      pages: (part) => scanPages(this.#scanOf({ ...part, ...endless }, options, true)),
      visit,
    });
  }

  /**
   * Counts the keys in a range without fetching them. A large range is counted in parts. They are
   * not one snapshot, and `timeoutMs` applies to each part.
   */
  async count(options: Range & CallOptions = {}): Promise<number> {
    rejectSnapshot('count', options);
    let keys = 0;
    let rest: KeyRange | undefined = toKeyRange(options);
    while (rest !== undefined) {
      const { count, next }: CountResult = await this.#calls.send(countRequest(rest), options);
      keys += count;
      rest = next && { ...rest, start: next };
    }
    return keys;
  }

  /**
   * Deletes the keys in a range and returns how many were deleted. To delete every key, pass `{
   * all: true }`. Unlike a scan, it rejects a `limit`.
   *
   * The call works page by page and is not atomic: keys that are written concurrently may or may
   * not be deleted. If it fails, some keys may already be deleted; call it again. `timeoutMs`
   * applies to each page.
   */
  async deleteRange(options: DeletedRange & CallOptions, ...surplus: never[]): Promise<number> {
    checkRangeSurplus(surplus);
    const deletion = new RangeDeletion(toDeletedRange(options), {
      deleteRange: (range) => this.#calls.send(deleteRangeRequest(range), options, true),
      scan: (request) => this.#calls.send(scanRequest(request), options),
      batch: (writes) => this.#calls.send(batchRequest(writes), options, true),
    });
    await deletion.run();
    return deletion.count;
  }

  /**
   * Reads any number of keys at one point in time. Returns the items in the order of `keys`, with
   * undefined for a key that does not exist.
   */
  async getMany(
    keys: readonly Bytes[],
    options: GetManyOptions = {},
  ): Promise<readonly (Item | undefined)[]> {
    if (!Array.isArray(keys)) throw invalid('getMany takes an array of keys');
    rejectSnapshot('getMany', options);
    if (toFlag('atomic', options.atomic) === false || keys.length < 2)
      return await settleAll(keys.map((key) => this.get(key, options)));
    return await getAtOnce(this.#forReads, keys.map(toBytes), options);
  }

  /** Writes several keys independently. If the call fails, some of them may have been written. */
  async putMany(
    pairs: readonly (readonly [key: Bytes, value: Bytes])[],
    options: CallOptions & LifetimeOptions = {},
    ...surplus: never[]
  ): Promise<readonly WriteResult[]> {
    checkOptions(WRITE_CALLS.put, [options, ...surplus]);
    for (const [, , ...rest] of pairs) {
      for (const element of rest) checkSurplus(element, WRITE_CALLS.put);
    }
    return await settleWrites(
      pairs.map(([key, value]) => promised(() => this.#put({ key, value }, options))),
    );
  }

  /** Deletes several keys independently. If the call fails, some of them may have been deleted. */
  async deleteMany(
    keys: readonly Bytes[],
    options: CallOptions = {},
    ...surplus: never[]
  ): Promise<readonly WriteResult[]> {
    checkOptions(WRITE_CALLS.delete, [options, ...surplus]);
    return await settleWrites(
      keys.map((key) => promised(() => this.#write({ type: 'delete', key }, options))),
    );
  }

  /**
   * Reports the changes of a key, a prefix or a range: `for await (const event of kv.watch(...))`.
   * It covers every write that starts after `watch.ready` has resolved.
   */
  watch(options: WatchedRange & WatchOptions = {}, misplaced?: never): Watch {
    rejectMisplacedWatchOptions(misplaced);
    return new Watch(this.#forWatches, options);
  }

  /**
   * Creates a lease, and by default keeps it alive. The name selects its shard and the permission
   * that it needs, like a key. Any number of leases may have the same name.
   */
  grant(name: Bytes, options: GrantOptions): Promise<Lease> {
    return this.#leases.grant(name, options);
  }

  /** Starts the TTL of a lease again. Rejects with NOT_FOUND if the lease has ended. */
  async renew(
    lease: Lease | string,
    options: CallOptions = {},
    ...surplus: never[]
  ): Promise<Renewal> {
    checkOptions(WRITE_CALLS.renew, [options, ...surplus]);
    return await this.#leases.renew(lease, options);
  }

  /**
   * Takes over the renewals of a lease that was granted elsewhere, starting with one now. Rejects
   * with NOT_FOUND if the lease has ended.
   */
  keepAlive(lease: Lease | string, options: CallOptions = {}): Promise<Lease> {
    return this.#leases.keepAlive(lease, options);
  }

  /** Ends a lease, and resolves when its keys are deleted. Succeeds if it has already ended. */
  revoke(lease: Lease | string, options: CallOptions = {}): Promise<void> {
    return this.#leases.revoke(lease, options);
  }

  /**
   * Iterates over the live leases in the order of their names. It needs the permission to write
   * every key, because it reveals their ids. `timeoutMs` applies to each page.
   */
  listLeases(options: ListLeasesOptions = {}): AsyncIterableIterator<LeaseStatus> {
    return listLeases(this.#calls.send.bind(this.#calls), options);
  }

  /** Returns a lease's remaining time and keys. Rejects with NOT_FOUND if the lease has ended. */
  async showLease(lease: Lease | string, options: CallOptions = {}): Promise<LeaseDetails> {
    return await this.#calls.send(showLeaseRequest(lease), options);
  }

  /**
   * Waits until the key is absent, and creates it under a lease that the client keeps alive.
   * Waiters acquire the lock in the order of their arrival.
   */
  async lock(key: Bytes, options: LockOptions = {}): Promise<Lock> {
    if (typeof options !== 'object') {
      const text =
        'A lock takes options, and no callback: await the lock, and release it afterwards';
      throw invalid(text);
    }
    checkOptions(WRITE_CALLS.lock, [options]);
    return await this.#locks.acquire(key, options);
  }

  /** Returns the holder and the waiters of a lock or an election. */
  async showLock(key: Bytes, options: CallOptions = {}): Promise<LockStatus> {
    return await this.#calls.send(showLockRequest(toBytes(key)), options);
  }

  /** The election that uses this key as its lock. */
  election(key: Bytes): Election {
    return electionOf(this, toBytes(key));
  }

  /** @internal Reads a range at one point in time, for an iterator that may never be closed. */
  cursor(scan: ScanRequest): Cursor {
    return new Cursor(scan, {
      pool: this.#cursors,
      pageItems: this.#forReads.pageItems,
      readCurrent: (page) => wholePage(this.#forReads, page, {}),
      openSnapshot: ({ start, end }) => OpenReadSnapshot.open(this.#forReads, { start, end }, {}),
    });
  }

  /** @internal Differs between any two clusters, even if they have the same cluster id. */
  async instanceId(options: CallOptions = {}): Promise<string> {
    return await this.#calls.send(IDENTIFY_REQUEST, options);
  }

  /** @internal The first keys of the shards that the user may access, in order. May be stale. */
  async shardStarts(options: CallOptions = {}): Promise<readonly Uint8Array[]> {
    const places = await this.#calls.send(placesRequest(toKeyRange({}), 0), options);
    return places.map(({ start }) => start);
  }

  /**
   * Rejects new calls, ends watches and renewals, waits for calls in flight, and closes the
   * connections. Leases and locks remain until their TTL has passed. Idempotent.
   */
  close(): Promise<void> {
    this.#locks.close();
    this.#cursors.close();
    return this.#calls.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  #scanOf(scan: ScanRequest, options: CallOptions, isParallel = false): ItemScan {
    let needsWholePage = !isParallel;
    const fetch = (page: ScanRequest): Promise<ScanResult> => {
      if (!needsWholePage) return this.#calls.send(scanRequest(page), options);
      needsWholePage = false;
      return wholePage(this.#forReads, page, options);
    };
    return { scan, pageItems: this.#forReads.pageItems, fetch };
  }

  #put({ key, value }: { key: Bytes; value: Bytes }, options: PutOptions): Promise<WriteResult> {
    const { ttlMs, lease, keepTtl } = options;
    return this.#write({ type: 'put', key, value, ttlMs, lease, keepTtl }, options);
  }

  #write(write: Write, options: WriteOptions): Promise<WriteResult> {
    const { onlyIf } = options;
    return this.#calls.send(writeRequest(toKeyWrite({ ...write, onlyIf })), options, true);
  }
}
