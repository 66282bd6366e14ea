// Combines several calls into one. It settles only after all of them have, so that no work
// continues after the caller resumes, and it fails with the first error.

import { MatrixError } from '../kernel/errors.ts';
import type { BatchResult, KeyWrite } from '../kernel/kv-types.ts';
import { sendSplitting } from '../kernel/split-batch.ts';
import type { Item } from './item.ts';

export async function settleAll<Value>(
  calls: readonly Promise<Value>[],
): Promise<readonly Value[]> {
  const { values, errors } = await settle(calls);
  if (errors[0] !== undefined) throw errors[0];
  return values;
}

/** Like `settleAll`, but reports the outcome `not-applied` only if that is true of every write. */
export async function settleWrites<Value>(
  writes: readonly Promise<Value>[],
): Promise<readonly Value[]> {
  const { values, errors } = await settle(writes);
  const [first] = errors;
  if (first === undefined) return values;
  const isNothingWritten =
    values.length === 0 && errors.every(({ outcome }) => outcome === 'not-applied');
  throw isNothingWritten ? first : inPart(first);
}

export interface PageDeletion {
  readonly pages: AsyncIterable<readonly Item[]>;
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
      await sendSplitting<KeyWrite>(
        page.map(({ key }) => ({ type: 'delete', key })),
        remove,
      );
    }
  } catch (error) {
    throw deleted > 0 ? inPart(MatrixError.from(error)) : error;
  }
  return deleted;
}

/** Wraps the failure of one write when others may have been applied. */
function inPart(error: MatrixError): MatrixError {
  const { code, text, retry } = error;
  return new MatrixError(code, text, { outcome: 'unknown', retry, cause: error });
}

async function settle<Value>(
  calls: readonly Promise<Value>[],
): Promise<{ readonly values: readonly Value[]; readonly errors: readonly MatrixError[] }> {
  const values: Value[] = [];
  const errors: MatrixError[] = [];
  for (const settled of await Promise.allSettled(calls)) {
    if (settled.status === 'fulfilled') values.push(settled.value);
    else errors.push(MatrixError.from(settled.reason));
  }
  return { values, errors };
}
