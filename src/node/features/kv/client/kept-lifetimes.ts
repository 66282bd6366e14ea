// A put with `keepTtl` needs an existing key, because it would otherwise replace a key that has
// just expired with a permanent one. A precondition enforces that, so the rule needs no cluster
// version, and earlier log entries keep their meaning (ADR 0062).

import { describeKey } from '../../../../lib/api/kv/batches.ts';
import type { BatchEntry, BatchResult, Precondition } from '../../../../lib/api/kv/kv-types.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';

const PRESENT: Precondition = { type: 'present' };
/** Stands for "absent and present". No key reaches this version. */
const NEVER: Precondition = { type: 'version', version: Number.MAX_SAFE_INTEGER };

export function requireKeptKey(write: BatchEntry): BatchEntry {
  if (!mayCreateKeptKey(write)) return write;
  return { ...write, precondition: write.precondition === undefined ? PRESENT : NEVER };
}

/**
 * Throws NOT_FOUND if only `requireKeptKey` has rejected the batch, because a caller whose own
 * conditions hold does not expect `applied: false`.
 */
export function checkKeptKeys(writes: readonly BatchEntry[], result: BatchResult): BatchResult {
  let missing: BatchEntry | undefined;
  for (const [at, { conditionHeld, existed }] of result.results.entries()) {
    if (conditionHeld) continue;
    const write = writes[at];
    if (existed || write === undefined || !mayCreateKeptKey(write)) return result;
    missing ??= write;
  }
  if (missing === undefined) return result;
  const text = `Nothing was written because key ${describeKey(missing.key)} does not exist, and so has no TTL to keep: put it without keepTtl`;
  throw new MatrixError('NOT_FOUND', text);
}

function mayCreateKeptKey(write: BatchEntry): write is BatchEntry & { readonly type: 'put' } {
  if (write.type !== 'put' || write.keepTtl !== true) return false;
  return write.precondition === undefined || write.precondition.type === 'absent';
}
