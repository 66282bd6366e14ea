// Snapshots, which give one point in time to any number of reads. The client renews them.

import type { ScanRequest } from '../lib/api/kv/kv-types.ts';
import { SNAPSHOT_TTL_MS } from '../lib/api/kv/reads.ts';
import { isEmptyRange, type KeyRange } from '../lib/kernel/bytes.ts';
import { type Clock, sleep } from '../lib/kernel/clock.ts';
import { invalid, MatrixError } from '../lib/kernel/errors.ts';
import type { Calls } from './calls.ts';
import {
  type Bytes,
  type CallOptions,
  Item,
  type Range,
  type ScanFields,
  toBytes,
  toScanRequest,
} from './item.ts';
import { type Read, readInParts, readPage, readRequest } from './reads.ts';
import { atRange, type TypedRequest } from './requests.ts';
import { ItemStream, scanPages } from './scan.ts';
import type { Task } from './task.ts';

/**
 * A range as it was at one point in time. Its calls reject with SNAPSHOT_GONE once it is closed, or
 * one of its nodes has restarted, and with INVALID_ARGUMENT for a key outside the range.
 */
export interface Snapshot extends AsyncDisposable {
  get(key: Bytes, options?: CallOptions): Promise<Item | undefined>;
  getMany(keys: readonly Bytes[], options?: CallOptions): Promise<readonly (Item | undefined)[]>;
  /** Iterates over a range. A missing bound defaults to that of the snapshot. */
  scan(options?: Range & ScanFields & CallOptions): AsyncIterableIterator<Item>;
  /** Frees the snapshot. It never rejects, because the nodes also free one that is not renewed. */
  close(): Promise<void>;
}

/** @internal */
export interface ReadSnapshotPorts {
  readonly clock: Clock;
  readonly calls: Calls;
  readonly pageItems: number;
}

const RENEW_MS = SNAPSHOT_TTL_MS / 4;
const CLOSE_MS = 2000;

/** @internal */
export class OpenReadSnapshot implements Snapshot {
  readonly #ports: ReadSnapshotPorts;
  readonly #range: KeyRange;
  readonly #token: string;
  readonly #task: Task;
  #closing: Promise<void> | undefined;

  static async open(
    ports: ReadSnapshotPorts,
    range: KeyRange,
    options: CallOptions,
  ): Promise<OpenReadSnapshot> {
    const request: TypedRequest<string> = {
      case: 'openSnapshot',
      value: range,
      ...atRange(range),
      read: ({ snapshot }) => snapshot,
    };
    const snapshot = new OpenReadSnapshot(ports, range, await ports.calls.send(request, options));
    void snapshot.#keepAlive();
    return snapshot;
  }

  private constructor(ports: ReadSnapshotPorts, range: KeyRange, token: string) {
    this.#ports = ports;
    this.#range = range;
    this.#token = token;
    this.#task = ports.calls.startTask();
  }

  async get(key: Bytes, options: CallOptions = {}): Promise<Item | undefined> {
    return (await this.getMany([key], options))[0];
  }

  async getMany(
    given: readonly Bytes[],
    options: CallOptions = {},
  ): Promise<readonly (Item | undefined)[]> {
    return await readInParts(this.reader(options), given.map(toBytes), this.#ports.pageItems);
  }

  scan(options: Range & ScanFields & CallOptions = {}): AsyncIterableIterator<Item> {
    const scan = toScanRequest(options);
    const start = scan.start.length === 0 ? this.#range.start : scan.start;
    const end = scan.end.length === 0 ? this.#range.end : scan.end;
    return new ItemStream(this.pages({ ...scan, start, end }, options));
  }

  pages(scan: ScanRequest, options: CallOptions): AsyncIterable<readonly Item[]> {
    const read = this.reader(options);
    return scanPages({
      scan,
      pageItems: this.#ports.pageItems,
      fetch: (page) => readPage(read, page),
    });
  }

  reader(options: CallOptions): Read {
    return (request) => {
      if (this.#task.reason !== undefined) throw this.#task.reason;
      return this.#ports.calls.send(readRequest({ ...request, snapshot: this.#token }), options);
    };
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(): Promise<void> {
    this.#task.end(new MatrixError('SNAPSHOT_GONE', 'The snapshot is closed'));
    try {
      await this.#ports.calls.send(this.#request('closeSnapshot'), { timeoutMs: CLOSE_MS });
    } catch {
      // The nodes free a snapshot that is no longer renewed.
    }
  }

  /** Keeps renewing after a failure, because the parts on other nodes remain readable. */
  async #keepAlive(): Promise<void> {
    const { clock } = this.#ports;
    const task = this.#task;
    while (task.reason === undefined) {
      await sleep(clock, RENEW_MS, task.signal);
      await task
        .send(this.#request('renewSnapshot'), { deadline: clock.now() + RENEW_MS })
        .catch(() => {});
    }
  }

  #request(name: 'renewSnapshot' | 'closeSnapshot'): TypedRequest<void> {
    const snapshot = this.#token;
    return {
      case: name,
      value: { snapshot },
      key: this.#range.start,
      bytes: snapshot.length,
      read: () => {},
    };
  }
}

/** @internal A scan that fits in one page needs no snapshot. */
export async function* snapshotPages(
  ports: ReadSnapshotPorts,
  scan: ScanRequest,
  options: CallOptions,
): AsyncGenerator<readonly Item[]> {
  if (scan.limit < 1 || isEmptyRange(scan)) return;
  const read: Read = (request) => ports.calls.send(readRequest(request), options);
  const { items, next } = await readPage(read, {
    ...scan,
    limit: Math.min(scan.limit, ports.pageItems),
  });
  if (next === undefined || items.length >= scan.limit) {
    yield items.map((item) => new Item(item));
    return;
  }
  const snapshot = await OpenReadSnapshot.open(ports, scan, options);
  try {
    yield* snapshot.pages(scan, options);
  } finally {
    await snapshot.close();
  }
}

/** @internal A call that ignored the option would silently read the current state. */
export function rejectSnapshot(call: string, options: CallOptions & { snapshot?: unknown }): void {
  if (!options.snapshot) return;
  throw invalid(`${call} has no snapshot option: use get, getMany or scan of kv.snapshot()`);
}
