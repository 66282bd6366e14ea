// Sends a message with paged lists, in either protocol. Only one page is in memory at a time.

import { readPages, type Stream } from '../etcd-call.ts';
import type { Items, PagedList } from '../large-response.ts';

export interface ListPart {
  readonly list: PagedList;
  /** Called once for each page, in order. */
  encode(items: Items<object>, isLast: boolean): Pieces | Promise<Pieces>;
}

export type Pieces = readonly Uint8Array[];
export type Part = Uint8Array | ListPart;

/** Nothing is written before the first page is read, so an early error still gets its status. */
export async function sendParts(
  parts: readonly Part[],
  stream: Stream,
  write: (pieces: Pieces) => void,
): Promise<void> {
  const pending: Uint8Array[] = [];
  for (const part of parts) {
    if (part instanceof Uint8Array) pending.push(part);
    else {
      await readPages(part.list, stream, async (items, isLast) => {
        const pieces = await part.encode(items, isLast);
        write([...pending.splice(0), ...pieces]);
      });
    }
  }
  write(pending);
}
