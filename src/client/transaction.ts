// Optimistic transactions. The client notes what the function reads, buffers its writes, and
// commits both as one batch. After a conflict it reads everything again at one point in time, and
// runs the function on that view. From the third attempt on, the view holds its keys (ADR 0066).

import type { BatchEntry, KeyWrite, ScanRequest } from '../lib/api/kv/kv-types.ts';
import {
  type Commit,
  READ_KEYS_MAX,
  type ReadRequest,
  type ReadResult,
  readTooLarge,
} from '../lib/api/kv/reads.ts';
import { compareBytes, EMPTY, rangeContains, toMapKey } from '../lib/kernel/bytes.ts';
import { type Clock, sleep, type Timer } from '../lib/kernel/clock.ts';
import { hasCode, invalid, MatrixError } from '../lib/kernel/errors.ts';
import { unlessAborted } from '../lib/kernel/promised.ts';
import type { Random } from '../lib/kernel/random.ts';
import { nextBackoffMs } from '../lib/retry/backoff.ts';
import {
  type Bytes,
  type CallOptions,
  Item,
  type LifetimeOptions,
  type Range,
  type ScanFields,
  toBytes,
  toLifetime,
  toScanRequest,
  toValueBytes,
} from './item.ts';
import { deadlineAfter } from './limits.ts';
import { ReadSet, type View } from './read-set.ts';
import { readRequest } from './reads.ts';
import { commitRequest, getRequest } from './requests.ts';
import type { ReadSnapshotPorts } from './snapshot.ts';
import { abortedBy } from './task.ts';
import { checkOptions, WRITE_CALLS } from './write-options.ts';

/** The reads and writes of one attempt of `Client.transaction`. It can name up to 16,384 keys. */
export interface Transaction {
  /**
   * Returns the value of a key, or undefined if the key does not exist. A repeated read gives the
   * same item. After a write of the key, it gives the written value with version 0.
   */
  get(key: Bytes): Promise<Item | undefined>;
  /**
   * Iterates over a range, including the writes that the transaction made before this call. The
   * transaction conflicts with any change in the part that it has iterated over, also a new key.
   */
  scan(options?: Range & ScanFields): AsyncIterableIterator<Item>;
  /** Sets the value of a key when the transaction commits. */
  put(key: Bytes, value: Bytes, options?: LifetimeOptions): void;
  /** Deletes a key when the transaction commits. */
  delete(key: Bytes): void;
}

/** @internal */
export interface TransactionPorts extends ReadSnapshotPorts {
  readonly random: Random;
  /** The default timeout. */
  readonly timeoutMs: number;
}

const BACKOFF = { firstMs: 4, maxMs: 500 };

/** @internal */
export async function runTransaction<Value>(
  ports: TransactionPorts,
  work: (tx: Transaction) => Value | Promise<Value>,
  { timeoutMs = ports.timeoutMs, signal }: CallOptions,
): Promise<Value> {
  const { clock, random } = ports;
  if (typeof work !== 'function')
    throw invalid('A transaction takes a function: async (tx) => ...');
  const deadline = deadlineAfter(clock, timeoutMs);
  const cluster = new TransactionCalls(ports, () => ({
    timeoutMs: deadline - clock.now(),
    ...(signal && { signal }),
  }));
  let view: View | undefined;
  for (let round = 0; ; round += 1) {
    const attempt = new Attempt(cluster, view);
    const outcome = await attempt.run((tx) => inTime(() => work(tx), { clock, deadline, signal }));
    if (outcome !== undefined) return outcome.value;
    view = attempt.newerView;
    if (view !== undefined && round === 0) continue;
    const delayMs = nextBackoffMs(random, { ...BACKOFF, round });
    if (clock.now() + delayMs >= deadline) {
      const text = `Other writes changed the keys of the transaction in each of its ${round + 1} attempts`;
      throw new MatrixError('TIMEOUT', text, { outcome: 'not-applied' });
    }
    await sleep(clock, delayMs, signal);
    if (round > 0) view = (await cluster.hold(attempt.reads.request())) ?? view;
  }
}

/** Stops waiting for the application's function at the deadline, or when the signal is aborted. */
function inTime<Value>(
  work: () => Value | Promise<Value>,
  { clock, deadline, signal }: { clock: Clock; deadline: number; signal: AbortSignal | undefined },
): Promise<Value> {
  const outcome = 'not-applied';
  if (signal?.aborted === true) return Promise.reject(abortedBy(signal, outcome));
  let timer: Timer | undefined;
  const result = new Promise<Value>((resolve, reject) => {
    timer = clock.after(Math.max(0, deadline - clock.now()), () =>
      reject(new MatrixError('TIMEOUT', 'The transaction has not finished in time', { outcome })),
    );
    // Wait a tick, so that an unawaited cached read can finish, with the writes that follow it.
    Promise.resolve(work()).then((value) => clock.soon(() => resolve(value)), reject);
  });
  const raced = signal ? unlessAborted(result, signal, () => abortedBy(signal, outcome)) : result;
  return raced.finally(() => timer?.cancel());
}

