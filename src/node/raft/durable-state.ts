// The gate between the disk and the core: what was durable must not contradict itself, or the
// replica would vote and answer from a history that never was.

import { CorruptionError } from '../../kernel/corruption.ts';
import type { EntryId, LogIndex } from '../../kernel/ids.ts';
import type { ConfState, Entry, HardState } from './messages.ts';

/** What was durable when the process ended. */
export interface RaftState {
  readonly hardState: HardState;
  readonly conf: ConfState;
  /** The entry just before the log window; 0/0 for a group that starts from nothing. */
  readonly truncated: EntryId;
  /** Without gaps from truncated.index + 1 on. */
  readonly entries: readonly Entry[];
  /** truncated.index <= applied <= hardState.commit. */
  readonly applied: LogIndex;
}

/** The disk holds something that no correct replica can have written. */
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
  rejectIf(!numbers.every(isNatural), 'A number of the stored state is not a whole number');
  rejectIf(last.term > term, `Last term ${last.term} is above term ${term}`);
  rejectIf(
    applied < truncated.index,
    `Applied index ${applied} is below truncated index ${truncated.index}`,
  );
  rejectIf(applied > commit, `Applied index ${applied} is above commit index ${commit}`);
  rejectIf(commit > last.index, `Commit index ${commit} is above last index ${last.index}`);
  rejectIf(new Set(members).size < members.length, `Members ${members.join()} repeat themselves`);
}

/** Checks on the way that the entries follow each other. */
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
