// Validates the state loaded from disk before Raft starts from it. With inconsistent state, a
// replica would vote and respond on the basis of a history that never existed.

import { CorruptionError } from '../../../lib/kernel/corruption.ts';
import type { EntryId, LogIndex } from '../../../lib/kernel/ids.ts';
import type { ConfState, Entry, HardState } from './messages.ts';

/** The durable state that a replica starts from. */
export interface RaftState {
  readonly hardState: HardState;
  readonly conf: ConfState;
  /** The last compacted entry, or 0/0 for a group that starts empty. */
  readonly truncated: EntryId;
  /** Contiguous, starting at truncated.index + 1. */
  readonly entries: readonly Entry[];
  /** truncated.index <= applied <= hardState.commit. */
  readonly applied: LogIndex;
}

/** The stored state is one that no correct replica could have written. */
export class RaftStateError extends CorruptionError {
  override readonly name = 'RaftStateError';
}

/** Throws RaftStateError. */
export function checkDurableState(state: RaftState): void {
  const { hardState, truncated, applied, conf } = state;
  const { term, vote, commit } = hardState;
  const last = lastOf(truncated, state.entries);
  const numbers = [term, vote, commit, applied, truncated.term, truncated.index];
  const members = [...conf.voters, ...conf.learners];
  const isNatural = (value: number): boolean => Number.isSafeInteger(value) && value >= 0;
  rejectIf(!numbers.every(isNatural), 'The stored Raft state has a negative or non-integer number');
  rejectIf(last.term > term, `Last term ${last.term} is above term ${term}`);
  rejectIf(
    applied < truncated.index,
    `Applied index ${applied} is below truncated index ${truncated.index}`,
  );
  rejectIf(applied > commit, `Applied index ${applied} is above commit index ${commit}`);
  rejectIf(commit > last.index, `Commit index ${commit} is above last index ${last.index}`);
  rejectIf(new Set(members).size < members.length, `Duplicate member ids in ${members.join()}`);
}

/** Returns the id of the last entry. Throws if the entries have a gap or a term decreases. */
function lastOf(truncated: EntryId, entries: readonly Entry[]): EntryId {
  let last = truncated;
  for (const entry of entries) {
    const isNext = entry.index === last.index + 1 && entry.term >= last.term;
    if (!isNext) {
      const text = `Entry ${entry.term}/${entry.index} does not follow ${last.term}/${last.index}`;
      throw new RaftStateError(text);
    }
    last = entry;
  }
  return last;
}

function rejectIf(isInvalid: boolean, message: string): void {
  if (isInvalid) throw new RaftStateError(message);
}
