// Deletes the keys that a scan returns. The client library and the HTTP API delete ranges with it.

import { inPart, MatrixError } from './errors.ts';
import type { BatchResult, KeyWrite } from './kv-types.ts';
import { sendSplitting } from './split-batch.ts';

type Page = readonly { readonly key: Uint8Array }[];

export interface PageDeletion {
  /** No page is empty. */
  readonly pages: AsyncIterable<Page> | Iterable<Page>;
  /** Deletes the keys atomically. */
  readonly deleteTogether: (writes: readonly KeyWrite[]) => Promise<BatchResult>;
}

/** Deletes the keys of each page and returns how many existed. */
export async function deletePages({ pages, deleteTogether }: PageDeletion): Promise<number> {
  let deleted = 0;
  const remove = async (writes: readonly KeyWrite[]): Promise<void> => {
    const { results } = await deleteTogether(writes);
    deleted += results.filter(({ existed }) => existed).length;
  };
  try {
    for await (const page of pages) {
      const writes = page.map(({ key }): KeyWrite => ({ type: 'delete', key }));
      await sendSplitting(writes, remove);
    }
  } catch (error) {
    throw deleted > 0 ? inPart(MatrixError.from(error)) : error;
  }
  return deleted;
}