/** Sends the calls of all attempts. They share a deadline, and a start time as their priority. */
class TransactionCalls {
  readonly #ports: TransactionPorts;
  readonly #options: () => CallOptions;
  #startedAt: number | undefined;
  #mayHold = true;

  constructor(ports: TransactionPorts, options: () => CallOptions) {
    this.#ports = ports;
    this.#options = options;
  }

  readSet(view: View | undefined): ReadSet {
    const { calls, pageItems } = this.#ports;
    const get = (key: Uint8Array): Promise<Item | undefined> =>
      calls.send(getRequest(key), this.#options());
    return new ReadSet({ get, read: (request) => this.#read(request), pageItems, view });
  }

  /** Reads at one point in time; undefined if that is too large. By default, releases holds. */
  async view(request: ReadRequest): Promise<View | undefined> {
    try {
      return { request, result: await this.#read(request) };
    } catch (error) {
      if (hasCode(error, 'TOO_LARGE')) return undefined;
      throw error;
    }
  }

  async hold(request: ReadRequest): Promise<View | undefined> {
    const view = this.#mayHold ? await this.view({ ...request, keepHolds: true }) : undefined;
    this.#mayHold &&= view !== undefined;
    return view && { ...view, request };
  }

  async commit(batch: Commit): Promise<boolean> {
    const request = commitRequest({ ...batch, startedAt: this.#startedAt });
    return (await this.#ports.calls.send(request, this.#options(), true)).applied;
  }

  async #read(request: ReadRequest): Promise<ReadResult> {
    const typed = readRequest({ ...request, startedAt: this.#startedAt });
    const result = await this.#ports.calls.send(typed, this.#options());
    this.#startedAt ??= result.startedAt;
    // The user may not write one of the keys. Stop holding, or the commit would wait for the holds.
    if (request.keepHolds === true && result.startedAt === undefined) this.#mayHold = false;
    return result;
  }
}

class Attempt {
  readonly reads: ReadSet;
  /** The view that this attempt read to validate its reads, if any. The next attempt uses it. */
  newerView: View | undefined;
  readonly #cluster: TransactionCalls;
  readonly #view: View | undefined;
  /** Every key in the order of its first use, because the first selects the primary. */
  readonly #writes = new Map<string, KeyWrite | undefined>();
  #isOver = false;

  constructor(cluster: TransactionCalls, view: View | undefined) {
    this.#cluster = cluster;
    this.#view = view;
    this.reads = cluster.readSet(view);
  }

  /** Returns undefined after a conflict. */
  async run<Value>(
    work: (tx: Transaction) => Promise<Value>,
  ): Promise<{ readonly value: Value } | undefined> {
    let value: Value;
    try {
      value = await work({
        get: (key) => this.#get(key),
        scan: (options = {}) => this.#scan(toScanRequest(options), this.#written()),
        put: (key, bytes, ...rest) => this.#write(key, toValueBytes(bytes), rest),
        delete: (key, ...rest) => this.#write(key, undefined, rest),
      });
    } catch (error) {
      this.#isOver = true;
      // The function may have thrown only because its reads were inconsistent. If so, retry.
      if (await this.#validateReads().catch(() => true)) throw error;
      return undefined;
    }
    this.#isOver = true;
    return (await this.#commit()) ? { value } : undefined;
  }

  async #get(given: Bytes): Promise<Item | undefined> {
    this.#checkOpen();
    const key = toBytes(given);
    const name = toMapKey(key);
    const write = this.#writes.get(name);
    this.#writes.set(name, write);
    return write === undefined ? await this.reads.get(key) : itemOf(write);
  }

  async *#scan(scan: ScanRequest, written: readonly KeyWrite[]): AsyncGenerator<Item> {
    this.#checkOpen();
    let left = scan.limit;
    if (left < 1) return;
    const writes = written.filter(({ key }) => rangeContains(scan, key));
    // Each write may hide a stored item.
    const stored = this.reads.scan({ ...scan, limit: left + writes.length });
    for await (const item of overlay(stored, { ...scan, writes })) {
      if (item === undefined) continue;
      yield item;
      left -= 1;
      if (left < 1) return;
      this.#checkOpen();
    }
  }

  #write(
    givenKey: Bytes,
    value: Uint8Array | undefined,
    [given, ...surplus]: readonly (LifetimeOptions | undefined)[],
  ): void {
    // `keys.forEach(tx.delete)` passes an index.
    const options = typeof given === 'object' && given !== null ? given : {};
    const { ttlMs, lease, keepTtl, ...others } = options;
    const lifetime = toLifetime(options);
    // Ignoring an `onlyIf` would make the write unconditional.
    if (Object.keys(others).length > 0 || (value === undefined && lifetime !== undefined)) {
      throw invalid(
        'A write in a transaction takes no options but the ttlMs, lease or keepTtl of a put: ' +
          'read the key to make it a condition',
      );
    }
    checkOptions(value === undefined ? WRITE_CALLS.delete : WRITE_CALLS.put, [given, ...surplus]);
    this.#checkOpen();
    const key = toBytes(givenKey);
    const name = toMapKey(key);
    // After an earlier write in this transaction, the lifetime to keep is that write's.
    const earlier = keepTtl ? this.#writes.get(name) : undefined;
    if (earlier?.type === 'delete')
      throw new MatrixError(
        'NOT_FOUND',
        'A key that the transaction has deleted has no TTL to keep',
      );
    const kept = earlier ?? lifetime;
    this.#writes.set(
      name,
      value === undefined ? { type: 'delete', key } : { ...kept, type: 'put', key, value },
    );
  }

  #written(): readonly KeyWrite[] {
    return [...this.#writes.values()].filter((write) => write !== undefined);
  }

  /** Resolves with false if something has changed since it was read. */
  async #commit(): Promise<boolean> {
    // The function has not awaited a read, so the writes that follow that read would be missing.
    if (this.reads.isReading) {
      throw invalid(
        'The function of a transaction returned during a get or scan: await all its calls',
      );
    }
    if (this.#written().length === 0) return await this.#validateReads();
    const checks = new Map(this.reads.keyChecks().map((check) => [toMapKey(check.key), check]));
    const writes = [...this.#writes].flatMap(([name, write]): BatchEntry | [] => {
      const check = checks.get(name);
      return write && check
        ? { ...write, precondition: check.precondition }
        : (write ?? check ?? []);
    });
    return await this.#cluster.commit({ writes, ranges: this.reads.rangeChecks() });
  }

  /** Whether all reads show one point in time. */
  async #validateReads(): Promise<boolean> {
    const { reads } = this;
    const request = reads.request();
    if (reads.isOneRead || request.keys.length + request.ranges.length === 0) {
      // This only releases the holds, which would also time out.
      if (this.#view?.result.startedAt !== undefined)
        this.#cluster.view(this.#view.request).catch(() => {});
      return true;
    }
    this.newerView = await this.#cluster.view(request);
    if (this.newerView !== undefined) return reads.matches(this.newerView.result);
    if (request.ranges.length > 0)
      throw readTooLarge(request.keys.length > READ_KEYS_MAX ? 'keys' : 'bytes');
    return await this.#cluster.commit({ writes: reads.keyChecks(), ranges: [] });
  }

  #checkOpen(): void {
    if (this.#isOver)
      throw invalid('The transaction has ended: await its calls before its function returns');
  }
}

/** Merges the writes into the stored items, in the order of the scan. A delete gives undefined. */
async function* overlay(
  stored: AsyncIterable<Item>,
  { writes, reverse, keysOnly }: ScanRequest & { readonly writes: readonly KeyWrite[] },
): AsyncGenerator<Item | undefined> {
  const order = (a: KeyWrite, b: Pick<Item, 'key'>): number =>
    (reverse ? -1 : 1) * compareBytes(a.key, b.key);
  const rest = writes.toSorted(order).values();
  let write = rest.next().value;
  for await (const item of stored) {
    let isHidden = false;
    for (; write !== undefined && order(write, item) <= 0; write = rest.next().value) {
      isHidden = order(write, item) === 0;
      yield itemOf(write, keysOnly);
    }
    if (!isHidden) yield item;
  }
  for (; write !== undefined; write = rest.next().value) yield itemOf(write, keysOnly);
}

function itemOf(write: KeyWrite, keysOnly = false): Item | undefined {
  if (write.type === 'delete') return undefined;
  const { key, value, ttlMs, lease } = write;
  const lifetime = lease ? { isLeased: true as const } : ttlMs && { ttlMs };
  return new Item({ key, value: keysOnly ? EMPTY : value, version: 0, ...lifetime });
}
