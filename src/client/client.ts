// A client: what `connect` gives. All calls are linearizable, whichever node they reach. Writes are
// applied exactly once, however often they had to be repeated on the way. Every failure is a
// MatrixError with a code, advice on retrying, and an honest word about the outcome.

import type { KeyRange } from '../kernel/bytes.ts';
import { MatrixError } from '../kernel/errors.ts';
import type {
  BatchResult,
  CountResult,
  Precondition,
  ScanRequest,
  WriteResult,
} from '../kernel/kv-types.ts';
import { promised } from '../kernel/promised.ts';
import { SharedTimers } from '../retry/shared-timers.ts';
import { Calls } from './calls.ts';
import {
  type Bytes,
  type CallOptions,
  type DeletedRange,
  type Item,
  type Range,
  toBytes,
  toDeletedRange,
  toKeyRange,
  toKeyWrite,
  toNumber,
  type Write,
} from './item.ts';
import { CLIENT_LIMITS, type ClientLimits } from './limits.ts';
import { deletePages, settleAll, settleWrites } from './many-calls.ts';
import { refuseMisnamedCondition } from './misnamed-fields.ts';
import { Nodes } from './nodes.ts';
import type { ClientPorts } from './ports.ts';
import {
  batchQuestion,
  countQuestion,
  getQuestion,
  placesQuestion,
  scanQuestion,
  writeQuestion,
} from './requests.ts';
import { type ItemScan, ItemStream, scanInParallel, scanPages } from './scan.ts';

export interface ClientOptions {
  /**
   * Addresses of nodes, `host:port` or `http://host:port`, as users know them (port 8080 by
   * default). One is enough while it is up; others are learnt of only as far as they lead what is
   * asked for.
   */
  readonly endpoints: readonly string[];
  /** What a call gets that names no time of its own. */
  readonly timeoutMs?: number;
  /**
   * False: only `endpoints` are asked, and not the other nodes that they name. For addresses that
   * lead through a tunnel or a proxy, and for a single call.
   */
  readonly discover?: boolean;
  /**
   * False: while no node can be reached at all, calls fail at once with UNAVAILABLE. Otherwise they
   * wait for one until their time is over.
   */
  readonly waitForReady?: boolean;
}

export interface WriteOptions extends CallOptions {
  /** Write only if the key is absent, present, or at exactly this version. */
  readonly onlyIf?: Precondition;
}

export interface ScanOptions extends CallOptions {
  /** At most so many items. */
  readonly limit?: number;
  /** From the last key to the first. */
  readonly reverse?: boolean;
  /** Leave the values out. */
  readonly keysOnly?: boolean;
}

export interface ParallelScanOptions extends CallOptions {
  readonly keysOnly?: boolean;
  /** How many parts of the range are read at one time; 4 when left out. */
  readonly parts?: number;
}

const PARTS_DEFAULT = 4;

/**
 * One connection to a cluster, for a whole program. Begin as many calls at once as you like: they
 * travel together. Failures are `MatrixError`s.
 */
export class Client implements AsyncDisposable {
  readonly #calls: Calls;
  readonly #pageItems: number;

  /** @internal With ports of its own: `connect` is what programs use. */
  constructor(ports: ClientPorts, options: ClientOptions, given: Partial<ClientLimits> = {}) {
    const { clock, random, dial } = ports;
    const { endpoints, timeoutMs = CLIENT_LIMITS.timeoutMs } = options;
    const { discover = true, waitForReady = true } = options;
    if (endpoints.length === 0) {
      throw new MatrixError('INVALID_ARGUMENT', 'No endpoints, at least one host:port is needed');
    }
    const known = discover ? {} : { nodes: endpoints.length, places: 0 };
    const limits = { ...CLIENT_LIMITS, timeoutMs, ...given, ...known };
    const nodes = new Nodes({ endpoints, clock, dial, limits });
    const timers = new SharedTimers(clock);
    this.#calls = new Calls({ clock, timers, random, limits, nodes, waitForReady });
    this.#pageItems = limits.scanPage;
  }

  /** Resolves once a node has answered. */
  async ready(options: CallOptions = {}): Promise<void> {
    await this.#calls.ask(placesQuestion(toKeyRange({}), 1), options);
  }

