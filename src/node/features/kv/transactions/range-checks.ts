// Evaluates the range checks of a batch: lock, then verify (ADR 0066). A state machine cannot scan,
// so the coordinator does that while the range is locked. Another request can remove the lock
// only by aborting the transaction, whose commit then fails, so no outdated scan is committed.

import type { ScanRequest } from '../../../../lib/api/kv/kv-types.ts';
import { type Commit, READ_KEYS_MAX } from '../../../../lib/api/kv/reads.ts';
import {
  EMPTY,
  earlierEnd,
  endsAfter,
  equalBytes,
  type KeyRange,
  keyAfter,
  toMapKey,
} from '../../../../lib/kernel/bytes.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import { nativeEnd } from '../../../../lib/kernel/native-range.ts';
import { RangeDigest } from '../../../../lib/wire/range-digest.ts';
import type { CallContext } from '../../../core/routing/call-context.ts';
import { visitAll } from '../../../core/routing/visit-all.ts';
import type { Transaction } from '../state/transactions/transaction.ts';
import {
  type PreparedKey,
  TRANSACTION_RANGE_LOCKS_MAX,
} from '../state/transactions/transaction-commands.ts';
import { type Unaddressed, unexpected } from './transact-operation.ts';
import { groupByShard, type TransactionContext } from './transaction-context.ts';

interface RangeAttempt extends Commit {
  readonly transaction: Transaction;
  readonly call: CallContext;
  /** Receives the first key of each range lock that may have been taken. */
  readonly sent: Uint8Array[];
}

const FIRST_KEY = keyAfter(EMPTY);
const PAGE = { limit: 4096, reverse: false, keysOnly: true };

/**
 * Returns what the commit lists after the batch's writes: a check with the result of each range,
 * and then a check for each lock, which makes the primary resolve it.
 */
export async function checkRanges(
  context: TransactionContext,
  attempt: RangeAttempt,
): Promise<readonly PreparedKey[]> {
  const { writes, ranges, sent, transaction } = attempt;
  // Verify before locking too, so that a batch that will fail does not block other writers.
  let verdicts = await verify(context, attempt);
  if (verdicts.every(Boolean)) {
    await lock(context, attempt, ranges);
    verdicts = await verify(context, attempt);
  }
  return [
    ...verdicts.map((conditionHeld) => ({ key: sent[0] ?? transaction.primaryKey, conditionHeld })),
    ...sent.map((key) => ({ key, conditionHeld: true })),
  ].map((check, at) => ({
    ...check,
    position: writes.length + at,
    isCheck: true,
    existed: false,
    version: 0,
  }));
}

function lock(
  context: TransactionContext,
  attempt: RangeAttempt,
  ranges: readonly KeyRange[],
): Promise<void> {
  const { transaction, call, sent } = attempt;
  const parts = ranges.flatMap((range) => [...cutAtShards(context, range)]);
  const listed = new Set(sent.map(toMapKey));
  const added = parts.map(({ start }) => start).filter((key) => !listed.has(toMapKey(key)));
  if (sent.length + added.length > TRANSACTION_RANGE_LOCKS_MAX) {
    const text = `The ranges of a batch may span at most ${TRANSACTION_RANGE_LOCKS_MAX} shards`;
    throw new MatrixError('TOO_LARGE', text);
  }
  sent.push(...added);
  const send = async (command: Unaddressed, locked: readonly KeyRange[]): Promise<void> => {
    const result = await context.send(command, call).run();
    // The shard has changed. The response has updated the route cache, so divide the ranges again.
    if (result.type === 'keys-apart') await lock(context, attempt, locked);
    else if (result.type !== 'done') throw unexpected(result);
  };
  const keyed = parts.map((part) => ({ ...part, key: part.start }));
  // All at once, so that a transaction does not fill a shard's table with a part of its locks.
  return visitAll(groupByShard(context, keyed), (group) =>
    send({ type: 'lock-ranges', transaction, ranges: group }, group),
  );
}

/** A part may still span shards, because routes can be stale or unknown. */
function* cutAtShards({ known }: TransactionContext, range: KeyRange): Generator<KeyRange> {
  let start = range.start.length === 0 ? FIRST_KEY : range.start;
  while (start.length > 0 && endsAfter(range.end, start)) {
    const end = earlierEnd(range.end, nativeEnd(known(start)?.end ?? EMPTY));
    yield { start, end };
    start = end;
  }
}

/**
 * A range fails its check if the ranges have more keys than a read returns. The scans have the
 * transaction's age, because the holder of a lock may be waiting for its holds or other locks.
 */
async function verify(
  { scan }: TransactionContext,
  { ranges, call, transaction }: RangeAttempt,
): Promise<readonly boolean[]> {
  // Skip the budget, whose retry would repeat the whole call. Only one page is held at a time.
  const unbudgeted = { ...call, budget: undefined };
  const verdicts: boolean[] = [];
  let keys = 0;
  for (const range of ranges) {
    const digest = new RangeDigest();
    let start: Uint8Array | undefined = range.start;
    while (start !== undefined && keys <= READ_KEYS_MAX) {
      const rest: ScanRequest = { ...PAGE, start, end: range.end };
      const page = await scan(rest, unbudgeted, transaction);
      digest.add(page.items);
      keys += page.items.length;
      start = page.next;
    }
    verdicts.push(keys <= READ_KEYS_MAX && equalBytes(digest.finish(), range.digest));
  }
  return verdicts;
}
