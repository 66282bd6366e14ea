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
  const isWhole = (value: number): boolean => Number.isSafeInteger(value) && value >= 0;
  refuseIf(!numbers.every(isWhole), 'A number of the stored state is not a whole number');
  refuseIf(last.term > term, `Last term ${last.term} is above term ${term}`);
  refuseIf(
    applied < truncated.index,
    `Applied index ${applied} is below truncated index ${truncated.index}`,
  );
  refuseIf(applied > commit, `Applied index ${applied} is above commit index ${commit}`);
  refuseIf(commit > last.index, `Commit index ${commit} is above last index ${last.index}`);
  refuseIf(new Set(members).size < members.length, `Members ${members.join()} repeat themselves`);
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

function refuseIf(isWrong: boolean, message: string): void {
  if (isWrong) throw new RaftStateError(message);
}
