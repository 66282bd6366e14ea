// Makes atomic calls, at a node or through the client library, and records their effects.

import type { Client } from '../../../src/client/client.ts';
import type { Transaction } from '../../../src/client/transaction.ts';
import type {
  KeyWrite,
  ScanItem,
  ScanRequest,
  ScanResult,
} from '../../../src/lib/api/kv/kv-types.ts';
import { coveredRange } from '../../../src/lib/api/kv/reads.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { rangeContains, utf8, view } from '../../../src/lib/kernel/bytes.ts';
import { checkOfPage } from '../../../src/lib/wire/range-digest.ts';
import { resultOf } from '../clients/library-kv.ts';
import { isRejection } from '../clients/rejections.ts';
import type { ActorContext } from '../simulation.ts';
import { type CallOptions, callNode } from '../watches/node-calls.ts';
import { type AtomicCall, checkSerialOrder, type Effects, type KeyState } from './serial-order.ts';

export interface Scan {
  /** The keys that recorded calls may write in the range. Others are ignored. */
  readonly keys: readonly string[];
  readonly request: ScanRequest;
}

type Outcome = Partial<Effects & Pick<AtomicCall, 'endMs'>>;

const UNKNOWN = { endMs: Number.POSITIVE_INFINITY };

/** Each call resolves with whether it has succeeded. */
export class RecordedCalls {
  readonly #context: ActorContext;
  readonly #calls: AtomicCall[] = [];
  #values = 0;

  constructor(context: ActorContext) {
    this.#context = context;
  }

  /** Throws InvariantViolation. No write may be in flight. */
  check(): void {
    checkSerialOrder(this.#calls);
  }

  newValue(key: string): KeyState {
    this.#values += 1;
    return { key, value: `r${this.#values}` };
  }

  /** `call` resolves with undefined, or rejects, if it has had no effect. */
  async record(name: string, call: () => Promise<Outcome | undefined>): Promise<boolean> {
    const { scheduler } = this.#context;
    const startMs = scheduler.now();
    const outcome = await call().catch((error: unknown) => {
      if (!isRejection(error)) throw error;
    });
    if (outcome === undefined) return false;
    this.#calls.push({ name, startMs, endMs: scheduler.now(), reads: [], writes: [], ...outcome });
    return outcome.endMs !== UNKNOWN.endMs;
  }

  write(writes: readonly KeyState[], options: CallOptions): Promise<boolean> {
    const batch = writes.map(toWrite);
    return this.record('batch', async () => {
      const { type } = await callNode(this.#context, (kv, call) => kv.batch(batch, call), options);
      return type === 'fail' ? undefined : { writes, ...(type === 'unknown' && UNKNOWN) };
    });
  }

  /** The node collects the keys first, and then each range in turn. */
  read(
    { keys = [], scans = [] }: { keys?: readonly string[]; scans?: readonly Scan[] },
    options: CallOptions,
  ): Promise<boolean> {
    const request = { keys: keys.map(utf8), ranges: scans.map((scan) => scan.request) };
    return this.record('read', async () => {
      const read = await callNode(this.#context, (kv, call) => kv.read(request, call), options);
      if (read.type !== 'ok') return undefined;
      const { values, pages } = read.result;
      const items = values.map((value) => (value.found ? value : undefined));
      const scanned = scans.flatMap((scan, at) => statesOfPage(scan, pages[at]));
      return { reads: [...statesOf(keys, items), ...scanned] };
    });
  }

  page(scan: Scan, options: CallOptions): Promise<boolean> {
    return this.record('page', async () => {
      const page = await callNode(
        this.#context,
        (kv, call) => kv.scan(scan.request, call),
        options,
      );
      return page.type === 'ok' ? { reads: statesOfPage(scan, page.result) } : undefined;
    });
  }

  /** Reads the range, and then writes unless it has changed. */
  commit(
    { scan, writes }: { scan: Scan; writes: readonly KeyState[] },
    options: CallOptions,
  ): Promise<boolean> {
    const context = this.#context;
    return this.record('commit', async () => {
      const page = await callNode(context, (kv, call) => kv.scan(scan.request, call), options);
      if (page.type !== 'ok') return undefined;
      const ranges = [checkOfPage(scan.request, page.result)];
      const batch = { writes: writes.map(toWrite), ranges };
      const commit = await callNode(context, (kv, call) => kv.commit(batch, call), options);
      const effects = { reads: statesOfPage(scan, page.result), writes };
      if (commit.type === 'unknown') return { ...effects, ...UNKNOWN };
      return commit.type === 'ok' && commit.result.applied ? effects : undefined;
    });
  }

  /** Makes the writes that `work` returns. Only the last attempt can take effect. */
  transact(
    work: (tx: Transaction) => Promise<Effects>,
    { client, timeoutMs }: { client: Client; timeoutMs: number },
  ): Promise<boolean> {
    let last: Effects | undefined;
    const attempt = async (tx: Transaction): Promise<Effects> => {
      last = undefined;
      last = await work(tx);
      for (const { key, value, ...lifetime } of last.writes) {
        if (value === undefined) tx.delete(key);
        else tx.put(key, value, lifetime);
      }
      return last;
    };
    return this.record('transaction', () =>
      client.transaction(attempt, { timeoutMs }).catch((error: unknown) => {
        if (!isRejection(error) || error.outcome === 'not-applied') throw error;
        return { ...last, ...UNKNOWN };
      }),
    );
  }
}

export function statesOf(
  keys: readonly string[],
  items: readonly (Pick<ScanItem, 'value'> | undefined)[],
): readonly KeyState[] {
  return keys.map((key, at) => ({ key, value: items[at] && view(items[at].value).toString() }));
}

export async function statesOfItems(
  scan: Scan,
  items: AsyncIterable<ScanItem>,
): Promise<readonly KeyState[]> {
  const all: ScanItem[] = [];
  for await (const item of items) all.push(item);
  return statesOfPage(scan, resultOf(all, scan.request));
}

export function toWrite({ key, value, ...lifetime }: KeyState): KeyWrite {
  if (value === undefined) return { type: 'delete', key: utf8(key) };
  return { type: 'put', key: utf8(key), value: utf8(value), ...lifetime };
}

function statesOfPage({ keys, request }: Scan, given: ScanResult | undefined): readonly KeyState[] {
  const page = must(given, 'Each range has a page');
  const covered = keys.filter((key) => rangeContains(coveredRange(request, page), utf8(key)));
  const items = covered.map((key) => page.items.find((item) => view(item.key).toString() === key));
  return statesOf(covered, items);
}
