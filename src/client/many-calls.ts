// Combines several calls into one. It settles only after all of them have, so that no work
// continues after the caller resumes, and it fails with the first error.

import { inPart, MatrixError } from '../lib/kernel/errors.ts';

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
