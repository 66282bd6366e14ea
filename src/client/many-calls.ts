// Combines several calls into one. It settles only after all of them have, so that no work
// continues after the caller resumes, and it fails with the first error.

import { MatrixError } from '../kernel/errors.ts';
import type { BatchResult, KeyWrite } from '../kernel/kv-types.ts';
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

/**
 * Deletes the keys of each page and returns how many existed. Keys in the same shard are deleted in
 * one batch. Only the nodes know the shard boundaries, so a rejected batch is split in half and
 * retried. That finds a boundary in a few steps, and a single key is always accepted.
 */
export async function deletePages({ pages, deleteTogether }: PageDeletion): Promise<number> {
  let deleted = 0;
  const remove = async (writes: readonly KeyWrite[]): Promise<void> => {
    try {
      const { results } = await deleteTogether(writes);
      deleted += results.filter(({ existed }) => existed).length;
    } catch (error) {
      if (writes.length === 1 || !isTooMuch(error)) throw error;
      const middle = Math.ceil(writes.length / 2);
      await remove(writes.slice(0, middle));
      await remove(writes.slice(middle));
    }
  };
  try {
    for await (const page of pages) await remove(page.map(({ key }) => ({ type: 'delete', key })));
  } catch (error) {
    throw deleted > 0 ? inPart(MatrixError.from(error)) : error;
  }
  return deleted;
}

/**
 * Whether the batch spans shards or is too large. After a lost attempt, the same rejection arrives
 * as OUTCOME_UNKNOWN, but it still proves that no attempt deleted anything (ADR 0020).
 */
function isTooMuch(error: unknown): boolean {
  if (!(error instanceof MatrixError) || error.retry !== 'no') return false;
  return ['INVALID_ARGUMENT', 'TOO_LARGE', 'OUTCOME_UNKNOWN'].includes(error.code);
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