  /** The newest value, or undefined when the key is absent. */
  get(key: Bytes, options: CallOptions = {}): Promise<Item | undefined> {
    return promised(() => this.#calls.ask(getQuestion(toBytes(key)), options));
  }

  /**
   * Sets the value of a key. Only when `onlyIf` does not hold, nothing is written: `applied` tells.
   */
  put(key: Bytes, value: Bytes, options: WriteOptions = {}): Promise<WriteResult> {
    return promised(() => this.#write({ type: 'put', key, value }, options));
  }

  /** Removing an absent key succeeds: `existed` tells. */
  delete(key: Bytes, options: WriteOptions = {}): Promise<WriteResult> {
    return promised(() => this.#write({ type: 'delete', key }, options));
  }

  /** Writes only if the key still has this version; 0 stands for absent. `applied` tells. */
  compareAndSet(
    key: Bytes,
    change: { readonly version: number; readonly value: Bytes },
    options: CallOptions = {},
  ): Promise<WriteResult> {
    const { version, value } = change;
    const onlyIf: Precondition = version === 0 ? { type: 'absent' } : { type: 'version', version };
    return this.put(key, value, { ...options, onlyIf });
  }

  /**
   * All of the writes happen at once, or none: `applied` tells, and what each key had before. At
   * most 1,024 writes, each of another key. Keys that lie in different shards are refused with
   * INVALID_ARGUMENT.
   */
  async batch(writes: readonly Write[], options: CallOptions = {}): Promise<BatchResult> {
    return await this.#calls.ask(batchQuestion(Array.from(writes, toKeyWrite)), options, true);
  }

  /**
   * Items in the order of their keys, fetched page by page as they are wanted. Each page is
   * linearizable, all of them together are not one snapshot. The time of `options` is that of each
   * page.
   */
  scan(options: Range & ScanOptions = {}): AsyncIterableIterator<Item> {
    const { limit = Number.POSITIVE_INFINITY, reverse = false, keysOnly = false } = options;
    const itemsMax = Math.floor(toNumber('limit', limit));
    const scan = { ...toKeyRange(options), limit: itemsMax, reverse, keysOnly };
    return new ItemStream(this.#scanOf(scan, options));
  }

  /**
   * Hands all items of a range to `visit`, page by page and in no order: shards are read side by
   * side. Slow visits slow the reading down.
   */
  async parallelScan(
    options: Range & ParallelScanOptions,
    visit: (items: readonly Item[]) => void | Promise<void>,
  ): Promise<void> {
    const range = toKeyRange(options);
    const { keysOnly = false, parts = PARTS_DEFAULT } = options;
    const endless = { limit: Number.POSITIVE_INFINITY, reverse: false, keysOnly };
    await scanInParallel({
      range,
      parts: toNumber('parts', parts),
      places: await this.#calls.ask(placesQuestion(range, 0), options),
      pages: (part) => scanPages(this.#scanOf({ ...part, ...endless }, options)),
      visit,
    });
  }

  /**
   * How many keys there are, without fetching them. A large range is counted in parts, each of
   * which is linearizable, and has the time of `options` for itself.
   */
  async count(options: Range & CallOptions = {}): Promise<number> {
    let keys = 0;
    let rest: KeyRange | undefined = toKeyRange(options);
    while (rest !== undefined) {
      const { count, next }: CountResult = await this.#calls.ask(countQuestion(rest), options);
      keys += count;
      rest = next && { ...rest, start: next };
    }
    return keys;
  }

  /**
   * Deletes every key that the range has now, page by page, and tells how many there were. What is
   * written meanwhile may be deleted or stay. When it fails, some are deleted: call it again. Every
   * key there is wants to be named by `{ all: true }`. The time of `options` is that of each page.
   */
  async deleteRange(options: DeletedRange & CallOptions): Promise<number> {
    const range = toDeletedRange(options);
    const keys = { limit: Number.POSITIVE_INFINITY, reverse: false, keysOnly: true };
    return await deletePages({
      pages: scanPages(this.#scanOf({ ...range, ...keys }, options)),
      deleteTogether: (writes) => this.#calls.ask(batchQuestion(writes), options, true),
    });
  }

  /**
   * The items of these keys, in their order, undefined where a key is absent. Each is the newest.
   */
  getMany(
    keys: readonly Bytes[],
    options: CallOptions = {},
  ): Promise<readonly (Item | undefined)[]> {
    return settleAll(keys.map((key) => this.get(key, options)));
  }

  /** Writes each pair by itself: when it fails, some may be written. */
  putMany(
    pairs: readonly (readonly [key: Bytes, value: Bytes])[],
    options: CallOptions = {},
  ): Promise<readonly WriteResult[]> {
    return settleWrites(pairs.map(([key, value]) => this.put(key, value, options)));
  }

  /** Deletes each key by itself: when it fails, some may be deleted. */
  deleteMany(keys: readonly Bytes[], options: CallOptions = {}): Promise<readonly WriteResult[]> {
    return settleWrites(keys.map((key) => this.delete(key, options)));
  }

  /** Takes no further calls, waits for those on their way, and ends the connections. Idempotent. */
  close(): Promise<void> {
    return this.#calls.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  #scanOf(scan: ScanRequest, options: CallOptions): ItemScan {
    return {
      scan,
      pageItems: this.#pageItems,
      fetch: (page) => this.#calls.ask(scanQuestion(page), options),
    };
  }

  #write(write: Write, options: WriteOptions): Promise<WriteResult> {
    refuseMisnamedCondition(options);
    const { onlyIf } = options;
    return this.#calls.ask(writeQuestion(toKeyWrite({ ...write, onlyIf })), options, true);
  }
}
