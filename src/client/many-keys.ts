// Reads any number of keys at one point in time: with one request if they fit, and otherwise from a
// snapshot of the range that they span.

import { coveredRange } from '../lib/api/kv/reads.ts';
import { assert } from '../lib/kernel/assert.ts';
import {
  compareBytes,
  type KeyRange,
  keyAfter,
  rangeContains,
  toMapKey,
} from '../lib/kernel/bytes.ts';
import { hasCode, MatrixError } from '../lib/kernel/errors.ts';
import { type CallOptions, Item } from './item.ts';
import { deadlineAfter } from './limits.ts';
import { settleAll } from './many-calls.ts';
import { withOptOut } from './opt-out.ts';
import { type Read, readInParts, readItems, readPage, readRequest } from './reads.ts';
import { OpenReadSnapshot, type ReadSnapshotPorts } from './snapshot.ts';

type Ports = ReadSnapshotPorts & { readonly timeoutMs: number };

/** A key, and its position in the result. */
interface Wanted {
  readonly key: Uint8Array;
  readonly at: number;
}

/** A step removes the first keys from `wanted`, which is sorted, and sets them in `items`. */
interface Work {
  readonly wanted: Wanted[];
  readonly items: (Item | undefined)[];
  readonly pageItems: number;
}

const OPT_OUT = 'atomic: false';
/** In a snapshot, the lookup of one key costs about as much as the scan of this many. */
const ITEMS_PER_LOOKUP = 8;
/** As many as a store runs at once. */
const LOOKUPS_AT_ONCE = 4;

export async function getAtOnce(
  ports: Ports,
  keys: readonly Uint8Array[],
  options: CallOptions,
): Promise<readonly (Item | undefined)[]> {
  const { clock, calls } = ports;
  const deadline = deadlineAfter(clock, options.timeoutMs ?? ports.timeoutMs);
  try {
    return await readItems((request) => calls.send(readRequest(request), options), keys);
  } catch (error) {
    if (!hasCode(error, 'TOO_LARGE')) throw withOptOut(error, OPT_OUT);
  }
  const remaining = (): CallOptions => ({ ...options, timeoutMs: deadline - clock.now() });
  try {
    return await getFromSnapshot(ports, keys, remaining);
  } catch (error) {
    if (!(error instanceof MatrixError) || error.code === 'CANCELLED') throw error;
    const text = `${error.text}. So large a getMany reads a snapshot, unless you pass ${OPT_OUT}`;
    throw new MatrixError(error.code, text, {
      retry: error.retry,
      outcome: 'not-applied',
      cause: error,
    });
  }
}

async function getFromSnapshot(
  ports: Ports,
  keys: readonly Uint8Array[],
  remaining: () => CallOptions,
): Promise<readonly (Item | undefined)[]> {
  const wanted = keys
    .map((key, at): Wanted => ({ key, at }))
    .sort((a, b) => compareBytes(a.key, b.key));
  const range = spanOf(wanted);
  const snapshot = await OpenReadSnapshot.open(ports, range, remaining());
  const read: Read = (request) => snapshot.reader(remaining())(request);
  const items = new Array<Item | undefined>(keys.length).fill(undefined);
  try {
    const { pageItems } = ports;
    while (wanted.length > 0) {
      const isDense = await takePage(read, { wanted, items, pageItems });
      if (!isDense) await takeKeys(read, { wanted, items, pageItems });
    }
    return items;
  } finally {
    await snapshot.close();
  }
}

/** Scans from the first wanted key. Returns whether that was cheaper than to look each one up. */
async function takePage(read: Read, { wanted, items, pageItems }: Work): Promise<boolean> {
  const scan = { ...spanOf(wanted), limit: pageItems, reverse: false, keysOnly: false };
  const page = await readPage(read, scan);
  const covered = coveredRange(scan, page);
  const beyond = wanted.findIndex(({ key }) => !rangeContains(covered, key));
  const taken = wanted.splice(0, beyond === -1 ? wanted.length : beyond);
  const found = new Map(page.items.map((item) => [toMapKey(item.key), item]));
  for (const { key, at } of taken) {
    const item = found.get(toMapKey(key));
    items[at] = item && new Item(item);
  }
  return taken.length * ITEMS_PER_LOOKUP > page.items.length;
}

async function takeKeys(read: Read, { wanted, items, pageItems }: Work): Promise<void> {
  const parts = Array.from({ length: LOOKUPS_AT_ONCE }, () => wanted.splice(0, pageItems));
  await settleAll(
    parts.map(async (part) => {
      const found = await readInParts(
        read,
        part.map(({ key }) => key),
        pageItems,
      );
      for (const [index, { at }] of part.entries()) items[at] = found[index];
    }),
  );
}

function spanOf(wanted: readonly Wanted[]): KeyRange {
  const [first, last] = [wanted[0], wanted.at(-1)];
  assert(first !== undefined && last !== undefined, 'A key must be wanted');
  return { start: first.key, end: keyAfter(last.key) };
}
